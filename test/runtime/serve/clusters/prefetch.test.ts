/** One review refreshes the snapshots of all active clusters, and no verdict comes from an overdue snapshot for it. */
import { expect, it } from 'vitest';
import { channelKey, encodeChannel, factsKey, HEAD_KEY, StoreError, storeBundle, withHead } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { namespace } from '../../../support/fixtures/manifests.ts';
import { bundleOf, outcome, putCluster, putFacts, review, TOKEN, testApp } from '../../../support/fixtures/served.ts';

const refuse = () => Promise.reject(new StoreError('denied', 'no'));
const hang = () => new Promise(() => undefined);

/** Clusters that admit until `lock` labels their namespace. A function in `faults` replaces the next call for its key. */
async function quietFleet(size, padding = '') {
  const store = withHead(memoryStore(), () => 0);
  const bundle = await bundleOf('one');
  await storeBundle(store, bundle);
  await store.putIfAbsent(
    channelKey('stable'),
    encodeChannel({ revision: 1, digest: bundle.digest, createdAt: '', pins: [] }),
  );
  const send = (name, labels) => putFacts(store, name, { namespaces: [namespace('default', { padding, ...labels })] });
  const names = Array.from({ length: size }, (_, index) => `c${index}`);
  for (const name of names) {
    await putCluster(store, name, [TOKEN], { cluster: 2, routings: [], facts: { source: 'snapshot' } });
    await send(name);
  }
  const [calls, faults] = [[], new Map()];
  const watched = (call) => (key, options) => {
    const fault = faults.get(key);
    faults.delete(key);
    calls.push(key);
    return fault ? fault(() => call(key, options)) : call(key, options);
  };
  const { post, tick, logs } = await testApp({
    store: { ...store, get: watched(store.get), listEtags: watched(store.listEtags) },
    runsAfter: false,
    admit: (_phase, _request, { namespaces }) =>
      outcome({ allowed: !namespaces.get('default').value.metadata.labels.locked }),
  });
  const round = async (seconds = 15.001, callers = names, timeout = 30) => {
    tick(seconds);
    calls.length = 0;
    const [waited, denied] = [[], []];
    for (const name of callers) {
      const before = calls.length;
      const answer = await post(`/v1/clusters/${name}/${TOKEN}/validate?timeout=${timeout}s`, review());
      if (!(await answer.json()).response.allowed) denied.push(name);
      if (calls.length > before) waited.push(name);
    }
    return { waited, denied };
  };
  for (let count = 0; count < 8; count++) await round();
  return { store, names, calls, faults, logs, tick, round, lock: (name) => send(name, { locked: 'yes' }) };
}

it.each([14, 60])('%i unchanged snapshots cost one listing', async (size) => {
  const { round, calls } = await quietFleet(size);
  expect(await round()).toEqual({ waited: ['c0'], denied: [] });
  expect(calls.sort()).toEqual(['facts/', factsKey('c0'), HEAD_KEY]);
});

it.each([3, 14])('with %i clusters, a change counts within one period, and one review waits', async (size) => {
  const { round, lock, calls } = await quietFleet(size);
  await lock('c2');
  expect(await round()).toEqual({ waited: ['c0'], denied: ['c2'] });
  expect(calls.includes('facts/')).toBe(size === 14);
});

it.each([
  ['listing', 'facts/', 14],
  ['read', factsKey('c2'), 3],
])('a slow %s counts from its start', async (_, key, size) => {
  const { round, lock, faults, tick } = await quietFleet(size);
  faults.set(key, (call) => call().finally(() => lock('c2').then(() => tick(5))));
  await round();
  faults.set('facts/', refuse).set(factsKey('c2'), refuse);
  expect((await round(10.001)).denied).toEqual(['c2']);
});

it('a listing that fails is logged, and replaced by reads', async () => {
  const { round, lock, faults, logs } = await quietFleet(14);
  await lock('c2');
  faults.set('facts/', refuse);
  expect(await round()).toEqual({ waited: ['c0'], denied: ['c2'] });
  expect(logs).toContainEqual({ event: 'store-failure', count: 1, message: 'no' });
});

it.each([
  ['facts/', hang],
  [factsKey('c2'), hang],
  [factsKey('c2'), refuse],
])('a fault of %s costs no verdict', async (key, fault) => {
  const { round, lock, faults, names } = await quietFleet(14);
  await lock('c2');
  faults.set(key, fault);
  expect((await round(16, names, 3)).denied).toEqual(['c2']);
});

it('a late read does not replace a newer snapshot', async () => {
  const { round, lock, faults } = await quietFleet(3);
  faults.set(factsKey('c2'), (call) => call().finally(() => lock('c2').then(() => round(0, ['c2']))));
  expect((await round()).denied).toEqual(['c2']);
});

it.each([
  ['many', 35, '', ['c0', 'c33', 'c34']],
  ['large', 3, 'x'.repeat(1_100_000), ['c0', 'c2']],
])('when snapshots are too %s, the rest is read on demand', async (_, size, padding, waited) => {
  const { round, lock, names } = await quietFleet(size, padding);
  await Promise.all(names.map(lock));
  expect(await round()).toEqual({ waited, denied: names });
});

it('skips failing snapshots and idle clusters until they call', async () => {
  const { round, lock, calls, faults } = await quietFleet(3);
  faults.set(factsKey('c1'), refuse);
  await round(16, ['c0']);
  await round(16, ['c0']);
  expect(calls.sort()).toEqual([factsKey('c0'), factsKey('c2'), HEAD_KEY]);
  await Promise.all(['c1', 'c2'].map(lock));
  expect(await round(300)).toEqual({ waited: ['c0', 'c1', 'c2'], denied: ['c1', 'c2'] });
});

it('skips a cluster whose documents are read in each period anyway', async () => {
  const { store, round, calls } = await quietFleet(2);
  await putCluster(store, 'c1', [TOKEN], { facts: { source: 'snapshot' } });
  await round(3_601);
  await round(16, ['c0']);
  expect(calls.sort()).toEqual([factsKey('c0'), HEAD_KEY]);
});

it('a snapshot that was read in the middle of a period joins the others', async () => {
  const { round } = await quietFleet(2);
  // The instance stays busy, while c1 ceases to be active.
  for (let count = 0; count < 20; count++) await round(16, ['c0']);
  for (const seconds of [10, 6]) expect((await round(seconds, ['c1'])).waited).toEqual(['c1']);
  expect((await round(14)).waited).toEqual([]);
});
