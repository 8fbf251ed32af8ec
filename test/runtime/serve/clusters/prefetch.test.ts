/** One review refreshes the snapshots of all active clusters, and no verdict comes from an overdue snapshot for it. */
import { beforeAll, expect, it } from 'vitest';
import { factsKey, HEAD_KEY } from '#runtime/bundle';
import { controlThreads } from '../../../scenarios/fleet-simulation/scheduler.ts';
import { BUDGET_MS, FAILS, HANGS, startInstance } from './instance.ts';

beforeAll(controlThreads);

const LISTING = 'facts/';

/** An instance with `size` clusters, which relies on the head. */
async function startFleet(size, options = {}) {
  const names = Array.from({ length: size }, (_, index) => `c${index}`);
  const world = await startInstance({ names, ...options });
  await world.settle();

  /** After a review and a pause, each caller has a review. Says who has waited for the store, and all that was read. */
  async function round(pauseMs = 10_001, callers = names) {
    world.clusters.noteReview();
    world.skip(pauseMs);

    const [waited, keys] = [[], []];
    for (const name of callers) {
      const measured = await world.current(name);
      if (measured.keys.length > 0) waited.push(name);
      keys.push(...measured.keys);
    }
    return { waited, keys };
  }

  const timeOf = (name) => world.clusters.peek(name).facts.time;
  return Object.assign(world, { names, round, timeOf });
}

it('with 14 clusters, unchanged snapshots cost one listing, which counts as seeing them', async () => {
  const { round, clusters, now } = await startFleet(14);

  expect(await round()).toEqual({ waited: ['c0'], keys: [LISTING, factsKey('c0'), HEAD_KEY] });
  expect(clusters.peek('c9').facts.seenInStoreAt).toBe(now());
});

it.each([13, 14])('with %i clusters, a change counts within one period, and one review waits', async (size) => {
  const { round, send, timeOf } = await startFleet(size);
  const sentAt = await send('c2');

  const { waited, keys } = await round();
  expect([waited, timeOf('c2'), keys.includes(LISTING)]).toEqual([['c0'], sentAt, size === 14]);
});

it.each([
  { idleMs: 30_000, waited: ['c0'] },
  { idleMs: 30_001, waited: ['c0', 'c1'] },
])(
  '$idleMs ms after the last review, $waited wait: an idle instance reads only its own',
  async ({ idleMs, waited }) => {
    expect((await (await startFleet(2)).round(idleMs)).waited).toEqual(waited);
  },
);

it('concurrent reviews make one prefetch', async () => {
  const { clusters, skip, measure } = await startFleet(3);
  clusters.noteReview();
  skip(10_001);

  const { keys } = await measure(() => Promise.all(['c0', 'c1'].map((name) => clusters.current(name, BUDGET_MS))));
  expect(keys.filter((key) => key === factsKey('c2'))).toHaveLength(1);
});

it.each([
  { slow: 'listing', key: LISTING, size: 14 },
  { slow: 'read', key: factsKey('c2'), size: 3 },
])('a slow $slow counts from its start', async ({ key, size }) => {
  const world = Object.assign(await startFleet(size), { faults: { [factsKey('c0')]: {}, [key]: { delayMs: 90 } } });
  await world.round(10_001, ['c0']);

  world.faults = {};
  expect((await world.round(9_911, ['c2'])).keys).toContain(factsKey('c2'));
});

it.each([
  { fault: 'a listing that fails', faults: { [LISTING]: { ...FAILS, times: 1 } }, tookMs: 0, waits: false },
  { fault: 'a listing that hangs', faults: { [LISTING]: { ...HANGS, times: 1 } }, tookMs: 562, waits: false },
  { fault: 'a read that fails', faults: { [factsKey('c2')]: { ...FAILS, times: 1 } }, tookMs: 0, waits: true },
  { fault: 'a read that hangs', faults: { [factsKey('c2')]: { ...HANGS, times: 1 } }, tookMs: 1_125, waits: true },
])('$fault costs a review $tookMs ms, and no cluster its snapshot', async ({ faults, tookMs, waits }) => {
  const world = Object.assign(await startFleet(14), { faults });
  const sentAt = await world.send('c2');
  await world.round(10_001, []);

  expect((await world.current('c0')).tookMs).toBe(tookMs);
  expect([(await world.current('c2')).keys.length > 0, world.timeOf('c2')]).toEqual([waits, sentAt]);
});

