import { expect, it } from 'vitest';
import { storeBundle } from '#runtime/bundle';
import { createCache } from '#runtime/serve/clusters/cache.ts';
import { createSharedLoads } from '#runtime/serve/clusters/shared-load.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { bundleOf } from '../../../support/fixtures/served.ts';

const { signal } = new AbortController();
const BUNDLE = await bundleOf('one');

/** A cache over a decider that has `inMemory`, and whose full check of a bundle fails. */
async function startCache() {
  const bucket = memoryStore();
  await storeBundle(bucket, BUNDLE);

  const world = { time: 100_000, downloads: 0, inMemory: new Set(), before: () => undefined };
  const get = async (key) => {
    await world.before(++world.downloads);
    return bucket.get(key);
  };
  const decider = {
    loadBundle: async (id) => world.inMemory.add(id),
    loadFacts: async (id) => world.inMemory.add(id),
    checkBundle: () => Promise.reject(new Error('a part cannot run')),
    retain(ids) {
      world.inMemory = new Set([...world.inMemory].filter((id) => ids.has(id)));
    },
  };

  const now = () => world.time;
  const cache = createCache({ get }, decider, now, createSharedLoads({ now, shareReads: true }));
  return Object.assign(world, cache, {
    load: (mustCheck = false) => cache.loadBundle(BUNDLE.digest, mustCheck, signal),
  });
}

it('a bundle is downloaded once, for concurrent checks and for later ones', async () => {
  const cache = await startCache();
  await Promise.all([cache.load(), cache.load()]);
  await cache.load();

  expect([cache.downloads, [...cache.inMemory]]).toEqual([1, [BUNDLE.digest]]);
});

it('a bundle that is missing, or fails its full check, is refused', async () => {
  const cache = await startCache();
  await expect(cache.loadBundle(`sha256-${'0'.repeat(64)}`, false, signal)).rejects.toThrow('the store has no bundle');
  await expect(cache.load(true)).rejects.toThrow('a part cannot run');
});

it('a download that fails does no harm if another one has brought the bundle meanwhile', async () => {
  const cache = await startCache();
  cache.before = async (download) => {
    if (download > 1) return;
    await Promise.resolve();
    cache.time += 200;
    await cache.load();
    throw new Error('down');
  };

  await expect(cache.load()).resolves.toBeUndefined();
});

it.each([
  { object: 'that a running review may need', laterMs: 30_000, stays: true },
  { object: 'that nobody needs', laterMs: 30_001, stays: false },
  { object: 'that a cluster uses', laterMs: 30_001, inUse: [BUNDLE.digest], stays: true },
  { object: 'that another check has just asked for', laterMs: 30_001, isAskedFor: true, stays: true },
])('a bundle $object stays in memory: $stays', async ({ laterMs, inUse = [], isAskedFor, stays }) => {
  const cache = await startCache();
  await cache.loadFacts('older snapshot');
  await cache.load();

  cache.time += laterMs;
  if (isAskedFor) await cache.load();
  cache.evict(() => inUse);
  expect([cache.inMemory.has(BUNDLE.digest), cache.inMemory.has('older snapshot')]).toEqual([stays, laterMs <= 30_000]);

  await cache.load();
  expect(cache.downloads).toBe(stays ? 1 : 2);
});

it('does not go through the states of all clusters while nothing can have expired', async () => {
  const cache = await startCache();
  const inUse = () => expect.unreachable();
  cache.evict(inUse);

  await cache.load();
  cache.evict(inUse);
});
