import { expect, it } from 'vitest';
import {
  clusterOf,
  factsCheckedAt,
  freshAt,
  hasFactsFailedSince,
  isFailing,
  mainServing,
  objectIdsOf,
  servedAt,
} from '#runtime/serve/clusters/state.ts';

it('only a cluster that is known and not removed has a document', () => {
  const value = { channel: 'stable' };
  const states = [{ document: { value } }, { document: { value: { removed: true } } }, {}, undefined];
  expect(states.map(clusterOf)).toEqual([value, undefined, undefined, undefined]);
});

it('the main revision is that of the routing which has called last', () => {
  const serving = new Map(Object.entries({ last: { revision: 2 }, other: { revision: 1 } }));
  expect([{ serving }, {}, undefined].map(mainServing)).toEqual([{ revision: 2 }, undefined, undefined]);
});

it.each([
  { when: 'at the end of the refresh period', time: 110_000, revision: 1 },
  { when: 'after it', time: 110_001, revision: 2 },
  { when: 'by a clock that is a little behind', time: 90_000, revision: 1 },
  { when: 'by a clock that is far behind', time: 89_999, revision: 2 },
])('after a switch, revision $revision answers $when', ({ time, revision }) => {
  const before = { revision: 1, movedAt: new Date(100_000).toISOString() };
  expect(servedAt({ revision: 2, before }, time, 10_000).revision).toBe(revision);
});

it('a state keeps its bundles, its shadow, the bundle before a switch and its snapshot in memory', () => {
  const serving = new Map([
    ['a', { digest: 'main', shadow: 'shadow', before: { digest: 'before' } }],
    ['b', { digest: 'other' }],
  ]);
  expect(objectIdsOf({ serving, facts: { id: 'facts' } })).toEqual(['main', 'shadow', 'before', 'other', 'facts']);
  expect(objectIdsOf(undefined)).toEqual([]);
});

it.each([
  { kind: 'no facts', facts: undefined },
  { kind: 'live facts', facts: { live: {} } },
])('the snapshot of a cluster with $kind is never due', ({ facts }) => {
  expect(factsCheckedAt({ facts, checkedAt: 1 })).toBe(Number.POSITIVE_INFINITY);
});

it.each([
  { after: 'no complete check', state: { confirmedAt: 5 }, time: undefined },
  { after: 'a check', state: { checkedAt: 3, facts: {} }, time: 3 },
  { after: 'a confirmation, without facts', state: { checkedAt: 3, confirmedAt: 5 }, time: 5 },
  { after: 'a confirmation without its snapshot', state: { checkedAt: 3, confirmedAt: 5, facts: {} }, time: 3 },
  { after: 'a read of the snapshot alone', state: { checkedAt: 3, factsReadAt: 5, facts: {} }, time: 3 },
  { after: 'both', state: { checkedAt: 3, confirmedAt: 5, factsReadAt: 4, facts: {} }, time: 4 },
])('a state is as fresh as its oldest part after $after', ({ state, time }) => {
  expect(freshAt(state)).toBe(time);
});

it.each([
  { after: 'no failure', state: { checkedAt: 5 }, fails: false },
  { after: 'a failure and then a success', state: { checkedAt: 5, failure: { at: 4 } }, fails: false },
  { after: 'a success and a failure in one millisecond', state: { checkedAt: 5, failure: { at: 5 } }, fails: true },
  { after: 'only a failure', state: { failure: { at: 5 } }, fails: true },
])('after $after, a state is failing: $fails', ({ state, fails }) => {
  expect(isFailing(state)).toBe(fails);
});

it('a failed read of the snapshot concerns only those who came before it ended', () => {
  expect([4, 5].map((time) => hasFactsFailedSince({ facts: { failedAt: 5 } }, time))).toEqual([true, false]);
  expect(hasFactsFailedSince({}, 4)).toBe(false);
});
