/** A Worker, a Lambda function and a Node server that start while their store fails, with the reserve that `postern reserve` has written. */
import { spawnSync } from 'node:child_process';
import { chmod, cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { clusterKey, digestOf, encodeCluster, readSigningKey, signedStore, toBytes } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { startLambdaHost } from '../hosts/lambda.ts';
import { lambdaRuntime } from '../hosts/lambda-runtime.ts';
import { send } from '../hosts/send.ts';
import { startWorkerHost } from '../hosts/worker.ts';
import { review } from '../support/fixtures/served.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { startNode } from './platforms.ts';

const PATH = '/v1/clusters/prod/secret/validate';
const headers = { 'content-type': 'application/json' };
let folder = '';
let publicKey = '';

async function run(...args: readonly string[]): Promise<void> {
  const { code, err } = await runPostern(args);
  if (code !== 0) throw new Error(err);
}

beforeAll(async () => {
  folder = temporaryFolder('reserve');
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
  const host = await startWorkerHost({ isolates: 1, errorRate: 1 });
  onTestFinished(host.stop);
  await host.deploy({ POSTERN_PUBLIC_KEYS: publicKey }, join(folder, 'worker'));

  const { body } = await send(host, { method: 'POST', path: PATH, headers, body: review(untagged) });
  expect(JSON.parse(body)).toMatchObject(decided);
});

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

/** Copies a function with its reserve. Returns the folder, and the path of the reserve in it. */
async function copyOf(platform) {
  const code = temporaryFolder('reserve');
  await cp(join(folder, platform), code, { recursive: true });
  return { code, file: join(code, 'reserve.local.mjs') };
}

const DAMAGES = [
  ['a truncated', (text) => text.slice(0, -20)],
  ['an empty', () => ''],
];

it.each(DAMAGES)('%s reserve stops the start of a Node server, and stays out of the log', async (_, damage) => {
  const { code, file } = await copyOf('node');
  const text = await readFile(file, 'utf8');
  expect(text).toContain(clusterKey('prod'));
  await writeFile(file, damage(text));

  const { status, stderr } = spawnSync(process.execPath, [join(code, 'index.mjs')], { encoding: 'utf8', env: {} });
  expect(status).toBe(1);
  expect(stderr).toContain('Error: reserve.local.mjs is damaged');
  expect(stderr).not.toContain(clusterKey('prod'));
});

it.each(DAMAGES)('%s reserve stops the start of a Worker', async (_, damage) => {
  const { code, file } = await copyOf('worker');
  await writeFile(file, damage(await readFile(file, 'utf8')));
  const host = await startWorkerHost({ isolates: 1 });
  onTestFinished(host.stop);

  await expect(host.deploy({ POSTERN_PUBLIC_KEYS: publicKey }, code)).rejects.toThrow(/did not start.*reserve\.local/);
});

it('a reserve that the server may not read stops the start', async () => {
  const { code, file } = await copyOf('node');
  await chmod(code, 0o755);
  await chmod(file, 0o000);

  // root may read every file.
  const asUser = "if (process.getuid() === 0) process.setuid(65534); import('./index.mjs');";
  const { status, stderr } = spawnSync(process.execPath, ['-e', asUser], { cwd: code, encoding: 'utf8', env: {} });
  expect(status).toBe(1);
  expect(stderr).toContain('Error: reserve.local.mjs must be readable for the function: EACCES');
});

it.skipIf(!(await lambdaRuntime()))('a Lambda function', async () => {
  const host = await startLambdaHost();
  onTestFinished(host.stop);
  host.bucket.always = 'hang';
  await host.deploy({ POSTERN_PUBLIC_KEYS: publicKey }, { task: folder, Handler: 'lambda/index.handler' });

  const { body } = await send(host, { method: 'POST', path: `${PATH}?timeout=30s`, headers, body: review(untagged) });
  expect(JSON.parse(body)).toMatchObject(decided);
});
