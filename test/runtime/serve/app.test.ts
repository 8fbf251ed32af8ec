import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Needs } from '#engine/policy';
import {
  type BundleStore,
  bundleKey,
  channelKey,
  clusterKey,
  decodeViolations,
  encodeChannel,
  factsKey,
  publish,
  StoreError,
  toBytes,
} from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import {
  bundleOf,
  MUTATE,
  outcome,
  putCluster,
  putDocument,
  putFacts,
  review,
  STATUS_TOKEN,
  storeWithCluster,
  TOKEN,
  testApp,
  VALIDATE,
} from '../../support/fixtures/served.ts';

const namespaceNeeded: Needs = { kind: 'needs', namespaces: ['default'], params: [], access: [] };
/** A store that reports its reads. */
const watched = (store: BundleStore, onGet: (key: string) => void): BundleStore => ({
  ...store,
  get: (key, options) => {
    onGet(key);
    return store.get(key, options);
  },
});

/** A store that can lose objects, and gets them back when they are written again. */
const lost = new WeakMap<BundleStore, Set<string>>();
const forget = (store: BundleStore, key: string): void => void lost.get(store)?.add(key);
const forgetful = (inner: BundleStore): BundleStore => {
  const keys = new Set<string>();
  const store: BundleStore = {
    ...inner,
    get: async (key, options) => (keys.has(key) ? { kind: 'missing' } : inner.get(key, options)),
  };
  lost.set(store, keys);
  return store;
};

const bearer = { authorization: `Bearer ${STATUS_TOKEN}` };

describe('a review', () => {
  it.each([
    ['validate', VALIDATE],
    ['mutate', MUTATE],
  ])('is decided in the phase of its path: %s', async (phase, path) => {
    const phases: string[] = [];
    const { post } = await testApp({
      admit: (asked) => {
        phases.push(asked);
        return outcome();
      },
    });
    const response = await post(`${path}?timeout=10s`, review());
    expect(response.status).toBe(200);
    expect(response.headers.get('content-type')).toBe('application/json');
    expect(await response.json()).toMatchObject({
      response: { uid: '705ab4f5-6393-11e8-b7cc-42010a800002', allowed: true },
    });
    expect(phases).toEqual([phase]);
  });

  it('a denial is a 200', async () => {
    const { post } = await testApp({ admit: () => outcome({ allowed: false, status: { message: 'no', code: 403 } }) });
    const response = await post(VALIDATE, review());
    expect(response.status).toBe(200);
    expect(await response.json()).toMatchObject({ response: { allowed: false, status: { message: 'no', code: 403 } } });
  });

  it('the name of a webhook entry may stand at the end of the path', async () => {
    const { post, logs } = await testApp();
    expect((await post(`${VALIDATE}/pods.example.com`, review())).status).toBe(200);
    expect(logs.at(-1)).toMatchObject({ event: 'review', entry: 'pods.example.com' });
  });
});

