import { expect, it } from 'vitest';
import { toBytes } from '#runtime/bundle';
import { waitAtCaller } from '#runtime/serve/steps/repeat-call.ts';
import { memoryStore } from '#runtime/store/memory.ts';

const ANSWER = { kind: 'denied', subject: { name: 'web' }, snapshotUse: { awaited: { isRepeatable: true } } };
const FIRST_CALL = 100_000;

/** One call of a review on Lambda, for a cluster whose sender needs an instance too. It needs to wait 1.5 seconds. */
function call(bucket, { at = FIRST_CALL, tookMs = 0, text = 'body', longestMs = 5_000, ...rest } = {}) {
  const { takesOneRequest = true, document = { keys: ['k'] }, answer = ANSWER } = rest;
  const instance = {
    store: { unverified: bucket },
    clusters: { peek: () => ({ document: { value: { channel: 'stable', ...document } } }) },
    platform: { takesOneRequest },
    now: () => at + tookMs,
  };
  const review = { cluster: 'prod', entry: '', arrivedAt: at, waits: { during: (_cause, wait) => wait() } };
  return waitAtCaller(instance, review, { task: { text }, answer }, { neededMs: 1_500, longestMs });
}

const POSTPONED = { kind: 'postponed', rejection: expect.objectContaining({ code: 429 }), subject: ANSWER.subject };
const waitsFrom = (time) => ({ until: time + 1_500 });

it.each([
  { name: 'the first call on Lambda', result: POSTPONED },
  { name: 'a call with just over a second', longestMs: 1_001, result: POSTPONED },
  { name: 'a call on another platform', takesOneRequest: false },
  { name: 'a cluster whose sender writes to the bucket', document: {} },
  { name: 'a review that verifies images', answer: { snapshotUse: { awaited: { isRepeatable: false } } } },
  { name: 'a call with only a second', longestMs: 1_000 },
  { name: 'a call that has used up its time', tookMs: 4_001 },
  { name: 'a store without signatures', bucket: null },
])('only a review that blocks its sender is postponed: $name', async (row) => {
  const { bucket = memoryStore(), result = waitsFrom(FIRST_CALL) } = row;
  expect(await call(bucket, row)).toEqual(result);
});

it.each([
  { name: 'a second later', at: FIRST_CALL + 1_000, result: waitsFrom(FIRST_CALL) },
  { name: 'by a clock that is behind', at: FIRST_CALL - 1_000, result: waitsFrom(FIRST_CALL - 1_000) },
  { name: 'just within 30 seconds', at: FIRST_CALL + 29_999, result: waitsFrom(FIRST_CALL) },
  { name: 'after 30 seconds, as a new request', at: FIRST_CALL + 30_000, result: POSTPONED },
])('a repetition is not postponed again: the same call $name', async ({ at, result }) => {
  const bucket = memoryStore();
  await call(bucket);
  expect(await call(bucket, { at })).toEqual(result);
});

const theirs = { kind: 'object', bytes: toBytes(`sha256-other ${FIRST_CALL - 1_000}`) };

it.each([
  { name: 'another review has the marker', faults: { get: async () => theirs }, result: waitsFrom(FIRST_CALL) },
  {
    name: 'another call stores it first',
    faults: { putIfAbsent: async () => ({ kind: 'conflict' }) },
    result: waitsFrom(FIRST_CALL),
  },
  { name: 'the store fails', faults: { get: () => Promise.reject(new Error('down')) }, result: ANSWER },
])('a review whose repetition could not be recognised is not postponed: $name', async ({ faults, result }) => {
  expect(await call({ ...memoryStore(), ...faults })).toEqual(result);
});

it.each([
  { longestMs: 5_000, seconds: [1, 2] },
  { longestMs: 1_999, seconds: [1] },
])('a burst with $longestMs ms comes again after $seconds seconds', async ({ longestMs, seconds }) => {
  const burst = await Promise.all([...'abcdefgh'].map((text) => call(memoryStore(), { text, longestMs })));
  expect(new Set(burst.map(({ rejection }) => rejection?.retryAfter))).toEqual(new Set(seconds));
});
