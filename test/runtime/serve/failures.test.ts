/** What the function answers when one of its parts fails. */
import { describe, expect, it, vi } from 'vitest';
import { encodeBase64 } from '#engine/values';
import {
  channelKey,
  createSealingKey,
  encodeChannel,
  gzip,
  publish,
  readChannel,
  StoreError,
  seal,
  storeBundle,
  toBytes,
} from '#runtime/bundle';
import { createDecider, decodeSnapshot } from '#runtime/serve';
import { createClusters } from '#runtime/serve/clusters/clusters.ts';
import { answerProbe } from '#runtime/serve/decider/probe.ts';
import { withMetrics } from '#runtime/serve/telemetry/platform-metrics.ts';
import { withReserve } from '#runtime/store/reserve.ts';
import { build, policy } from '../../support/fixtures/manifests.ts';
import {
  bundleOf,
  outcome,
  putCluster,
  putDocument,
  review,
  storeWithCluster,
  testApp,
  VALIDATE,
} from '../../support/fixtures/served.ts';

const needsNamespace = () => ({ kind: 'needs', namespaces: ['default'], params: [], access: [] });
const bug = () => {
  throw new Error('a bug');
};
const outage = async () => {
  throw new StoreError('unavailable', 'an outage');
};

async function storeWithChannel(changes) {
  const store = await storeWithCluster();
  const { channel } = await readChannel(store, 'stable');
  await putDocument(store, channelKey('stable'), encodeChannel({ ...channel, ...changes }));
  return store;
}

it('a bug outside the engine is a 500 without details, and is counted', async () => {
  const [log, sink] = [vi.fn(), vi.fn()];
  const { post } = await testApp({ platform: { sourceAddress: bug }, log: withMetrics(log, sink) });
  expect(await (await post(VALIDATE, review())).json()).toMatchObject({
    code: 500,
    message: 'postern: internal error',
  });
  expect(log).toHaveBeenCalledWith({ event: 'error', message: expect.any(String) });
  expect(sink.mock.calls).toEqual([['', { Errors: 1 }]]);
});

it('a record is logged without a sink, and without a metric', () => {
  const [log, sink] = [vi.fn(), vi.fn()];
  for (const one of [sink, undefined]) withMetrics(log, one)({ event: 'shadow' });
  expect([log.mock.calls.length, sink.mock.calls.length]).toEqual([2, 0]);
});

it('a channel that has expired is no longer served', async () => {
  const { post, tick } = await testApp({ store: await storeWithChannel({ expires: '2026-01-01T00:00:01Z' }) });
  expect((await post(VALIDATE, review())).status).toBe(200);
  tick(2);
  expect(await (await post(VALIDATE, review())).json()).toMatchObject({
    code: 503,
    message: expect.stringContaining('expired'),
  });
});

it.each([
  ['throws', bug, { event: 'error' }],
  ['lacks a fact', needsNamespace, { event: 'shadow', active: 'allowed', shadow: 'undecided' }],
])('a shadow that %s is logged, and does not change the verdict', async (_, decide, record) => {
  const shadow = await bundleOf('shadow');
  const store = await storeWithChannel({ candidate: { digest: shadow.digest, shadow: true } });
  await storeBundle(store, shadow);
  const { post, logs } = await testApp({
    store,
    runsAfter: false,
    admit: (...args) => (args.at(-1) === 'shadow' ? decide() : outcome()),
  });
  expect(await (await post(VALIDATE, review())).json()).toMatchObject({ response: { allowed: true } });
  expect(logs).toContainEqual(expect.objectContaining(record));
});

it('unknown names stay limited when the store cannot list', async () => {
  const { post, logs } = await testApp({ store: { ...(await storeWithCluster()), list: outage } });
  const statuses = [];
  for (let index = 0; index <= 50; index++)
    statuses.push((await post(VALIDATE.replace('prod', `c${index}`), review())).status);
  expect(statuses.slice(-2)).toEqual([404, 429]);
  expect(logs).toMatchObject([{ event: 'store-failure', message: 'an outage' }]);
});

it.each([
  [61, 200],
  [59, 503],
])('a fallback of a minute ago, with %i seconds allowed: %i', async (maxStaleSeconds, status) => {
  const inner = await storeWithCluster();
  const objects = {};
  for (const key of await inner.list('')) objects[key] = encodeBase64((await inner.get(key)).bytes);
  const store = withReserve({ ...inner, get: outage }, { time: '2025-12-31T23:59:00Z', objects });
  const { post, logs } = await testApp({ store, maxStaleSeconds });
  expect((await post(VALIDATE, review())).status).toBe(status);
  expect(JSON.stringify(logs)).toContain('the reserve is in use');
});

it.each([
  ['succeed', { load: () => ({}) }],
  ['cannot load the bundle', {}],
])('a slow check does not bring back a token that a later check found revoked, when both %s', async (_, options) => {
  const store = await storeWithCluster();
  const get = vi.fn(store.get);
  let time = 0;
  const clusters = createClusters({
    sleep: vi.fn(),
    store: { ...store, get },
    decider: createDecider(options),
    now: () => time,
    refreshSeconds: 10,
    expected: [],
    onCheck: vi.fn(),
  });
  let later: unknown;
  get.mockImplementationOnce(async (key) => {
    const old = await store.get(key);
    await putCluster(store, 'prod', ['new']);
    time += 1_000;
    await clusters.check('prod');
    later = clusters.peek('prod');
    return old;
  });
  await clusters.check('prod');
  expect(clusters.peek('prod')).toBe(later);
});

it('a bundle that was not loaded decides nothing', async () => {
  await expect(createDecider().decide({ digest: 'x', text: review(), budgetMs: 1_000 })).rejects.toThrow('no bundle x');
});

describe('without the unsealing key', () => {
  it('a snapshot lacks only its Secrets', async () => {
    const secrets = await seal((await createSealingKey()).publicKey, '[]');
    const scope = { namespaces: false, access: false, params: [] };
    const document = { facts: 2, time: '2026-01-01T00:00:00Z', scope, params: { 'v1/ConfigMap': [] }, secrets };
    const { params } = await decodeSnapshot(gzip(toBytes(JSON.stringify(document))));
    expect([...params.keys()]).toEqual(['v1/ConfigMap']);
  });

  it('a review that needs live facts names the setting', async () => {
    const store = await storeWithCluster({ facts: { source: 'live', server: 'https://prod.test', token: 'sealed' } });
    await publish(
      store,
      'stable',
      (await build([policy('a', 'namespaceObject != null', { resources: ['pods'] })])).bundle,
      '2026-01-01T00:00:01Z',
    );
    const { post } = await testApp({ store, decider: createDecider() });
    expect(await (await post(VALIDATE, review())).text()).toContain('it has no POSTERN_UNSEALING_KEY');
  });
});

it('a probe reports missing facts, and passes neither a bad review nor a bug', async () => {
  const task = {
    report: { cluster: 'prod', routing: 'r', revision: 1, digest: 'd' },
    scope: { namespaces: true, params: [] },
  };
  expect((await answerProbe(task, review(), undefined)).body).toContain('the cluster has no facts');
  expect(await answerProbe(task, '{}', undefined)).toMatchObject({ rejection: { code: 400 } });
  await expect(answerProbe(task, review(), { answer: bug })).rejects.toThrow('a bug');
});
