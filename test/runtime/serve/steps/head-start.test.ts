import { expect, it } from 'vitest';
import { answerOfHeadStart, beginHeadStart, callsOut } from '#runtime/serve/steps/head-start.ts';

it.each([
  { name: 'live facts', facts: { live: {} }, isWorthIt: true },
  { name: 'images to verify', digest: 'with attestors', isWorthIt: true },
  { name: 'a snapshot', facts: { id: 'a' }, isWorthIt: false },
  { name: 'no facts', isWorthIt: false },
])('a decision with $name begins while the store is read: $isWorthIt', ({ facts, digest, isWorthIt }) => {
  expect(callsOut({ verifiesImages: (asked) => asked === 'with attestors' }, { facts }, digest)).toBe(isWorthIt);
});

const TASK = { digest: 'a', budgetMs: 9_000 };
const LIVE = { facts: { live: { token: 'a' } }, routings: ['a'] };
const SNAPSHOT = { facts: { id: 'a' }, routings: ['a'] };

it.each([
  { name: 'only less time', next: { budgetMs: 1 }, counts: true },
  { name: 'another bundle', next: { digest: 'b' } },
  { name: 'a suspension', next: { suspensions: [{}] } },
  { name: 'its first facts', next: SNAPSHOT },
  { name: 'another token for live facts', first: LIVE, next: { facts: { live: { token: 'b' } } } },
  { name: 'other routings for live facts', first: LIVE, next: { routings: ['b'] } },
  {
    name: 'another snapshot, which it has not read',
    first: SNAPSHOT,
    next: { facts: { id: 'b' }, routings: ['b'] },
    counts: true,
  },
  { name: 'a snapshot that it has read', first: SNAPSHOT, answer: { snapshotUse: {} } },
])('an early answer counts only if the store has changed nothing for it: $name', async (row) => {
  const { first, next, answer = {}, counts } = row;
  const headStart = beginHeadStart({ decide: async () => answer }, { ...TASK, ...first });

  expect(await answerOfHeadStart(headStart, { ...TASK, ...first, ...next })).toBe(counts && answer);
});
