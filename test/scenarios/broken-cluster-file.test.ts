/** An error in one cluster's file stops no command for the others. */
import { appendFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { createApp, createDecider } from '#runtime/serve';
import { listen } from '#runtime/serve/node';
import { fileStore } from '#runtime/store/fs.ts';
import { TLS } from '../sender/api-server.ts';
import { policy } from '../support/fixtures/manifests.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const PROJECT = `store: store
certificate: tls.crt
clusterFolder: fleet
clusterDefaults: {kubernetes: "1.36"}
policies: [all.json]
`;
let [folder, out] = [];
const read = (name) => readFile(join(folder, name), 'utf8');

async function run(...args) {
  const { code, out, err } = await runPostern([...args, '-C', folder], { now: Date.now });
  return { code, text: out + err };
}

beforeEach(async () => {
  folder = temporaryFolder('emergency');
  out = join(folder, 'out');
  for (const name of ['fleet', 'store']) await mkdir(join(folder, name));
  const app = createApp({ store: fileStore(join(folder, 'store')), decider: createDecider(), log: () => undefined });
  const server = await listen(app, { host: '127.0.0.1', port: 0, tls: TLS });
  await writeFile(join(folder, 'tls.crt'), TLS.cert);
  await writeFile(join(folder, 'postern.yaml'), `${PROJECT}url: ${server.url}`);
  for (const name of ['dev', 'prod']) await writeFile(join(folder, 'fleet', `${name}.yaml`), `labels: {env: ${name}}`);
  for (const name of ['a', 'b']) {
    const items = policy('maps', `object.metadata.name != '${name}'`);
    await writeFile(join(folder, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    const { code, text } = await run('sync', '--out', out);
    expect(code, text).toBe(0);
  }
  await writeFile(join(folder, 'fleet/dev.yaml'), 'pod: {replica: 2}');
  return () => server.stop(0);
});

it('a sync fails for that cluster alone, which keeps its folder, labels and token', async () => {
  const kept = () => Promise.all(['out/dev/webhooks.yaml', 'store/clusters/dev.json'].map(read));
  const before = await kept();
  const items = policy('maps', 'false', { resources: ['secrets'] });
  await writeFile(join(folder, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));

  const { code, text } = await run('sync', '--out', out, '--allow-any-loss');

  expect([code, text]).toEqual([1, expect.stringMatching(/^dev .*dev\.yaml/ms)]);
  expect(text).not.toMatch(/--adopt|disconnect/);
  expect(await read('out/prod/webhooks.yaml')).toContain('secrets');
  expect(await kept()).toEqual(before);
  expect(JSON.parse(await read('store/channels/stable.json')).labels).toContainEqual({
    cluster: 'dev',
    labels: { env: 'dev' },
  });
});

it('a cluster whose file has a wrong name keeps its folder', async () => {
  await rm(join(folder, 'fleet/dev.yaml'));
  await writeFile(join(folder, 'fleet/dev.yaml.txt'), '{}');

  expect((await run('sync', '--out', out)).code).toBe(1);
  expect(await read('out/dev/webhooks.yaml')).toContain('configmaps');
});

it('commands for the fleet go on, and those that need the file name its error', async () => {
  for (const [line, code, text] of [
    ['status --no-probe', 1, /^prod .*^dev .*failing.*dev\.yaml/ms],
    ['doctor', 1, /dev cluster.*dev\.yaml.*prod probe/s],
    ['history', 0, /sha256-/],
    ['disconnect dev --force', 2, /dev\.yaml/],
    ['join dev', 2, /dev\.yaml/],
    ['connect dev', 2, /dev\.yaml/],
    ['sync --adopt', 2, /dev\.yaml/],
    ['sync --renew-certificate', 2, /dev\.yaml/],
    ['lint', 0, /warning: skipped .*dev\.yaml/],
    ['sync --roles sync', 0, /kind: ClusterRole/],
  ])
    expect(await run(...line.split(' ')), line).toEqual({ code, text: expect.stringMatching(text) });
});

it.each([
  ['timeoutSeconds: soon\nhelp: {contakt: us}\nclusters: {edge: {chanel: late}}', 0, 0],
  ['chanel: late', 2, 0],
  ['out: [a]', 0, 2],
])('with %j in postern.yaml, a rollback exits with %i, and suspend with %i', async (lines, ...codes) => {
  await appendFile(join(folder, 'postern.yaml'), `\n${lines}`);

  const results = [await run('rollback'), await run('suspend', 'prod', '--out', out)];

  expect(results).toEqual(codes.map((code) => ({ code, text: expect.stringContaining('postern.yaml`: ') })));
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

it.each([
  ['resource-limits', 'run `postern suspend prod --policy resource-limits --for 2h`'],
  ['prd', 'did you mean `prod`'],
])('suspend prod %s changes nothing', async (name, hint) => {
  const before = await read('out/prod/webhooks.yaml');
  for (const flags of [['--out', out], []])
    expect(await run('suspend', 'prod', name, ...flags)).toEqual({ code: 2, text: expect.stringContaining(hint) });
  expect(await read('out/prod/webhooks.yaml')).toBe(before);
});

it('suspend takes a cluster that only has its folder, and says how to make controllers try again', async () => {
  await rm(join(folder, 'fleet/dev.yaml'));
  const text = expect.stringMatching(/^prod {2}suspended.*dev {2}suspended.*kubectl annotate/s);
  expect(await run('suspend', 'prod', 'dev', '--out', out)).toEqual({ code: 0, text });
});

it('suspend does not guess the context of that cluster', async () => {
  expect(await run('suspend', 'dev')).toEqual({ code: 1, text: expect.stringContaining('its file has an error') });
});

it('when nothing is due, a refresh prints nothing for its job, and reads no file of a policy', async () => {
  await writeFile(join(folder, 'all.json'), '{');

  const { code, out: stdout } = await runPostern(['sync', '--refresh', '--dry-run', '--out', out, '-C', folder], {
    now: Date.now,
  });

  expect({ code, output: stdout }).toEqual({ code: 0, output: '' });
});