describe('clusters and tokens', () => {
  const notFound = {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message: 'postern: not found',
    reason: 'NotFound',
    code: 404,
  };

  it.each([
    ['an unknown cluster', `/v1/clusters/other/${TOKEN}/validate`],
    ['a wrong token', '/v1/clusters/prod/c2VjcmV0LXRva2VuLW9mLTEyOC1iaXRz0/validate'],
    [
      'a digest for a token',
      '/v1/clusters/prod/sha256-0000000000000000000000000000000000000000000000000000000000000000/validate',
    ],
    ['an invalid name', `/v1/clusters/..%2Fprod/${TOKEN}/validate`],
    ['an unknown phase', `/v1/clusters/prod/${TOKEN}/convert`],
    ['another path', '/'],
    ['one segment too many', `${VALIDATE}/a/b`],
  ])('%s: the same 404', async (_, path) => {
    const { post } = await testApp();
    const response = await post(path, review());
    expect(response.status).toBe(404);
    expect(await response.json()).toEqual(notFound);
  });

  it('GET is not found', async () => {
    const { get } = await testApp();
    expect((await get(VALIDATE)).status).toBe(404);
  });

  it('two tokens are accepted during a rotation; a revoked one is refused after `refreshSeconds`', async () => {
    const { post, store, tick } = await testApp();
    const next = `/v1/clusters/prod/next-token/validate`;
    await putCluster(store, 'prod', [TOKEN, 'next-token']);
    expect((await post(next, review())).status).toBe(200);
    expect((await post(VALIDATE, review())).status).toBe(200);
    await putCluster(store, 'prod', ['next-token']);
    tick(16);
    expect((await post(VALIDATE, review())).status).toBe(404);
    expect((await post(next, review())).status).toBe(200);
  });

  it('a new token counts a second later, before the next check', async () => {
    const { post, store, tick } = await testApp();
    expect((await post(VALIDATE, review())).status).toBe(200);
    await putCluster(store, 'prod', [TOKEN, 'new-token']);
    tick(2);
    expect((await post('/v1/clusters/prod/new-token/validate', review())).status).toBe(200);
  });

  it('a replaced token stays away although somebody puts the old document back', async () => {
    const store = await storeWithCluster({ revision: 1 });
    const { post, tick } = await testApp({ store });
    const old = await store.get(clusterKey('prod'));
    await putCluster(store, 'prod', ['new-token'], { revision: 2 });
    expect((await post(VALIDATE, review())).status).toBe(404);
    if (old.kind === 'object') await putDocument(store, clusterKey('prod'), old.bytes);
    tick(16);
    expect((await post(VALIDATE, review())).status).toBe(404);
    expect((await post('/v1/clusters/prod/new-token/validate', review())).status).toBe(200);
  });

  it('a cluster is removed by a document that says so', async () => {
    const { post, store, tick, logs } = await testApp();
    expect((await post(VALIDATE, review())).status).toBe(200);
    await putDocument(store, clusterKey('prod'), toBytes('{"cluster":1,"removed":true}'));
    tick(16);
    expect((await post(VALIDATE, review())).status).toBe(404);
    expect(logs).toContainEqual({ event: 'check', cluster: 'prod', result: 'changed' });
  });

  it('wrong tokens are counted, and logged once a minute', async () => {
    const { post, get, tick, logs } = await testApp();
    const wrong = '/v1/clusters/prod/wrong/validate';
    for (let index = 0; index < 5; index++) await post(wrong, review());
    tick(60);
    await post(wrong, review());
    expect(logs.filter(({ event }) => event === 'rejected-token')).toEqual([
      { event: 'rejected-token', cluster: 'prod', count: 1 },
      { event: 'rejected-token', cluster: 'prod', count: 5 },
    ]);
    expect(await (await get('/metrics', bearer)).text()).toContain(
      'postern_refused_total{reason="wrong-token",cluster="prod"} 6\n',
    );
  });

  it('any number of clusters that exist can begin at the same moment', async () => {
    const { store, post } = await testApp();
    const names = Array.from({ length: 120 }, (_, index) => `cluster-${index}`);
    for (const name of names) await putCluster(store, name, [TOKEN]);
    const codes = new Set<number>();
    for (const name of names) codes.add((await post(`/v1/clusters/${name}/${TOKEN}/validate`, review())).status);
    expect([...codes]).toEqual([200]);
  });

  it('clusters that begin at the same moment share the read of their bundle', async () => {
    const store = await storeWithCluster();
    await putCluster(store, 'other', [TOKEN]);
    const read: string[] = [];
    const get: typeof store.get = (key, options) => {
      read.push(key);
      return store.get(key, options);
    };
    const { app } = await testApp({
      store: { ...store, get },
      clusters: ['prod', 'other'],
      platform: { sharesReads: true },
    });
    await app.warm();
    expect(read.filter((key) => key.startsWith('bundles/'))).toHaveLength(1);
  });

  it('made-up names cost few reads of the store', async () => {
    let reads = 0;
    const store = watched(await storeWithCluster(), () => {
      reads++;
    });
    const { post } = await testApp({ store });
    const codes: number[] = [];
    for (let index = 0; index < 60; index++)
      codes.push((await post(`/v1/clusters/made-up-${index % 55}/${TOKEN}/validate`, review())).status);
    // the first one also reads the channel `stable`
    expect(reads).toBe(51);
    expect(codes.filter((code) => code === 404)).toHaveLength(55);
    expect(codes.filter((code) => code === 429)).toHaveLength(5);
    // a real cluster is found all the same
    expect((await post(VALIDATE, review())).status).toBe(200);
  });

  it('tokens and paths are not logged', async () => {
    const { post, logs } = await testApp({
      admit: () => {
        throw new Error('bug');
      },
    });
    await post(VALIDATE, review());
    await post(`/v1/clusters/prod/wrong${TOKEN}/validate`, review());
    expect(JSON.stringify(logs)).not.toContain(TOKEN);
  });
});

describe('a bad request', () => {
  it.each<readonly [string, number, string, Record<string, string>]>([
    ['no content type', 415, review(), {}],
    ['another content type', 415, review(), { 'content-type': 'application/yaml' }],
    ['a content type that only begins like JSON', 415, review(), { 'content-type': 'application/json-patch+json' }],
    ['a body that is not JSON', 400, '{', { 'content-type': 'application/json' }],
    ['an empty body', 400, '', { 'content-type': 'application/json' }],
    ['another kind', 400, '{"kind":"Pod","apiVersion":"v1"}', { 'content-type': 'application/json; charset=utf-8' }],
    ['a body too large', 413, `{"a":"${'x'.repeat(2000)}"}`, { 'content-type': 'application/json' }],
    ['a length too large', 413, '{}', { 'content-type': 'application/json', 'content-length': '1001' }],
  ])('%s: %s', async (_, status, body, headers) => {
    const { post, logs } = await testApp({ maxBodyBytes: 1000 });
    const response = await post(VALIDATE, new TextEncoder().encode(body), headers);
    expect(response.status).toBe(status);
    expect(await response.json()).toMatchObject({ kind: 'Status', status: 'Failure', code: status });
    expect(logs.at(-1)).toMatchObject({ event: 'review', result: 'invalid', code: status });
  });

  it('a stream without length is cut off at the limit', async () => {
    const { post } = await testApp({ maxBodyBytes: 1000 });
    let pulled = 0;
    const endless = new ReadableStream({
      pull: (controller) => {
        pulled++;
        controller.enqueue(new Uint8Array(600).fill(32));
      },
    });
    expect((await post(VALIDATE, endless)).status).toBe(413);
    expect(pulled).toBeLessThan(6);
  });
});

