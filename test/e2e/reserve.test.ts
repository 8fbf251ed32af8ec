/** A Worker, a Lambda function and a Node server that start while their store fails, with the reserve that `postern reserve` has written. */
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Miniflare } from 'miniflare';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { postern } from '#apps/cli/postern.ts';
import { clusterKey, digestOf, encodeCluster, readSigningKey, signedStore, toBytes } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { testIo } from '../apps/cli/fake-io.ts';
import { httpApiEvent } from '../hosts/lambda-events.ts';
import { review } from '../runtime/serve/fixtures.ts';
import { startNode } from './platforms.ts';

const PATH = '/v1/clusters/prod/secret/validate';
const headers = { 'content-type': 'application/json' };
let folder = '';
let publicKey = '';

async function run(...args: readonly string[]): Promise<void> {
  const io = testIo();
  if ((await postern(args, io)) !== 0) throw new Error(io.errors());
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'postern-reserve-'));
  const project = join(folder, 'fleet');
  await run('init', project);
  await run('publish', '--project', project);
  const signer = await readSigningKey(await readFile(join(project, '.postern/signing-key.pem'), 'utf8'));
  publicKey = signer.publicKey;
  const store = signedStore(fileStore(join(project, 'store')), { trusted: [publicKey], signer });
  const cluster = { channel: 'stable', tokens: [await digestOf(toBytes('secret'))] };
  await store.putIfAbsent(clusterKey('prod'), encodeCluster(cluster));
  for (const platform of ['worker', 'lambda', 'node']) {
    await cp(join('dist', platform), join(folder, platform), { recursive: true });
    await run('reserve', join(folder, platform), '--project', project);
  }
}, 60_000);
afterAll(() => rm(folder, { recursive: true, force: true }));

/** The policy that `postern init` writes warns of it. */
const untagged = {
  object: {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web', namespace: 'default' },
    spec: { containers: [{ name: 'app', image: 'app' }] },
  },
};
const decided = { response: { allowed: true, warnings: [expect.stringContaining('without a fixed version')] } };

it('a Worker', async () => {
  const outage = `import { WorkerEntrypoint } from 'cloudflare:workers';
    export default class extends WorkerEntrypoint { async get() { throw new Error('outage'); } }`;
  const common = { modules: true, compatibilityDate: '2026-04-01' } as const;
  const miniflare = new Miniflare({
    cf: false,
    handleRuntimeStdio: (stdout, stderr) => {
      stdout.resume();
      stderr.resume();
    },
    workers: [
      {
        ...common,
        name: 'postern',
        modulesRoot: join(folder, 'worker'),
        scriptPath: join(folder, 'worker/index.mjs'),
        bindings: { POSTERN_PUBLIC_KEYS: publicKey },
        serviceBindings: { BUNDLES: 'outage' },
      },
      { ...common, name: 'outage', script: outage },
    ],
  });
  const url = new URL(PATH, await miniflare.ready);
  const response = await fetch(url, { method: 'POST', headers, body: review(untagged) });
  expect(await response.json()).toMatchObject(decided);
  await miniflare.dispose();
}, 60_000);

/** A bucket that does not answer: nothing listens there. */
const bucket = () => ({
  POSTERN_PUBLIC_KEYS: publicKey,
  AWS_ENDPOINT_URL: 'http://127.0.0.1:1',
  AWS_REGION: 'eu-central-1',
  AWS_ACCESS_KEY_ID: 'id',
  AWS_SECRET_ACCESS_KEY: 'secret',
});

it('a Node server', async () => {
  const server = await startNode({ ...bucket(), POSTERN_STORE: 's3://bundles' }, join(folder, 'node'));
  const { body } = await server.send({ method: 'POST', path: PATH, headers, body: review(untagged) });
  expect(JSON.parse(body)).toMatchObject(decided);
  await server.stop();
});

it('a Lambda function', async () => {
  onTestFinished(() => void vi.unstubAllEnvs().restoreAllMocks());
  for (const [name, value] of Object.entries({ ...bucket(), POSTERN_BUCKET: 'bundles' })) vi.stubEnv(name, value);
  vi.spyOn(console, 'log').mockImplementation(() => undefined);
  const { handler } = await import(pathToFileURL(join(folder, 'lambda/index.mjs')).href);
  const { body } = await handler(httpApiEvent({ method: 'POST', path: PATH, headers, body: review(untagged) }));
  expect(JSON.parse(body)).toMatchObject(decided);
});
