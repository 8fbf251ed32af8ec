/** An error in one cluster's file stops no emergency command for the others. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { postern } from '#apps/cli/postern.ts';
import { createApp, createDecider } from '#runtime/serve';
import { listen } from '#runtime/serve/node';
import { fileStore } from '#runtime/store/fs.ts';
import { policy } from '../../fleet/operations/manifests.ts';
import { TLS } from '../../sender/api-server.ts';
import { testIo } from './fake-io.ts';

const PROJECT = `store: store
certificate: tls.crt
clusterFolder: fleet
clusterDefaults: {kubernetes: "1.36"}
policies: [all.json]
`;
const folder = await mkdtemp(join(tmpdir(), 'postern-emergency-'));
const out = join(folder, 'out');

async function run(...args) {
  const io = { ...testIo(), now: Date.now };
  return { code: await postern([...args, '-C', folder], io), text: io.output() + io.errors() };
}

beforeAll(async () => {
  for (const name of ['fleet', 'store']) await mkdir(join(folder, name));
  const app = createApp({ store: fileStore(join(folder, 'store')), decider: createDecider(), log: () => undefined });
  const server = await listen(app, { host: '127.0.0.1', port: 0, tls: TLS });
  await writeFile(join(folder, 'tls.crt'), TLS.cert);
  await writeFile(join(folder, 'postern.yaml'), `${PROJECT}url: ${server.url}`);
  for (const name of ['dev', 'prod']) await writeFile(join(folder, 'fleet', `${name}.yaml`), '{}');
  for (const name of ['a', 'b']) {
    const items = policy('maps', `object.metadata.name != '${name}'`);
    await writeFile(join(folder, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    const { code, text } = await run('sync', '--out', out);
    expect(code, text).toBe(0);
  }
  await writeFile(join(folder, 'fleet/dev.yaml'), 'pod: {replica: 2}');
  return () => Promise.all([server.stop(0), rm(folder, { recursive: true })]);
});

it('a sync refuses, because it would take the cluster for removed', async () => {
  expect(await run('sync', '--out', out)).toEqual({ code: 2, text: expect.stringContaining('dev.yaml') });
});

it('a rollback moves the channel', async () => {
  const { code, text } = await run('rollback');
  expect(code, text).toBe(0);
  expect(text).toMatch(/warning: skipped .*dev\.yaml/);
  expect(JSON.parse(await readFile(join(folder, 'store/channels/stable.json'), 'utf8')).revision).toBe(3);
});

it.each([
  [['prod'], 0, /^prod {2}suspended/],
  [['--all'], 1, /^prod {2}.*dev {2}failed: its file has an error/s],
  [['dev'], 0, /^dev {2}suspended/],
])('suspend %s through Git exits with %i', async (args, code, text) => {
  expect(await run('suspend', ...args, '--out', out)).toEqual({ code, text: expect.stringMatching(text) });
});

it('suspend does not guess the context of that cluster', async () => {
  expect(await run('suspend', 'dev')).toEqual({ code: 1, text: expect.stringContaining('its file has an error') });
});