describe('requests that are too much', () => {
  it('large bodies that never come take no room from other clusters', async () => {
    const { store, post } = await testApp();
    await putCluster(store, 'other', [TOKEN]);
    const ofLength = (length: number) => ({ 'content-type': 'application/json', 'content-length': `${length}` });
    const streams = [];
    const stalled = () => new ReadableStream({ start: (stream) => void streams.push(stream) });
    const slow = Array.from({ length: 5 }, () => post(VALIDATE, stalled(), ofLength(32 * 1024 * 1024)));
    const body = review();
    expect((await post(`/v1/clusters/other/${TOKEN}/validate`, body, ofLength(body.length))).status).toBe(200);
    expect(await Promise.race([...slow, 'none is answered'])).toBe('none is answered');
    // A request that still waits for room would set its timers during the tests of other files.
    for (const stream of streams) stream.close();
    await Promise.all(slow);
  });

  const deep = `${'['.repeat(2_000)}1.5${']'.repeat(2_000)}`;
  const rows: readonly (readonly [string, string, Parameters<typeof testApp>[0]])[] = [
    ['too large', review({ name: 'x'.repeat(5_000) }), { maxBodyBytes: 4_000 }],
    [
      'too many objects',
      review({ object: { items: Array(60).fill([{}]) } }),
      { platform: { limits: { maxJsonCollections: 100 } } },
    ],
    ['nested too deeply', review().replace('"containers":[]', `"deep":${deep}`), {}],
    [
      'too complex for the policies',
      review(),
      { admit: () => ({ kind: 'undecided', message: 'more than one request may take', cause: 'excessive' }) },
    ],
  ];

  it.each(rows)('%s: denied, so that a webhook that ignores errors does not admit them', async (_, body, options) => {
    const { post, logs } = await testApp(options);
    const response = await post(VALIDATE, body);
    expect(response.status).toBe(200);
    expect(await response.json()).toMatchObject({
      kind: 'AdmissionReview',
      apiVersion: 'admission.k8s.io/v1',
      response: { uid: JSON.parse(review()).request.uid, allowed: false, status: { code: 413 } },
    });
    expect(logs.at(-1)).toMatchObject({ event: 'review', result: 'denied', code: 413 });
  });

  it.each(rows)(
    '%s, also where all policies ignore errors: the API server has no error there',
    async (_, body, options) => {
      const { post } = await testApp(options);
      expect(await (await post(`${VALIDATE}/ignore`, body)).json()).toMatchObject({ response: { allowed: false } });
    },
  );
});

describe('requests that cannot be decided', () => {
  it.each<readonly [string, number, RegExp, () => Promise<BundleStore>]>([
    [
      'no channel',
      500,
      /the channel `stable` does not exist/,
      async () => {
        const store = memoryStore();
        await putCluster(store, 'prod', [TOKEN]);
        return store;
      },
    ],
    [
      'a channel that points at nothing',
      500,
      /no bundle sha256-a/,
      async () => {
        const store = memoryStore();
        await putCluster(store, 'prod', [TOKEN]);
        await putDocument(
          store,
          channelKey('stable'),
          encodeChannel({ revision: 1, digest: `sha256-${'a'.repeat(64)}`, createdAt: '' }),
        );
        return store;
      },
    ],
    [
      'a broken bundle',
      500,
      /the bundle is damaged: expected sha256-/,
      async () => {
        const store = memoryStore();
        await putCluster(store, 'prod', [TOKEN]);
        const { digest } = await bundleOf('one');
        await store.putIfAbsent(bundleKey(digest), toBytes('something else'));
        await putDocument(store, channelKey('stable'), encodeChannel({ revision: 1, digest, createdAt: '' }));
        return store;
      },
    ],
    [
      'a store that does not answer',
      503,
      /documents of the cluster cannot be read/,
      async () => ({
        ...memoryStore(),
        get: () => Promise.reject(new StoreError('unavailable', 'get: no answer')),
      }),
    ],
    [
      'a broken cluster document',
      503,
      /documents of the cluster cannot be read/,
      async () => {
        const store = memoryStore();
        await putDocument(store, clusterKey('prod'), toBytes('{"cluster":1}'));
        return store;
      },
    ],
  ])('%s: %s', async (name, status, message, open) => {
    const { post } = await testApp({ store: await open() });
    const response = await post(VALIDATE, review());
    expect(response.status).toBe(status);
    // The API server would repeat the call until its timeout, which helps only if the store may come back.
    expect(response.headers.has('retry-after')).toBe(name === 'a store that does not answer');
    expect(await response.json()).toMatchObject({ kind: 'Status', message: expect.stringMatching(message) });
    expect((await post(VALIDATE, review())).status).toBe(status);
  });

  it('a store that never answers: 504 within the time of the URL', async () => {
    const store: BundleStore = { ...memoryStore(), get: () => new Promise(() => undefined) };
    const { post } = await testApp({ store });
    // Only a timer of less than the second can end the request.
    const timeout = AbortSignal.timeout.bind(AbortSignal);
    const timers = vi
      .spyOn(AbortSignal, 'timeout')
      .mockImplementation((time) => (time < 1000 ? timeout(time) : new AbortController().signal));
    onTestFinished(() => timers.mockRestore());
    expect((await post(`${VALIDATE}?timeout=1s`, review())).status).toBe(504);
  });

  it('a bug is a 500 without details; its stack is logged', async () => {
    const { post, logs } = await testApp({
      admit: () => {
        throw new Error('the engine stumbled');
      },
    });
    const response = await post(VALIDATE, review());
    expect(response.status).toBe(500);
    expect(await response.text()).not.toContain('stumbled');
    expect(logs).toContainEqual({ event: 'error', message: expect.stringContaining('the engine stumbled') });
  });
});

