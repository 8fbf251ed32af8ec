/** What keeps a review cheap in a large fleet, by counts. `npm run bench -- runtime fleet` has the times. */
import { expect, it, vi } from 'vitest';
import { loadEngine } from '#runtime/admission';
import { publish } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { memoryStore } from '#runtime/store/memory.ts';
import { build, exception, namespace, object, policy, requestOf, withParam } from '../../support/fixtures/manifests.ts';
import { putCluster, putFacts, review, STATUS_TOKEN, TOKEN, testApp } from '../../support/fixtures/served.ts';

const NAMES = [...'abcde'];

/** Each snapshot has about 130 kB. */
async function start(options) {
  const store = memoryStore();
  const { bundle } = await build([policy('own', 'object.metadata.name == namespaceObject.metadata.labels.owner')]);
  await publish(store, 'stable', bundle, '2026-01-01T00:00:00Z');
  for (const owner of NAMES) {
    await putCluster(store, owner, [TOKEN], { facts: { source: 'snapshot' } });
    await putFacts(store, owner, {
      namespaces: Array.from({ length: 1_000 }, (_, index) => namespace(`n${index}`, { owner })),
    });
  }

  const [downloads, events] = [[], []];
  const get = async (key, options) => {
    const got = await store.get(key, options);
    if (got.kind === 'object' && key.startsWith('facts/')) downloads.push(key);
    return got;
  };
  const { app, post } = await testApp({ store: { ...store, get }, log: ({ event }) => events.push(event), ...options });

  const passes = async (cluster, name) => {
    const answer = await post(
      `/v1/clusters/${cluster}/${TOKEN}/validate?timeout=30s`,
      review(requestOf(object('ConfigMap', name, 'n7'))),
    );
    return (await answer.json()).response.allowed;
  };
  return { app, passes, downloads, events };
}

it.each([
  ['fit only in their compact form stay in memory', 1_000_000, false],
  ['do not fit at all are named by a metric and the log', 1_000, true],
])('snapshots that %s', async (_, memoryBytes, thrashes) => {
  const { app, passes, events } = await start({ decider: createDecider({ memoryBytes }) });

  for (let round = 0; round < 4; round++) for (const name of NAMES) expect(await passes(name, 'b')).toBe(name === 'b');

  const headers = { authorization: `Bearer ${STATUS_TOKEN}` };
  const metrics = await (await app.fetch(new Request('https://postern.test/metrics', { headers }))).text();
  expect(metrics).toMatch(thrashes ? /^postern_cache_misses_total [1-9]/m : /^postern_cache_misses_total 0/m);
  expect(events.includes('cache-misses')).toBe(thrashes);
});

it('a burst on a new isolate downloads the snapshot once', async () => {
  const sleep = () => new Promise((resolve) => setTimeout(resolve, 100));
  const { passes, downloads } = await start({ decider: createDecider(), platform: {}, sleep });

  expect(await Promise.all(Array.from({ length: 20 }, () => passes('a', 'a')))).not.toContain(false);
  expect(downloads).toHaveLength(1);
});

it('clusters share their loaded policies, and keep their own params and exceptions', async () => {
  const own = (name) => [
    object('ConfigMap', 'site', 'postern', { data: { name }, annotations: { 'postern/clusters': `site=${name}` } }),
    exception(name, { policies: ['own'], clusters: [name], namespaces: [`old-${name}`], expires: '2099-01-01' }),
  ];
  const byParam = policy(
    'own',
    'object.metadata.name == params.data.name',
    withParam({ name: 'site', namespace: 'postern' }),
  );
  const {
    bundle: { digest, bytes },
  } = await build([byParam, ...NAMES.map(own)]);
  const load = vi.fn(loadEngine);
  const decider = createDecider({ load });
  await decider.loadBundle(digest, bytes);
  load.mockClear();

  const text = review(requestOf(object('ConfigMap', 'b', 'old-d')));
  const decided = NAMES.map((cluster) =>
    decider.decide({ cluster, labels: { site: cluster }, phase: 'validate', text, digest, budgetMs: 30_000 }),
  );

  expect((await Promise.all(decided)).map(({ subject }) => subject.allowed)).toEqual([false, true, false, true, false]);
  expect(load).toHaveBeenCalledTimes(1);
});
