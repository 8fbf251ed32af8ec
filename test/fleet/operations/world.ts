/** A whole fleet in one process: a signed store, the real function, clusters, and a clock that only moves when somebody waits. */

import { connectCluster, makeMove, syncFleet } from '#fleet/operations';
import { createArchive } from '#fleet/operations/bundles/archive.ts';
import { DISK } from '#fleet/operations/fleet.ts';
import { createSealingKey, createSigningKey, readSigningKey, StoreError, signedStore, withHead } from '#runtime/bundle';
import { createApp, createDecider, liveSources } from '#runtime/serve';
import { memoryStore } from '#runtime/store/memory.ts';
import { build, object } from '../../support/fixtures/manifests.ts';
import { fakeCluster } from './fake-cluster.ts';

/** `declared` are the clusters of postern.yaml. A cluster comes to be when its context is first used. */
export async function createWorld(declared = {}, start = Date.parse('2027-01-01T00:00:00Z')) {
  const [signer, sealing] = [await readSigningKey(await createSigningKey()), await createSealingKey()];
  const publicKeys = [signer.publicKey];
  const bucket = memoryStore();
  const signed = signedStore(
    withHead(
      Object.fromEntries(Object.keys(bucket).map((name) => [name, (...args) => bucket[name](...args)])),
      () => time,
    ),
    { trusted: publicKeys, signer },
  );
  const watched =
    (put) =>
    async (key, ...rest) => {
      await world.beforeWrite(`put ${key}`);
      const result = await put(key, ...rest);
      if (result.kind === 'stored' && key !== 'notes/lease.json') world.writes.push(`put ${key}`);
      return result;
    };
  const get = async (key, options) => {
    if (world.unavailable.has(key)) throw new StoreError('unavailable', 'the store does not answer');
    return world.lost.has(key) ? { kind: 'missing' } : signed.get(key, options);
  };
  const store = { ...signed, get, putIfAbsent: watched(signed.putIfAbsent), putIfMatch: watched(signed.putIfMatch) };
  const clusters = new Map();
  let time = start;
  const now = () => time;
  const connectApi = ({ server }) => [...clusters.values()].find((one) => one.server === server).callApi;
  const startFunction = (options = {}) =>
    createApp({
      store,
      now,
      // The clock moves only with `tick`, so a real pause would bring no newer snapshot.
      sleep: async () => undefined,
      refreshSeconds: 1,
      platform: { sourceAddress: ({ env }) => env?.source },
      log: (record) => world.onLog(record),
      decider: createDecider({ now, live: liveSources(connectApi, now), unsealingKey: sealing.privateKey }),
      ...options,
    });

  const fetch = async (url, { body, headers: given } = {}, source = '203.0.113.7') => {
    if (!world.app) throw new Error('connection refused');
    const headers = { 'content-type': 'application/json', 'content-length': String(body?.length ?? 0), ...given };
    const response = await world.app.fetch(new Request(url, { method: body ? 'POST' : 'GET', headers, body }), {
      source,
    });
    return { status: response.status, text: await response.text(), date: '' };
  };

  const cluster = (context) => {
    if (!clusters.has(context)) {
      const made = fakeCluster(context, fetch);
      made.beforeWrite = async (what) => {
        await world.beforeWrite(what);
        world.writes.push(`${context}: ${what}`);
      };
      clusters.set(context, made);
    }
    return clusters.get(context);
  };

  const world = {
    store,
    bucket,
    clusters,
    cluster,
    now,
    startFunction,
    /** `undefined` while the function is down. */
    app: startFunction(),
    project: {
      folder: '.',
      store: 'store',
      channel: 'stable',
      url: 'https://postern.test',
      publicKeys,
      sealingKey: sealing.publicKey,
      clusters: declared,
    },
    certificate: undefined,
    unsealingKey: sealing.privateKey,
    /** All changes of the store and of the clusters, besides those of the lease. */
    writes: [],
    /** Keys that the store has lost. */
    lost: new Set(),
    /** Keys whose reads fail. */
    unavailable: new Set(),
    beforeWrite: (_what) => undefined,
    onLog: (_record) => undefined,
    sleep: async (milliseconds) => world.tick(milliseconds / 1000),
    tick(seconds = 1.1) {
      time += Math.round(seconds * 1000);
    },
    /** What one run of a command has. */
    fleet: (changes = {}) => ({
      project: world.project,
      store,
      archive: createArchive(store),
      signer,
      statusToken: '',
      isDeployed: false,
      cluster: (context) => cluster(context).client,
      lacksContext: async () => false,
      call: (path, options) => fetch(`${world.project.url}${path}`, options, '198.51.100.1'),
      certificate: async () => world.certificate,
      hasPresentSignature: async () => true,
      origin: async () => ({ author: 'ci' }),
      now,
      sleep: world.sleep,
      ...DISK,
      checkout: async () => undefined,
      requireLease: async () => undefined,
      every: () => () => undefined,
      onSignal: () => () => undefined,
      notify: () => undefined,
      progress: () => undefined,
      ...changes,
    }),
    /** Overrules the guards for policies, unless `intent` says otherwise. Also waits until the function follows. */
    async move(intent) {
      const overrides = { allowAnyLoss: true, allowFailing: true, republishes: true };
      const plan = await makeMove(world.fleet(), { channel: 'stable', ...overrides, ...intent });
      world.tick();
      return plan;
    },
    publish: async (manifests, more = {}) =>
      world.move({ kind: 'publish', bundle: (await build(manifests)).bundle, ...more }),
    /** Connects a cluster and applies the file. */
    async connect(name, settings = {}, options = {}) {
      const connected = await connectCluster(world.fleet(), name, settings, options);
      if (connected.failure) throw new Error(connected.failure.reason);
      cluster(name).put(...fileOf(connected));
      return connected;
    },
    sync: async (manifests, more = {}) =>
      syncFleet(world.fleet(), { ...(await build(manifests)), allowAnyLoss: true, ...more }),
    /** `admitted`, `denied`, or `refused` for a failed call. */
    async verdict(name, ...sent) {
      const { allowed, message } = await cluster(name).create(object(...sent));
      return allowed ? 'admitted' : message.startsWith('failed calling') ? 'refused' : 'denied';
    },
  };
  return world;
}

export const fileOf = ({ plan }) => plan.configurations.map((one) => one.object);
