import { afterEach, expect, it, vi } from 'vitest';
import { toBytes } from '#runtime/bundle/document.ts';
import { StoreError } from '#runtime/bundle/errors.ts';
import { readHeadId, withHead } from '#runtime/bundle/head.ts';
import { memoryStore } from '#runtime/store/memory.ts';

afterEach(() => void vi.useRealTimers());

/** A store that lists its writes. `before` runs before each, and can fail it or replace its result. */
function watchedStore(before = () => undefined) {
  const inner = memoryStore();
  const world = { time: 0, written: [], inner };
  const watched = (put) => async (key, bytes, etag) => {
    const result = (await before(key, world)) ?? (await put(key, bytes, etag));
    if (result.kind === 'stored') world.written.push(key);
    return result;
  };

  const store = { ...inner, putIfAbsent: watched(inner.putIfAbsent), putIfMatch: watched(inner.putIfMatch) };
  world.store = withHead(store, () => world.time);
  world.put = (key) => world.store.putIfAbsent(key, toBytes('{}'));
  return world;
}

it.each([
  { key: 'channels/a.json', written: ['head.json', 'channels/a.json'] },
  { key: 'clusters/a.json', written: ['head.json', 'clusters/a.json'] },
  { key: 'facts/a.json.gz', written: ['facts/a.json.gz'] },
])('a write of $key stores $written', async ({ key, written }) => {
  const world = watchedStore();
  await world.put(key);
  expect(world.written).toEqual(written);
});

it.each([
  { afterMs: 10_000, between: [] },
  { afterMs: 10_001, between: ['head.json'] },
])('a replacement $afterMs ms after a write is announced by $between', async ({ afterMs, between }) => {
  const world = watchedStore();
  const { etag } = await world.put('channels/a');
  world.time += afterMs;
  await world.store.putIfMatch('channels/a', toBytes('[]'), etag);
  expect(world.written).toEqual(['head.json', 'channels/a', ...between, 'channels/a']);
});

it.each([
  { takesMs: 30_000, after: [] },
  { takesMs: 30_001, after: ['head.json'] },
])('a write that takes $takesMs ms is followed by $after', async ({ takesMs, after }) => {
  const world = watchedStore((key, world) => {
    if (key !== 'head.json') world.time += takesMs;
  });
  await world.put('channels/a');
  expect(world.written).toEqual(['head.json', 'channels/a', ...after]);
});

/** Makes the first writes of the head end like this: an error is thrown, and anything else is the result. */
const headEnds = (...endings) =>
  watchedStore((key) => {
    const ending = key === 'head.json' ? endings.shift() : undefined;
    if (ending instanceof Error) throw ending;
    return ending;
  });

async function outcomeOf(writing) {
  const settled = writing.then(
    ({ kind }) => kind,
    ({ message }) => message,
  );
  await vi.advanceTimersByTimeAsync(60_000);
  return settled;
}

const BUSY = { kind: 'conflict' };

it.each([
  { name: 'the store is down once', endings: [new StoreError('unavailable', 'down')], outcome: 'stored' },
  { name: 'another write is under way twice', endings: [BUSY, BUSY], outcome: 'stored' },
  {
    name: 'another write never ends',
    endings: [BUSY, BUSY, BUSY],
    outcome: 'put `head.json`: another write is under way',
  },
  { name: 'the store refuses it', endings: [new StoreError('denied', 'no permission')], outcome: 'no permission' },
  { name: 'the code fails', endings: [Object.assign(new Error('a bug'), { code: 'unavailable' })], outcome: 'a bug' },
])('no document is written before the head has changed: $name', async ({ endings, outcome }) => {
  vi.useFakeTimers();
  const world = headEnds(...endings);

  expect(await outcomeOf(world.put('channels/a'))).toBe(outcome);
  expect(world.written).toEqual(outcome === 'stored' ? ['head.json', 'channels/a'] : []);
});

it('a failed change of the head does not fail the next write', async () => {
  const world = headEnds(new StoreError('denied', 'no permission'));
  await expect(world.put('channels/a')).rejects.toThrow('no permission');
  await world.put('channels/a');
  expect(world.written).toEqual(['head.json', 'channels/a']);
});

it("another writer's change of the head is enough", async () => {
  const world = watchedStore(async (key, { inner }) => {
    if (key === 'head.json') await inner.putIfAbsent(key, toBytes('theirs'));
  });
  await world.put('channels/a');
  expect(world.written).toEqual(['channels/a']);
});

it('each change gives the head a new id, and a missing or damaged head has none', async () => {
  const [world, damaged] = [watchedStore(), memoryStore()];
  await damaged.putIfAbsent('head.json', toBytes('{"id":7}'));
  expect([await readHeadId(world.inner), await readHeadId(damaged)]).toEqual(['', '']);

  await world.put('channels/a');
  const first = await readHeadId(world.inner);
  world.time += 10_001;
  await world.put('channels/b');

  expect(first).toHaveLength(36);
  expect(await readHeadId(world.inner)).not.toBe(first);
});