it('a late read does not mark a snapshot as older than a later read has', async () => {
  const world = Object.assign(await startFleet(3), { faults: { [factsKey('c2')]: { delayMs: 90, times: 1 } } });
  await world.round(10_001, []);
  const prefetching = world.clusters.current('c0', BUDGET_MS);

  await world.pass(50);
  const sentAt = await world.send('c2');
  await world.current('c2');
  await world.run(prefetching);
  expect([world.timeOf('c2'), world.clusters.peek('c2').factsReadAt]).toEqual([sentAt, sentAt]);
});

it.each([
  { limit: '32 reads', size: 35, waited: ['c0', 'c33', 'c34'] },
  { limit: "the platform's reads", size: 4, options: { maxSnapshotReads: 2 }, waited: ['c0', 'c3'] },
  { limit: '2 MB', size: 4, padding: 'x'.repeat(700_000), waited: ['c0', 'c3'] },
])('beyond $limit, snapshots are read on demand', async ({ size, options, padding, waited }) => {
  const { round, send, names } = await startFleet(size, options);
  const sendAll = () =>
    Promise.all(names.map((name) => send(name, { namespaces: [{ metadata: { name: 'a' }, padding }] })));
  await sendAll();
  await round();

  await sendAll();
  expect((await round()).waited).toEqual(waited);
});

it('a snapshot that needs a new base is left to the review of its own cluster', async () => {
  const { round, send, clusters } = await startFleet(2);
  await send('c1', {
    facts: 8,
    base: { slot: 0, digest: `sha256-${'0'.repeat(64)}` },
    sender: { metadata: {}, delayMs: 1 },
    changes: {},
  });

  expect((await round(10_001, ['c0'])).keys).toEqual([factsKey('c0'), factsKey('c1'), HEAD_KEY]);
  expect(clusters.peek('c1').facts.failure).toBeUndefined();
});

it('a snapshot that was refused for its date does not count as seen', async () => {
  const { round, send, clusters } = await startFleet(14);
  const { seenInStoreAt } = clusters.peek('c2').facts;
  await send('c2', { time: '2020-01-01T00:00:00Z' });
  await round();

  expect((await round()).keys).toContain(factsKey('c2'));
  expect(clusters.peek('c2').facts.seenInStoreAt).toBe(seenInStoreAt);
});

it.each([
  { cluster: 'whose snapshot has failed', document: {}, faults: { [factsKey('c1')]: FAILS } },
  { cluster: 'without a snapshot', document: { facts: undefined } },
  { cluster: 'with live facts', document: { facts: { source: 'live', server: 'https://prod.test', token: 'sealed' } } },
  { cluster: 'whose documents are read in each period anyway', document: { cluster: 1, routings: undefined } },
])('a cluster $cluster is skipped, and causes no early read of the head', async ({ document, faults = {} }) => {
  const world = await startFleet(2);
  await world.connect(document, 'c1');
  await Object.assign(world, { faults }).settle();

  // The snapshot of c0 is recent, so only a prefetch would read it again.
  world.skip(9_000);
  await world.run(world.clusters.recentFacts('c0', { maxAgeMs: 0, arrivedAt: 0, budgetMs: 1, isEvicted: false }));
  expect((await world.round(1_001, ['c0'])).keys).toEqual([HEAD_KEY]);
});

it.each([
  { quietMs: 199_000, isRead: true },
  { quietMs: 200_000, isRead: false },
])('a cluster that has been quiet for $quietMs ms is still active: $isRead', async ({ quietMs, isRead }) => {
  const { round, skip } = await startFleet(2);
  skip(quietMs - 10_001);

  expect((await round(10_001, ['c0'])).keys.includes(factsKey('c1'))).toBe(isRead);
});

it('a snapshot that was read in the middle of a period joins the others', async () => {
  const { round, clusters, run, skip } = await startFleet(2);
  skip(9_000);
  await run(clusters.recentFacts('c0', { maxAgeMs: 0, arrivedAt: 0, budgetMs: 1, isEvicted: false }));

  expect((await round(1_001)).keys).toEqual([factsKey('c0'), factsKey('c1'), HEAD_KEY]);
  expect((await round(10_000)).waited).toEqual([]);
});
