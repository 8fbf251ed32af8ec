/** The function as the store of a cluster, on each platform, and the Node server as a cluster's local copy. */
import { randomBytes } from 'node:crypto';
import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createSigningKey, factsKey, publish, readSigningKey } from '#runtime/bundle';
import { openTrustedStore } from '#runtime/settings/open-store.ts';
import { functionStore } from '#runtime/store/function.ts';
import { functionUrlEvent } from '../hosts/lambda-events.ts';
import { ifLambdaRuns } from '../hosts/lambda-runtime.ts';
import { documentFor, forAnyKey, newSigner, signedBy } from '../runtime/serve/joined.ts';
import { build, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { putCluster, review, TOKEN, VALIDATE } from '../support/fixtures/served.ts';
import { storeContract } from '../support/stores.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { type Platform, signed, startLambda, startNode, startWorker, TRUST } from './platforms.ts';

async function startSignedNode(settings = {}) {
  const platform = await startNode({ ...TRUST, ...settings });
  return { ...platform, store: signed(platform.store) };
}

describe.each([
  ['Cloudflare Worker behind the store Worker', () => startWorker({})],
  ...(await ifLambdaRuns(['AWS Lambda with S3', () => startLambda({}, functionUrlEvent)])),
  ['Node server with a folder', startSignedNode],
])('%s', (name, start) => {
  let platform: Platform;
  beforeAll(async () => {
    platform = await start();
    // The contract is about conditions, and has eight writers of one key at once.
    if (platform.bucket) platform.bucket.limitsWrites = false;
  });
  afterAll(() => platform.stop());

  let count = 0;
  const join = async () => {
    const [cluster, signer] = [`cluster-${count++}`, await newSigner()];
    await putCluster(platform.store, cluster, [TOKEN], { keys: [signer.publicKey] });
    const fetch = async (path, { body = '', ...call }) => {
      const { status, headers, bytes } = await platform.send({ path, body, ...call });
      return new Response(bytes.length === 0 ? null : bytes, { status, headers });
    };
    return { signer, store: functionStore({ url: '', cluster, signers: async () => [signer], fetch }) };
  };

  storeContract(name, () => join().then(({ store, signer }) => forAnyKey(store, signer, Date.now())), false);

  it('carries a snapshot of 4 MB', async () => {
    const { store, signer } = await join();
    const key = factsKey(store.cluster);
    const bytes = await signedBy(signer, key, documentFor(key, Date.now(), { rest: randomBytes(2e6).toString('hex') }));
    expect((await store.putIfAbsent(key, bytes)).kind).toBe('stored');
    expect(Buffer.compare((await store.get(key)).bytes, bytes)).toBe(0);
  });
});

describe('a local copy', () => {
  it('follows the function and a rotation, reports violations, and decides while the function is down', async () => {
    const folder = temporaryFolder('copy');
    const [first, second] = [await createSigningKey(), await createSigningKey()];
    const central = await startSignedNode();
    onTestFinished(() => central.stop());
    const accept = async (pem, revision) =>
      putCluster(central.store, 'prod', [TOKEN], {
        channel: 'own',
        keys: [(await readSigningKey(pem)).publicKey],
        revision,
      });
    const refuse = async (name) => {
      const { bundle } = await build([policy('maps', `object.metadata.name != '${name}'`)]);
      await publish(central.store, 'own', bundle, new Date().toISOString());
    };
    await accept(first, 1);
    await refuse('a');
    await writeFile(join(folder, 'signing-key.pem'), first);
    await writeFile(join(folder, 'ca.crt'), central.listening.certificate);
    const settings = {
      POSTERN_STORE: `https://127.0.0.1:${central.listening.port}/`,
      POSTERN_CLUSTERS: 'prod',
      POSTERN_CLUSTER_KEY: join(folder, 'signing-key.pem'),
      POSTERN_STORE_CA: join(folder, 'ca.crt'),
      POSTERN_VIOLATIONS: 'true',
      POSTERN_REFRESH_SECONDS: '0.2',
    };
    const startCopy = async (more = {}) => {
      const started = await startSignedNode({ ...settings, ...more });
      onTestFinished(() => started.stop());
      return started;
    };
    const copy = await startCopy();
    const verdict = async (name, { at = copy, path = VALIDATE } = {}) => {
      const body = review(requestOf(object('ConfigMap', name)));
      const answer = await at.send({ method: 'POST', path, headers: { 'content-type': 'application/json' }, body });
      return answer.status === 200 ? JSON.parse(answer.body).response.allowed : answer.status;
    };
    const soon = (check) => vi.waitUntil(check, { timeout: 30_000, interval: 100 });
    expect([await verdict('a'), await verdict('b')]).toEqual([false, true]);
    expect(await verdict('a', { path: VALIDATE.replace('prod', 'other') })).toBe(404);
    await soon(async () => (await central.keys('violations/prod/')).length > 0);

    const distrusting = await startCopy({ POSTERN_PUBLIC_KEYS: (await newSigner()).publicKey });
    expect(await verdict('b', { at: distrusting })).toBe(503);

    await writeFile(join(folder, 'previous-key.pem'), first);
    await writeFile(join(folder, 'next'), second);
    await rename(join(folder, 'next'), join(folder, 'signing-key.pem'));
    await refuse('b');
    await soon(async () => (await verdict('b')) === false);
    await accept(second, 2);
    await refuse('c');
    await soon(async () => (await verdict('c')) === false);

    await central.stop();
    const restarted = await startCopy();
    expect([await verdict('c'), await verdict('a')]).toEqual([false, true]);
    expect((await restarted.send({ method: 'GET', path: '/readyz', headers: {}, body: '' })).status).toBe(503);
    expect(await verdict('a', { at: restarted })).toBe(503);
  });

  it.each([
    [{ POSTERN_CLUSTERS: 'a,b' }, 'must name exactly one cluster'],
    [{ POSTERN_CLUSTER_KEY: '' }, 'POSTERN_CLUSTER_KEY must be the file'],
    [{ POSTERN_CLUSTER_KEY: 'package.json' }, 'package.json is not an Ed25519 key'],
    [{ POSTERN_STORE_CA: 'missing.crt' }, 'POSTERN_STORE_CA cannot be read'],
    [{ POSTERN_PUBLIC_KEYS: '' }, 'POSTERN_PUBLIC_KEYS must hold'],
  ])('does not start with %j', async (wrong, message) => {
    const key = join(temporaryFolder('copy'), 'signing-key.pem');
    await writeFile(key, await createSigningKey());
    const variables = { ...TRUST, POSTERN_CLUSTERS: 'prod', POSTERN_CLUSTER_KEY: key, ...wrong };
    await expect(openTrustedStore('https://127.0.0.1:1', variables)).rejects.toThrow(message);
  });
});
