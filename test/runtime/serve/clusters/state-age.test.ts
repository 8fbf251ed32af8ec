import { expect, it } from 'vitest';
import { ageOf, countFailures, isInBackoff, isMoreRecent, stalenessOf } from '#runtime/serve/clusters/state-age.ts';

const NEVER = Number.POSITIVE_INFINITY;

it.each([
  { kind: 'that the head has confirmed', state: { checkedAt: 10, confirmedAt: 70 }, ages: [90, 30] },
  { kind: 'without a check', state: {}, ages: [NEVER, NEVER] },
  { kind: 'from before the clock was set back', state: { checkedAt: 101 }, ages: [NEVER, NEVER] },
])('a state $kind has the age and the staleness $ages', ({ state, ages }) => {
  expect([ageOf(state, () => 100), stalenessOf(state, () => 100)]).toEqual(ages);
});

it.each([
  { count: 1, pauseMs: 1_000 },
  { count: 3, pauseMs: 4_000 },
  { count: 9, pauseMs: 15_000 },
])('after $count failures, the store is spared for $pauseMs ms', ({ count, pauseMs }) => {
  const isSparedAt = (time) => isInBackoff({ failure: { at: 0, count } }, 15, () => time);
  expect([pauseMs - 1, pauseMs].map(isSparedAt)).toEqual([true, false]);
});

it.each([
  { name: 'a later moment', moments: [20, 10], expected: true },
  { name: 'the same moment', moments: [10, 10], expected: false },
  { name: 'a moment beside none', moments: [10, undefined], expected: true },
  { name: 'no moment', moments: [undefined, 10], expected: false },
  { name: 'a moment from before the clock was set back', moments: [101, 10], expected: false },
])('$name is more recent: $expected', ({ moments, expected }) => {
  expect(isMoreRecent(...moments, 100)).toBe(expected);
});

it('a success ends the backoff', () => {
  expect(isInBackoff({ checkedAt: 1, failure: { at: 0, count: 1 } }, 15, () => 2)).toBe(false);
});

it.each([
  { failure: 'the first check', before: undefined, count: 1 },
  { failure: 'a check after a success', before: { checkedAt: 1, failure: { at: 0, count: 3 } }, count: 1 },
  { failure: 'a retry', before: { failure: { at: 4_000, count: 3 } }, count: 4 },
  { failure: 'another check of the same burst', before: { failure: { at: 4_001, count: 3 } }, count: 3 },
])('if $failure fails, that makes $count in a row', ({ before, count }) => {
  expect(countFailures(before, 5_000)).toBe(count);
});
