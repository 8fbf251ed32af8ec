import { expect, it } from 'vitest';
import { createHeadWatch } from '#runtime/serve/clusters/head-watch.ts';
import { createSharedLoads } from '#runtime/serve/clusters/shared-load.ts';

const { signal } = new AbortController();
const STATE = {
  document: { value: { channel: 'stable', routings: [] } },
  channel: { value: { pins: [] } },
  checkedAt: 61_000,
};

/** A watch that has first seen the head at 1 second, and last at 70. */
async function startWatch() {
  const world = { time: 1_000, reads: 0, answer: async () => ({ kind: 'object', etag: 'first' }) };
  const now = () => world.time;
  const get = () => {
    world.reads++;
    return world.answer();
  };
  const head = createHeadWatch({ get }, now, createSharedLoads({ now, shareReads: true }));

  await head.refresh(0, signal);
  world.time = 70_000;
  await head.refresh(0, signal);
  return Object.assign(world, head);
}

it.each([
  { documents: 'that were read a minute after it changed', state: {}, confirmedAt: 70_000 },
  { documents: 'that were read sooner', state: { checkedAt: 60_999 } },
  { documents: 'that were read an hour ago', state: {}, time: 3_661_000, confirmedAt: 70_000 },
  { documents: 'that were read longer ago', state: {}, time: 3_661_001 },
  { documents: 'whose last check has failed', state: { failure: { at: 62_000 } } },
  { documents: "with a cluster's of format 1", state: { document: { value: { channel: 'stable' } } } },
  { documents: 'with a channel of format 1', state: { channel: { value: {} } } },
])('the head confirms documents $documents as of $confirmedAt', async ({ state, time = 70_000, confirmedAt }) => {
  const watch = await startWatch();
  watch.time = time;
  expect(watch.confirmedAt({ ...STATE, ...state })).toBe(confirmedAt);
});

it.each([
  { head: 'has changed', answer: async () => ({ kind: 'object', etag: 'second' }) },
  { head: 'is missing', answer: async () => ({ kind: 'missing' }) },
  { head: 'cannot be read', answer: () => Promise.reject(new Error('down')) },
])('a head that $head confirms nothing, and is not asked for again at once', async ({ answer }) => {
  const watch = Object.assign(await startWatch(), { answer, time: 80_000, reads: 0 });
  await watch.refresh(5_000, signal);
  await watch.refresh(5_000, signal);

  expect([watch.confirmedAt(STATE), watch.reads]).toEqual([undefined, 1]);
});

it('a head that stays missing never confirms', async () => {
  const watch = Object.assign(await startWatch(), { answer: async () => ({ kind: 'missing' }) });
  for (watch.time of [80_000, 200_000]) await watch.refresh(0, signal);

  expect(watch.confirmedAt({ ...STATE, checkedAt: 199_000 })).toBeUndefined();
});

it.each([
  { laterMs: 5_000, reads: 0 },
  { laterMs: 5_001, reads: 1 },
])('two requests $laterMs ms after a read make $reads more', async ({ laterMs, reads }) => {
  const watch = Object.assign(await startWatch(), { time: 70_000 + laterMs, reads: 0 });
  await Promise.all([watch.refresh(5_000, signal), watch.refresh(5_000, signal)]);

  expect(watch.reads).toBe(reads);
});
