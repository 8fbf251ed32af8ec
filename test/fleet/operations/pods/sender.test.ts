/** The sender of snapshots: its rights, its retries, and the records of an older store format. */

import { randomBytes } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it } from 'vitest';
import { errorOfKubectl } from '#cluster-client/cluster-error.ts';
import { changeCluster, diagnose, readCluster, sendFacts } from '#fleet/operations';
import { DOCUMENT_FORMAT, factsKey, moveChannel, readChannel, signedStore, toBytes } from '#runtime/bundle';
import { functionStore } from '#runtime/store/function.ts';
import { watchFacts } from '#sender';
import { sendStatus } from '#sender/send-probe.ts';
import { putFacts } from '#snapshots';
import { newSigner } from '../../../runtime/serve/joined.ts';
import { object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { putDocument } from '../../../support/fixtures/served.ts';
import { withoutJitter } from '../../../support/without-jitter.ts';
import { createWorld } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
let prod: ReturnType<typeof world.cluster>;
beforeEach(async () => {
  world = await createWorld({ prod: { facts: 'snapshot' } });
  prod = world.cluster('prod');
  await world.sync([policy('frozen', 'namespaceObject != null')]);
});

it('runs in the cluster, and may read only what the bindings name', async () => {
  Object.assign(world.project, { store: 's3://bundles', image: 'postern:1' });
  await world.sync([policy('maps', 'params != null', withParam({ name: 'p', namespace: 'default' }))], {
    allowFailing: true,
  });
  const verbs = ['list', 'watch'];
  expect([...prod.objects.values()].flatMap(({ rules = [] }) => rules)).toEqual([
    { apiGroups: [''], resources: ['namespaces'], verbs },
    { apiGroups: [''], resources: ['configmaps'], resourceNames: ['p'], verbs },
  ]);
  expect(prod.objects.get('Deployment postern/postern-facts').spec.template.spec.containers[0].image).toBe('postern:1');
});

it('sends the roles that decide an access check', async () => {
  prod.put(
    { ...object('Role', 'reader'), rules: [{ verbs: ['get'], apiGroups: [''], resources: ['pods'] }] },
    {
      ...object('RoleBinding', 'reader'),
      roleRef: { kind: 'Role', name: 'reader' },
      subjects: [{ kind: 'User', name: 'admin' }],
    },
  );
  await world.sync([
    policy('may', "authorizer.group('').resource('pods').namespace('default').check(object.metadata.name).allowed()"),
  ]);
  expect(await world.verdict('prod', 'ConfigMap', 'get')).toBe('admitted');
  expect(await world.verdict('prod', 'ConfigMap', 'delete')).toBe('denied');
});

it('gives up when another sender is always first', async () => {
  let writes = 0;
  world.beforeWrite = () => putDocument(world.bucket, factsKey('prod'), toBytes(String(++writes)));
  await expect(sendFacts(world.fleet(), 'prod')).rejects.toThrow('somebody else keeps sending');
  expect(writes).toBe(3);
});

it('sends the facts of a cluster whose record and channel are of b642035', async () => {
  prod.put(object('ConfigMap', 'p'), object('ConfigMap', 'next', 'other'), object('Secret', 's'));
  const reading = (name, kind) => policy(name, 'params != null', withParam({ name, namespace: 'default' }, kind));
  await world.publish([policy('frozen', 'namespaceObject != null'), reading('p'), reading('s', 'Secret')]);
  const before = await readCluster(world.store, 'prod');
  const { channel, tokens, facts } = before;
  await changeCluster(world.store, 'prod', before, { channel, tokens, facts });
  const found = await readChannel(world.store, 'stable');
  await moveChannel(world.store, 'stable', found, { digest: found.channel.digest }, found.channel.createdAt);
  world.app = undefined;
  await sendFacts(world.fleet(), 'prod');
  const named = (...names) =>
    names.map((name) => expect.objectContaining({ metadata: expect.objectContaining({ name }) }));
  expect(JSON.parse(gunzipSync((await world.store.get(factsKey('prod'))).bytes))).toMatchObject({
    facts: 8,
    time: expect.any(String),
    namespaces: named('default', 'kube-system', 'postern'),
    params: { 'v1/ConfigMap': named('p') },
  });
});

it('a param that is too large for the store routes denies, also under fail-open', async () => {
  await world.sync([policy('maps', 'params != null', withParam({ name: 'p', namespace: 'default' }))], {
    allowFailing: true,
  });
  const [signer, before] = [await newSigner(), await readCluster(world.store, 'prod')];
  await changeCluster(world.store, 'prod', before, { ...before, keys: [signer.publicKey] });
  const fetch = async (url, init) => world.app.fetch(new Request(url, init));
  const routes = functionStore({
    url: world.project.url,
    cluster: 'prod',
    signers: async () => [signer],
    fetch,
    now: world.now,
  });
  const call = async () => ({ status: 200, text: JSON.stringify({ documents: DOCUMENT_FORMAT }) });
  const sender = world.fleet({
    call,
    signer,
    store: signedStore(routes, { trusted: world.project.publicKeys, signer }),
  });
  const verdictWith = async (bytes) => {
    prod.put(object('ConfigMap', 'p', 'default', { data: { noise: randomBytes(bytes).toString('base64') } }));
    world.tick(301);
    const sent = await sendFacts(sender, 'prod').catch(({ message }) => message);
    return [sent.failures ?? sent, await world.verdict('prod', 'ConfigMap', 'good')];
  };
  expect(await verdictWith(4_300_000)).toEqual([[], 'denied']);
  expect(await verdictWith(10)).toEqual([[], 'admitted']);
});

describe('doctor', () => {
  const KEY = 'Deployment postern/postern-facts';
  const READY = { observedGeneration: 2, replicas: 1, updatedReplicas: 1, readyReplicas: 1 };
  const finding = async () => {
    // Without TLS, the checks open no connection.
    const project = { ...world.project, url: 'http://127.0.0.1' };
    const { findings } = (await diagnose(world.fleet({ project }))).clusters[0];
    return findings
      .filter(({ check }) => check === 'sender')
      .map(({ result, message }) => `${result}: ${message}`)
      .join();
  };

  it.each([
    ['a ready Pod', READY, /^ok/],
    ['no Pod', undefined, /^failed: .*not ready/],
    ['a Pod that cannot send', { ...READY, readyReplicas: undefined }, /^failed: .*postern-store/],
    ['a ready Pod whose successor is not', { ...READY, replicas: 2 }, /^failed/],
    ['a ready Pod whose successor is refused', { ...READY, updatedReplicas: undefined }, /^failed/],
    ['a status from before the last change', { ...READY, observedGeneration: 1 }, /^failed/],
  ])('and %s', async (_, status, expected) => {
    Object.assign(world.project, { store: 's3://bundles', image: 'postern:1' });
    await world.sync([policy('frozen', 'namespaceObject != null')]);
    const deployment = prod.objects.get(KEY);
    prod.put({ ...deployment, metadata: { ...deployment.metadata, generation: 2 }, status });
    expect(await finding()).toMatch(expected);
  });

  it('names a job that fails although the Pod is ready, for five minutes', async () => {
    Object.assign(world.project, { store: 's3://bundles', image: 'postern:1' });
    await world.sync([policy('frozen', 'namespaceObject != null')]);
    prod.put({ ...prod.objects.get(KEY), status: READY });
    await sendStatus(world.fleet(), 'prod', { audit: 'AccessDenied' });
    expect(await finding()).toBe('failed: it cannot audit: AccessDenied');
    world.tick(301);
    expect(await finding()).toMatch(/^ok/);
  });

  it('fails for a missing sender only if postern.yaml asks for one', async () => {
    expect(await finding()).toBe('');
    world.project.store = 's3://bundles';
    expect(await finding()).toMatch(/^skipped: .*no `image`/);
    world.project.image = 'postern:1';
    expect(await finding()).toMatch(/^failed: .*is missing: run `postern sync`/);
    for (const [why, result] of [
      ['deployments is forbidden', /^skipped/],
      ['timeout', /^failed/],
    ]) {
      prod.client.get = () => Promise.reject(errorOfKubectl(why, 'prod'));
      expect(await finding()).toMatch(result);
    }
  });
});

it('retries a failed send, and a watch that ends at once, after a pause', async () => {
  withoutJitter();
  const [stop, started, results, watches] = [new AbortController(), world.now(), [], []];
  prod.isDown = true;
  prod.client.watch = async () => watches.push(world.now()) === 2 && stop.abort();
  const onResult = (result) => {
    results.push([world.now() - started, result.message ?? 'sent']);
    prod.isDown = false;
  };
  await watchFacts(world.fleet(), 'prod', { everyMs: 3_600_000, signal: stop.signal, onResult });
  expect(results).toEqual([
    [0, 'connection refused'],
    [2_000, 'sent'],
  ]);
  expect(watches[1] - watches[0]).toBeGreaterThanOrEqual(2_000);
});

it('gives up when a trusted sender is always first with another scope', async () => {
  let writes = 0;
  const putIfMatch = async (key, bytes, etag) => {
    await putFacts(world.store, 'prod', { facts: 2, time: String(++writes), scope: {} }, etag);
    return world.store.putIfMatch(key, bytes, etag);
  };
  const fleet = world.fleet({ store: { ...world.store, putIfMatch } });
  await expect(sendFacts(fleet, 'prod')).rejects.toThrow('somebody else keeps sending');
  expect(writes).toBe(3);
});