describe('facts', () => {
  const facts = { facts: { source: 'snapshot', maxAgeSeconds: 60 } };
  const namespaces = [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default' } }];
  const needsNamespace: Parameters<typeof testApp>[0] = {
    admit: (_phase, _request, held) => {
      const fact = held.namespaces.get('default');
      if (fact?.kind === 'unknown') return { kind: 'undecided', message: fact.message };
      return fact ? outcome({ allowed: fact.kind === 'found' }) : namespaceNeeded;
    },
  };

  it.each<readonly [string, number, RegExp, object, object | undefined]>([
    ['the snapshot has the fact', 200, /"allowed":true/, facts, { time: '2026-01-01T00:00:00Z', namespaces }],
    [
      'what the snapshot does not hold may be younger: nothing is known of it',
      500,
      /namespace `default` is not in the cluster's facts of 2026/,
      facts,
      { namespaces: [] },
    ],
    ['a snapshot without that section cannot tell', 500, /hold no namespaces/, facts, { time: '2026-01-01T00:00:00Z' }],
    [
      'a snapshot that is too old cannot tell',
      500,
      /older than the 60 seconds/,
      facts,
      { time: '2025-12-31T23:58:59Z', namespaces },
    ],
    [
      'a snapshot without its time cannot tell',
      500,
      /snapshot has no `time` field/,
      facts,
      { time: undefined, namespaces },
    ],
    ['a missing snapshot cannot tell', 500, /no snapshot/, facts, undefined],
    ['a broken snapshot cannot tell', 500, /cannot be read/, facts, { namespaces: 'all' }],
    [
      'a cluster without facts cannot tell',
      500,
      /need namespace `default`, and the cluster has no facts/,
      {},
      { namespaces },
    ],
  ])('%s', async (_, status, text, more, snapshot) => {
    const store = await storeWithCluster(more);
    if (snapshot) await putFacts(store, 'prod', snapshot);
    const { post } = await testApp({ store, ...needsNamespace });
    const response = await post(VALIDATE, review());
    expect(response.status).toBe(status);
    expect(await response.text()).toMatch(text);
  });

  it('a new snapshot is used after `refreshSeconds`', async () => {
    const store = await storeWithCluster(facts);
    await putFacts(store, 'prod', { namespaces: [] });
    const { post, tick } = await testApp({ store, ...needsNamespace });
    expect((await post(VALIDATE, review())).status).toBe(500);
    await putFacts(store, 'prod', { time: '2026-01-01T00:00:10Z', namespaces });
    tick(16);
    expect((await post(VALIDATE, review())).status).toBe(200);
  });

  it('a new snapshot is used although the new bundle cannot be loaded', async () => {
    const store = await storeWithCluster(facts);
    await putFacts(store, 'prod', { time: '2026-01-01T00:00:00Z', namespaces: [] });
    const { post, tick } = await testApp({ store, ...needsNamespace });
    expect((await post(VALIDATE, review())).status).toBe(500);
    await publish(store, 'stable', await bundleOf('broken'), '2026-01-01T00:00:01Z');
    await putFacts(store, 'prod', { time: '2026-01-01T00:00:10Z', namespaces });
    tick(16);
    expect((await post(VALIDATE, review())).status).toBe(200);
  });

  it('a broken snapshot leaves the last good one in use, and the failure is shown', async () => {
    const store = await storeWithCluster({ facts: { source: 'snapshot' } });
    await putFacts(store, 'prod', { namespaces: [{ metadata: { name: 'default' } }] });
    const { post, get, tick } = await testApp({
      store,
      admit: (_phase, _request, { namespaces }) => (namespaces.has('default') ? outcome() : namespaceNeeded),
    });
    expect((await post(VALIDATE, review())).status).toBe(200);
    await putDocument(store, factsKey('prod'), toBytes('no gzip'));
    tick(16);
    expect((await post(VALIDATE, review())).status).toBe(200);
    expect(await (await get('/status', bearer)).json()).toMatchObject({
      clusters: { prod: { facts: { failure: expect.stringContaining('cannot be read') } } },
    });
  });

  it('an engine that always needs more facts is stopped', async () => {
    const store = await storeWithCluster(facts);
    await putFacts(store, 'prod', { time: '2026-01-01T00:00:00Z', namespaces });
    const { post } = await testApp({ store, admit: () => namespaceNeeded });
    const response = await post(VALIDATE, review());
    expect(response.status).toBe(500);
    expect(await response.text()).toMatch(/still need namespace/);
  });
});

describe('the current bundle', () => {
  const labels: string[] = [];
  const labelled: Parameters<typeof testApp>[0] = {
    admit: (_phase, _request, _facts, label) => {
      labels.push(label);
      return outcome();
    },
  };
  const served = async (post: Awaited<ReturnType<typeof testApp>>['post']): Promise<string | undefined> => {
    expect((await post(`${VALIDATE}?timeout=2s`, review())).status).toBe(200);
    return labels.at(-1);
  };

  it('is found current at most `refreshSeconds` before it answers, also after a long pause', async () => {
    const { post, store, tick } = await testApp(labelled);
    expect(await served(post)).toBe('one');
    await publish(store, 'stable', await bundleOf('two'), '2026-01-01T00:00:01Z');
    tick(15);
    expect(await served(post)).toBe('one');
    tick(1);
    expect(await served(post)).toBe('two');
    await publish(store, 'stable', await bundleOf('three'), '2026-01-01T00:00:02Z');
    tick(3600);
    expect(await served(post)).toBe('three');
  });

  it('is checked after a response while it is still young enough, so that busy instances do not wait', async () => {
    let reads = 0;
    const store = watched(await storeWithCluster(), () => {
      reads++;
    });
    const { post, tick, settle } = await testApp({ ...labelled, store });
    await served(post);
    reads = 0;
    tick(8);
    await Promise.all(Array.from({ length: 20 }, () => served(post)));
    await settle();
    expect(reads).toBe(2);
    tick(7);
    await served(post);
    expect(reads).toBe(2);
  });

  it.each<readonly [string, (store: BundleStore) => Promise<void>, RegExp]>([
    ['a channel that is not JSON', (store) => putDocument(store, channelKey('stable'), toBytes('{')), /not JSON/],
    [
      'a channel that went back',
      (store) =>
        putDocument(
          store,
          channelKey('stable'),
          encodeChannel({ revision: 1, digest: `sha256-${'a'.repeat(64)}`, createdAt: '' }),
        ),
      /went back to revision 1/,
    ],
    [
      'a channel that is missing',
      (store) => Promise.resolve(forget(store, channelKey('stable'))),
      /the channel `stable` does not exist/,
    ],
    [
      'a cluster document that is missing',
      (store) => Promise.resolve(forget(store, clusterKey('prod'))),
      /the document of the cluster is missing: restore the store \(docs\/operate\/recovery.md#the-bucket-is-lost-or-restored\)/,
    ],
    [
      'a bundle that cannot run',
      async (store) => void (await publish(store, 'stable', await bundleOf('broken'), '2026-01-01T00:00:09Z')),
      /the engine refuses it/,
    ],
    [
      'a bundle of which a part cannot run',
      async (store) => void (await publish(store, 'stable', await bundleOf('broken part'), '2026-01-01T00:00:09Z')),
      /the engine refuses it/,
    ],
    [
      'a bundle that is not there',
      (store) =>
        putDocument(
          store,
          channelKey('stable'),
          encodeChannel({ revision: 9, digest: `sha256-${'a'.repeat(64)}`, createdAt: '2026-01-01T00:00:02Z' }),
        ),
      /no bundle/,
    ],
    [
      'a cluster document with a fault',
      (store) => putDocument(store, clusterKey('prod'), toBytes('{"cluster":1,"channel":"stable"}')),
      /tokens/,
    ],
  ])('%s: the last good bundle stays in use, and the failure is shown', async (_, spoil, message) => {
    const store = forgetful(await storeWithCluster());
    await publish(store, 'stable', await bundleOf('two'), '2026-01-01T00:00:01Z');
    const { post, get, tick, logs } = await testApp({ ...labelled, store });
    expect(await served(post)).toBe('two');
    await spoil(store);
    tick(16);
    expect(await served(post)).toBe('two');
    expect(logs).toContainEqual({
      event: 'check',
      cluster: 'prod',
      result: 'failed',
      message: expect.stringMatching(message),
    });
    const status = (await (await get('/status', bearer)).json()) as {
      clusters: { prod: { lastFailure: { message: string }; revision: number } };
    };
    expect(status.clusters.prod.lastFailure.message).toMatch(message);
    expect(status.clusters.prod.revision).toBe(2);
  });

  it('a cluster of the settings that the store does not know is logged once, a made-up name never', async () => {
    const { get, post, tick, logs } = await testApp({ store: memoryStore(), clusters: ['prod'] });
    for (let count = 0; count < 3; count++) {
      expect((await get('/readyz')).status).toBe(503);
      expect((await post(`/v1/clusters/other/${TOKEN}/validate`, review())).status).toBe(404);
      tick(16);
    }
    expect(logs).toEqual([
      { event: 'check', cluster: 'prod', result: 'failed', message: expect.stringContaining('connect the cluster') },
    ]);
  });

  it('a change counts at once when the clock was set back: nobody knows how old the state is', async () => {
    const store = await storeWithCluster();
    const { post, tick } = await testApp({ ...labelled, store });
    expect(await served(post)).toBe('one');
    await publish(store, 'stable', await bundleOf('two'), '2026-01-01T00:00:01Z');
    tick(-3600);
    expect(await served(post)).toBe('two');
    await publish(store, 'stable', await bundleOf('three'), '2026-01-01T00:00:02Z');
    expect(await served(post)).toBe('two');
    tick(16);
    expect(await served(post)).toBe('three');
  });

  it('a channel that was deleted and made again counts: it is younger', async () => {
    const store = forgetful(await storeWithCluster());
    await publish(store, 'stable', await bundleOf('two'), '2026-01-01T00:00:01Z');
    const { post, tick } = await testApp({ ...labelled, store });
    expect(await served(post)).toBe('two');
    const before = await store.get(channelKey('stable'));
    const { digest } = await bundleOf('one');
    await putDocument(
      store,
      channelKey('stable'),
      encodeChannel({ revision: 1, digest, createdAt: '2026-01-01T00:00:02Z' }),
    );
    tick(16);
    expect(await served(post)).toBe('one');
    // the one before does not come back, although its revision is higher
    if (before.kind === 'object') await putDocument(store, channelKey('stable'), before.bytes);
    tick(16);
    expect(await served(post)).toBe('one');
  });

  it('is looked for again after a check that never ended, as those of cancelled requests on Workers', async () => {
    const inner = await storeWithCluster();
    let get: BundleStore['get'] = inner.get;
    const { post, tick } = await testApp({ ...labelled, store: { ...inner, get: (...asked) => get(...asked) } });
    expect(await served(post)).toBe('one');
    get = () => Promise.reject(new StoreError('unavailable', 'it is down'));
    tick(16);
    expect(await served(post)).toBe('one');
    get = () => new Promise(() => undefined);
    tick(16);
    expect((await post(`${VALIDATE}?timeout=1s`, review())).status).toBe(200);
    get = inner.get;
    await publish(inner, 'stable', await bundleOf('two'), '2026-01-01T00:00:01Z');
    tick(16);
    expect(await served(post)).toBe('two');
  });

  it('is not used without a check for longer than `maxStaleSeconds`', async () => {
    const inner = await storeWithCluster();
    let broken = false;
    const store: BundleStore = {
      ...inner,
      get: (key, options) =>
        broken ? Promise.reject(new StoreError('unavailable', 'no answer')) : inner.get(key, options),
    };
    const { post, tick } = await testApp({ ...labelled, store, maxStaleSeconds: 60 });
    await served(post);
    broken = true;
    tick(61);
    const response = await post(VALIDATE, review());
    expect(response.status).toBe(503);
    expect(response.headers.get('retry-after')).toBe('1');
    expect(await response.text()).toMatch(/more than 60 seconds/);
    broken = false;
    tick(2);
    expect(await served(post)).toBe('one');
  });

  it('a store that hangs delays one request, and the others go on', async () => {
    const inner = await storeWithCluster();
    let hangs = false;
    const store: BundleStore = {
      ...inner,
      get: (key, options) =>
        hangs
          ? new Promise((_, reject) => {
              options?.signal?.addEventListener('abort', () => reject(new StoreError('unavailable', 'no answer')));
            })
          : inner.get(key, options),
    };
    const { post, tick } = await testApp({ ...labelled, store });
    await served(post);
    hangs = true;
    tick(16);
    expect(await served(post)).toBe('one');
    tick(2);
    const waiting = served(post);
    const first = await Promise.race([waiting.then(() => 'waits'), served(post).then(() => 'goes on')]);
    expect(first).toBe('goes on');
    expect(await waiting).toBe('one');
  });

  it.each([true, false])('requests at the same time read it once (they may share reads: %s)', async (shareReads) => {
    const keys: string[] = [];
    const store = watched(await storeWithCluster(), (key) => keys.push(key));
    const { post } = await testApp({ ...labelled, store, platform: { sharesReads: shareReads } });
    await Promise.all(Array.from({ length: 5 }, () => served(post)));
    expect(keys.filter((key) => key.startsWith('bundles/'))).toHaveLength(1);
  });

  it('the first review waits for two reads of the store, one after the other', async () => {
    const inner = await storeWithCluster({ facts: { source: 'snapshot' } });
    await putFacts(inner, 'prod', { namespaces: [] });
    const waiting = new Map<string, () => void>();
    const store: BundleStore = {
      ...inner,
      get: async (key, options) => {
        await new Promise<void>((resolve) => waiting.set(key, resolve));
        return inner.get(key, options);
      },
    };
    const { post } = await testApp({ store });
    const response = post(VALIDATE, review());
    const bundle = bundleKey((await bundleOf('one')).digest);
    for (const keys of [
      [channelKey('stable'), clusterKey('prod')],
      [bundle, factsKey('prod')],
    ]) {
      await vi.waitUntil(() => waiting.size === 2, 60_000);
      expect([...waiting.keys()].sort()).toEqual(keys);
      for (const answer of waiting.values()) answer();
      waiting.clear();
    }
    expect((await response).status).toBe(200);
  });

  it('the first one is used before all of it is loaded, if a request waits for it', async () => {
    const store = await storeWithCluster();
    await publish(store, 'stable', await bundleOf('broken part'), '2026-01-01T00:00:09Z');
    const options = { ...labelled, store, clusters: ['prod'] };
    const { get } = await testApp(options);
    expect((await get('/readyz')).status).toBe(503);
    const { post } = await testApp(options);
    expect(await served(post)).toBe('broken part');
  });

  it('is there after a rollback, although another cluster made the function forget old ones', async () => {
    const inner = await storeWithCluster({ facts: { source: 'snapshot' } });
    await putFacts(inner, 'prod', {});
    await publish(inner, 'staging', await bundleOf('three'), '2026-01-01T00:00:00Z');
    await putCluster(inner, 'dev', [TOKEN], { channel: 'staging' });
    let answerOfDev: Promise<number> | undefined;
    const get: BundleStore['get'] = async (key, options) => {
      if (key === factsKey('prod')) await answerOfDev;
      return inner.get(key, options);
    };
    const { post, tick } = await testApp({ store: { ...inner, get }, platform: { sharesReads: true } });
    const ask = async (name: string) => (await post(VALIDATE.replace('prod', name), review())).status;
    const both = () => {
      const answerOfProd = ask('prod');
      answerOfDev = ask('dev');
      return Promise.all([answerOfProd, answerOfDev]);
    };
    await both();
    for (const [label, time] of [
      ['two', '2026-01-01T00:01:00Z'],
      ['one', '2026-01-01T00:02:00Z'],
    ] as const) {
      await publish(inner, 'stable', await bundleOf(label), time);
      tick(60);
      expect(await both()).toEqual([200, 200]);
    }
  });

  it('clusters on the same channel share it', async () => {
    const inner = await storeWithCluster();
    await putCluster(inner, 'stage', ['stage-token']);
    const keys: string[] = [];
    const { post } = await testApp({
      ...labelled,
      store: watched(inner, (key) => keys.push(key)),
    });
    await served(post);
    expect((await post('/v1/clusters/stage/stage-token/validate', review())).status).toBe(200);
    expect(keys.filter((key) => key.startsWith('bundles/'))).toHaveLength(1);
  });
});

describe('operators', () => {
  it('/healthz answers while the store fails', async () => {
    const { get } = await testApp({
      store: { ...memoryStore(), get: () => Promise.reject(new StoreError('unavailable', 'no')) },
    });
    expect((await get('/healthz')).status).toBe(200);
  });

  it('/readyz answers 200 when every configured cluster has a bundle', async () => {
    const store = await storeWithCluster();
    const { get, tick } = await testApp({ store, clusters: ['prod', 'stage'] });
    expect((await get('/readyz')).status).toBe(503);
    await putCluster(store, 'stage', ['t']);
    tick(16);
    expect((await get('/readyz')).status).toBe(200);
  });

  it.each(['/status', '/metrics'])('%s needs an operator’s token', async (path) => {
    const { get } = await testApp();
    expect((await get(path)).status).toBe(404);
    expect((await get(path, { authorization: 'Bearer wrong' })).status).toBe(404);
    expect((await get(path, bearer)).status).toBe(200);
    const closed = await testApp({ statusTokens: [] });
    expect((await closed.get(path, bearer)).status).toBe(404);
  });

  it('/metrics counts by cluster, phase and result, and only known clusters', async () => {
    const { get, post } = await testApp();
    await post(VALIDATE, review());
    await post(VALIDATE, '{');
    await post(`/v1/clusters/nobody/${TOKEN}/validate`, review());
    const text = await (await get('/metrics', bearer)).text();
    expect(text).toContain('postern_reviews_total{cluster="prod",phase="validate",result="allowed"} 1\n');
    expect(text).toContain('postern_reviews_total{cluster="prod",phase="validate",result="invalid"} 1\n');
    expect(text).toContain('postern_review_duration_seconds_count{cluster="prod",phase="validate"} 2\n');
    expect(text).toContain('postern_bundle_ready{cluster="prod"} 1\n');
    expect(text).not.toContain('nobody');
  });

  const denial = { policy: 'no-root', binding: 'all', action: 'Deny', message: 'runs as root' } as const;

  it('/metrics counts the decisions of policies, under `other` from the 2,001st series on', async () => {
    const { get, post } = await testApp({
      admit: (_phase, { name = '' }) => outcome({}, { decisions: [{ ...denial, policy: name }] }),
    });
    for (let index = 0; index < 2_003; index++) await post(VALIDATE, review({ name: `p${index}` }));
    await post(VALIDATE, review({ name: 'p0' }));
    const text = await (await get('/metrics', bearer)).text();
    const series = (policy: string): string =>
      `postern_decisions_total{cluster="prod",phase="validate",policy="${policy}",action="Deny"}`;
    expect(text).toContain(`${series('p0')} 2\n`);
    expect(text).toContain(`${series('p1999')} 1\n`);
    expect(text).not.toContain(series('p2000'));
    expect(text).toContain(`${series('other')} 3\n`);
  });

  it('the log record has the decisions of policies, 50 at most', async () => {
    const audit = { ...denial, action: 'Audit' } as const;
    const { post, logs } = await testApp({
      admit: () => outcome({}, { decisions: [denial, ...Array.from({ length: 60 }, () => audit)] }),
    });
    await post(VALIDATE, review());
    expect(logs.at(-1)).toMatchObject({ decisions: [denial, ...Array.from({ length: 49 }, () => audit)] });
    expect(logs.at(-1)).toMatchObject({ moreDecisions: 11 });
  });

  it('long texts are cut before they are logged', async () => {
    const long = 'x'.repeat(5_000_000);
    const { post, logs } = await testApp({
      admit: () => outcome({}, { decisions: [{ ...denial, message: long }] }),
    });
    await post(VALIDATE, review({ uid: long, name: long, namespace: long }));
    expect(JSON.stringify(logs.at(-1)).length).toBeLessThan(10_000);
  });

  it('a decision is one log record without the object', async () => {
    const { post, logs } = await testApp({
      admit: () => outcome({ warnings: ['w'] }, { patch: [{ op: 'remove', path: '/spec' }] }),
    });
    await post(MUTATE, review());
    expect(logs.at(-1)).toEqual({
      event: 'review',
      cluster: 'prod',
      phase: 'mutate',
      result: 'allowed',
      uid: '705ab4f5-6393-11e8-b7cc-42010a800002',
      operation: 'CREATE',
      resource: 'pods',
      namespace: 'default',
      name: 'web',
      revision: 1,
      digest: (await bundleOf('one')).digest,
      allowed: true,
      operations: 1,
      warnings: 1,
      rounds: 0,
      seconds: 0,
    });
  });
});

describe('violations', () => {
  const decisions = [{ policy: 'tags', binding: 'all', action: 'Warn' as const, message: 'no version' }];
  const records = [
    { policy: 'tags', kind: 'expression' as const, field: 'spec.matchConditions[0].expression' },
    { policy: 'tags', kind: 'expression' as const, field: 'spec.validations[0].expression' },
    { policy: 'probes', kind: 'expression' as const, field: 'spec.matchConditions[0].expression' },
  ];
  const warning: Parameters<typeof testApp>[0] = { admit: () => outcome({}, { decisions, records }) };
  const keptIn = async (store: Awaited<ReturnType<typeof storeWithCluster>>) =>
    Promise.all(
      (await store.list('violations/')).map(async (key) => {
        const got = await store.get(key);
        return decodeViolations(got.kind === 'object' ? got.bytes : new Uint8Array());
      }),
    );

  it('are written to the store after the response, without objects', async () => {
    const store = await storeWithCluster();
    const { post, settle } = await testApp({ store, keepsViolations: true, ...warning });
    expect((await post(VALIDATE, review())).status).toBe(200);
    await settle();
    const [batch, ...more] = await keptIn(store);
    expect(more).toEqual([]);
    expect(batch).toEqual({
      reviews: 1,
      dropped: 0,
      // its match conditions kept the other policy out
      matched: new Map([['tags', 1]]),
      violations: [
        {
          time: '2026-01-01T00:00:00.000Z',
          count: 1,
          revision: 1,
          operation: 'CREATE',
          resource: 'pods',
          namespace: 'default',
          name: 'web',
          policy: 'tags',
          binding: 'all',
          action: 'Warn',
          message: 'no version',
        },
      ],
    });
  });

  it('are written before the response where nothing runs after it', async () => {
    const store = await storeWithCluster();
    const { post } = await testApp({ store, keepsViolations: true, ...warning, runsAfter: false });
    await post(VALIDATE, review());
    expect(await keptIn(store)).toHaveLength(1);
  });

  it('that wait in a frozen instance are written by any later call', async () => {
    const store = await storeWithCluster();
    let time = 0;
    const { post, app } = await testApp({
      store,
      keepsViolations: true,
      ...warning,
      runsAfter: false,
      now: () => time,
    });
    for (const _ of ['new', 'repeated']) await post(VALIDATE, review());
    expect(await keptIn(store)).toHaveLength(1);

    time += 20_000;
    await app.fetch(new Request('https://postern.test/healthz'));
    expect(await keptIn(store)).toHaveLength(2);
  });

  it('a store that hangs does not hold the response', async () => {
    const hanging = { ...(await storeWithCluster()), putIfAbsent: () => new Promise<never>(() => undefined) };
    const { post } = await testApp({ store: hanging, keepsViolations: true, ...warning, runsAfter: false });
    expect((await post(VALIDATE, review())).status).toBe(200);
  });

  it('a request that cannot be decided is one, with its reason', async () => {
    const store = await storeWithCluster();
    const { post, settle } = await testApp({ store, keepsViolations: true, admit: () => namespaceNeeded });
    expect((await post(VALIDATE, review())).status).toBe(500);
    await settle();
    expect(await keptIn(store)).toMatchObject([
      { violations: [{ action: 'Undecided', message: expect.stringContaining('still need namespace') }] },
    ]);
  });

  it('are not kept by default, nor for unknown clusters and wrong tokens', async () => {
    const store = await storeWithCluster();
    const byDefault = await testApp({ store, ...warning });
    await byDefault.post(VALIDATE, review());
    await byDefault.app.flush();
    const { post, app } = await testApp({ store, keepsViolations: true, ...warning });
    await post('/v1/clusters/prod/wrong/validate', review());
    await post(`/v1/clusters/made-up/${TOKEN}/validate`, review());
    await app.flush();
    expect(await keptIn(store)).toEqual([]);
  });

  it('a store that cannot be written changes no response', async () => {
    const store = await storeWithCluster();
    const readOnly = {
      ...store,
      putIfAbsent: () => Promise.reject(new StoreError('denied', 'put: the credentials do not allow it')),
    };
    const { post, settle, logs } = await testApp({ store: readOnly, keepsViolations: true, ...warning });
    expect((await post(VALIDATE, review())).status).toBe(200);
    await settle();
    expect(logs.at(-1)).toMatchObject({ event: 'lost-violations', cluster: 'prod', count: 1 });
  });
});
