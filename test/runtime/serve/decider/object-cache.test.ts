import { expect, it } from 'vitest';
import { gzip } from '#runtime/bundle';
import { createObjectCache } from '#runtime/serve/decider/object-cache.ts';

const BYTES = gzip(new Uint8Array(100));

/** A cache with room for two decoded objects. An object's value says what its kind was told when it was decoded. */
function smallCache(formOf = () => ({})) {
  const world = { time: 0, misses: 0 };
  const cache = createObjectCache({ decoding: 100, decoded: 100, compressed: 10_000 }, () => world.time);
  cache.onMiss(() => world.misses++);

  const decode = async (_bytes, context) => ({ value: context, heapBytes: () => 50, ...(await formOf(context)) });
  const section = cache.section({ decode, isEvictable: true });
  const add = async (...ids) => {
    for (const id of ids) await section.add(id, BYTES);
  };
  const decodedAmong = (...ids) => ids.filter((id) => section.peek(id));
  return { world, cache, section, add, decodedAmong };
}

it('the object that was used longest ago is evicted, and can be decoded again', async () => {
  const { section, add, decodedAmong } = smallCache();
  await add('a', 'b');
  section.peek('a');
  await add('c');

  expect(decodedAmong('a', 'b', 'c', 'unknown')).toEqual(['a', 'c']);
  expect(await section.restore('b')).toMatchObject({ id: 'b', evictions: 1 });
  expect(await section.restore('unknown')).toBeUndefined();
});

it('an object that is decoded already is not decoded again', async () => {
  const { section, add } = smallCache();
  const first = await section.add('a', BYTES);
  expect(await section.add('a', BYTES)).toBe(first);

  await add('b', 'c');
  expect(await section.restore('a')).toMatchObject({ evictions: 1 });
});

it('requests that bring the same object at once get one decoding', async () => {
  const cache = createObjectCache({ decoding: 10_000, decoded: 100, compressed: 10_000 }, () => 0);
  let decodings = 0;
  const decode = async () => ({ value: await ++decodings, heapBytes: () => 50 });
  const section = cache.section({ decode, isEvictable: true });

  expect(await Promise.all([1, 2, 3].map(() => section.add('a', BYTES)))).toEqual([1, 1, 1]);
});

it.each([
  { ids: 'a b c a b c', misses: 0 },
  { ids: 'a b c a b c c', misses: 0 },
  { ids: 'a b c a b c a', misses: 1 },
])('the uses $ids count as thrashing $misses times', async ({ ids, misses }) => {
  const { world, add } = smallCache();
  await add(...ids.split(' '));
  expect(world.misses).toBe(misses);
});

it('only what is retained stays', async () => {
  const { cache, section, add } = smallCache();
  await add('a', 'b');
  section.peek('unknown');
  cache.retain(new Set(['b', 'unknown']));
  await add('c');

  expect(['a', 'b', 'unknown'].filter(cache.bytesOf)).toEqual(['b']);
});

it.each([
  { asks: 'makeRoom', stays: ['c'] },
  { asks: 'onGrowth', stays: ['b', 'c'] },
])('after $asks, $stays stay decoded', async ({ asks, stays }) => {
  const { section, add, decodedAmong } = smallCache(() => ({ heapBytes: () => 30 }));
  await add('a', 'b', 'c');
  section.peek('c')[asks](50);
  expect(decodedAmong('a', 'b', 'c')).toEqual(stays);
});

it("a snapshot can share only the memory of its own cluster's last compact one", async () => {
  const formOf = ({ id }) => ({ heapBytes: () => 0, renew: id, packedBytes: id.endsWith('compact') ? 0 : undefined });
  const { section, add } = smallCache(formOf);
  await add('prod first compact', 'prod last compact', 'prod whole', 'prod-2 compact');

  expect((await section.add('prod new', BYTES)).renew).toBe('prod last compact');
  expect((await section.add('dev new', BYTES)).renew).toBeUndefined();
});

it.each([
  { waitedMs: 29_999, result: 'c' },
  { waitedMs: 30_000, result: 'too much is being decoded at the same time' },
])('an object waits 30 seconds at most to be decoded: after $waitedMs ms', async ({ waitedMs, result }) => {
  let finish = null;
  const slow = new Promise((resolve) => {
    finish = resolve;
  });
  const { world, section } = smallCache(() => slow);

  void section.add('a', BYTES);
  const waiting = section.add('c', BYTES).then(
    ({ id }) => id,
    ({ message }) => message,
  );
  world.time = waitedMs;
  await new Promise((resolve) => setTimeout(resolve, 30));
  finish();

  expect(await waiting).toBe(result);
});
