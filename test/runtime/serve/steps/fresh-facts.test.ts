/** The single rules. ../changing-facts.test.ts has them together, with real policies and snapshots. */
import { expect, it } from 'vitest';
import { decideWithFreshFacts } from '#runtime/serve/steps/fresh-facts.ts';

const ARRIVED = 100_000;
const FIRST = { id: 'first' };
const ALLOWED = { kind: 'allowed', snapshotUse: {} };
const DENIED = { kind: 'denied', snapshotUse: {} };
const UNDECIDED = { kind: 'undecided', snapshotUse: {} };
const SHED = { kind: 'error' };
const evicted = { kind: 'undecided', snapshotUse: { isEvicted: true } };
const awaiting = (awaited) => ({ kind: 'denied', snapshotUse: { awaited: { completeUntil: 0, ...awaited } } });

/**
 * Decides a review. The decider gives `answers` in turn, and the store `stored`; each repeats its last. The clock moves
 * while the review sleeps, and by `readMs` in each read.
 */
async function decideWith({ answers, stored = [FIRST], timeoutMs = 9_000, readMs = 0, limits, known, isClockStopped }) {
  const seen = { reads: [], decisions: 0, waitedMs: 0, waited: [] };
  const now = () => ARRIVED + (isClockStopped ? 0 : seen.waitedMs);
  const sleep = async (milliseconds) => {
    seen.waitedMs += milliseconds;
  };

  async function recentFacts(_cluster, read) {
    await sleep(readMs);
    return stored[Math.min(seen.reads.push(read), stored.length) - 1];
  }
  const decide = async () => answers[Math.min(++seen.decisions, answers.length) - 1];

  const instance = { clusters: { recentFacts }, decider: { decide }, platform: { limits }, now, sleep };
  const waits = { add: (waited) => waited && seen.waited.push(waited), during: (_cause, wait) => wait() };
  const review = { arrivedAt: ARRIVED, deadline: ARRIVED + timeoutMs, waits };
  return { ...(await decideWithFreshFacts(instance, review, { facts: FIRST }, known)), ...seen };
}

it.each([
  { name: 'an answer without facts', answer: { kind: 'denied' }, reads: [] },
  { name: 'an admission', answer: ALLOWED, reads: [{ maxAgeMs: 1_000, budgetMs: 3_000, patientMs: 9_000 }] },
  { name: 'an undecided request', answer: UNDECIDED, reads: [{ maxAgeMs: 200, budgetMs: 3_000, patientMs: 9_000 }] },
  { name: 'a denial', answer: DENIED, reads: [{ maxAgeMs: 200, budgetMs: 3_000 }] },
])('$name asks the store for a newer snapshot with $reads', async ({ answer, reads }) => {
  expect((await decideWith({ answers: [answer] })).reads).toEqual(
    reads.map((limits) => ({ arrivedAt: ARRIVED, isEvicted: false, ...limits })),
  );
});

const NEWER = [{ id: 'newer' }];

it.each([
  { name: 'nothing', stored: [undefined], kind: 'allowed', facts: FIRST },
  { name: 'the same snapshot', stored: [{ ...FIRST, seenInStoreAt: 1 }], kind: 'allowed' },
  { name: 'a newer one', stored: NEWER, kind: 'denied' },
  { name: 'one that is too large', stored: [{ ...FIRST, isTooLarge: true }], kind: 'denied' },
  { name: 'the one that was evicted', answers: [evicted, DENIED], stored: [FIRST], kind: 'denied' },
  { name: 'a newer one that leaves it undecided', answers: [ALLOWED, UNDECIDED], stored: NEWER, kind: 'undecided' },
  {
    name: 'that, at the deadline',
    answers: [ALLOWED, UNDECIDED],
    stored: NEWER,
    readMs: 9_000,
    kind: 'allowed',
    facts: FIRST,
  },
  { name: 'a newer one that denies at the deadline', stored: NEWER, readMs: 9_000, kind: 'denied' },
  { name: 'a newer one in an overload', answers: [DENIED, SHED], stored: NEWER, kind: 'denied', facts: FIRST },
  { name: 'that, without an earlier verdict', answers: [UNDECIDED, SHED], stored: NEWER, kind: 'error' },
])('if the store has $name, the answer is $kind', async ({ answers = [ALLOWED, DENIED], kind, facts, ...row }) => {
  const { answer, task } = await decideWith({ answers, ...row });
  expect({ kind: answer.kind, facts: task.facts }).toEqual({ kind, facts: facts ?? row.stored[0] });
});

it('an early answer is not decided again, and the log gets the waits of each decision', async () => {
  const known = { ...ALLOWED, waited: { registry: 1 } };
  const result = await decideWith({ known, answers: [{ ...DENIED, waited: { registry: 2 } }], stored: NEWER });
  expect(result).toMatchObject({ decisions: 1, waited: [{ registry: 1 }, { registry: 2 }] });
});

it.each([
  {
    name: 'a snapshot from before the review',
    answers: [awaiting({ completeUntil: ARRIVED - 1 })],
    waitedMs: 4_000,
    reads: 21,
  },
  { name: 'one from its arrival', answers: [awaiting({ completeUntil: ARRIVED })], waitedMs: 0, reads: 1 },
  { name: 'a short timeout', answers: [awaiting()], timeoutMs: 2_000, waitedMs: 1_000, reads: 6 },
  { name: 'a sender that needs 600 ms', answers: [awaiting({ delayMs: 600 })], waitedMs: 1_000, reads: 6 },
  {
    name: 'a platform that allows five reads',
    answers: [awaiting()],
    limits: { maxSnapshotReads: 5 },
    waitedMs: 4_000,
    reads: 5,
  },
  { name: 'a clock that stands still', answers: [awaiting()], isClockStopped: true, waitedMs: 4_000, reads: 21 },
  { name: 'a store that has used up the time', answers: [awaiting()], readMs: 4_000, waitedMs: 4_000, reads: 1 },
  { name: 'a store that uses it up meanwhile', answers: [awaiting()], readMs: 2_000, waitedMs: 4_200, reads: 2 },
  {
    name: 'a snapshot that ends the denial',
    answers: [awaiting(), ALLOWED],
    stored: [FIRST, FIRST, ...NEWER],
    waitedMs: 400,
    reads: 3,
  },
  { name: 'a snapshot that is evicted again', answers: [evicted, evicted, DENIED], waitedMs: 200, reads: 2 },
])('with $name, a denial waits $waitedMs ms', async ({ waitedMs, reads, ...row }) => {
  const result = await decideWith(row);
  expect({ waitedMs: Math.round(result.waitedMs), reads: result.reads.length }).toEqual({ waitedMs, reads });
});

it('a read during the wait gets the time that is left, and at least 200 ms', async () => {
  const { reads } = await decideWith({ answers: [awaiting({ delayMs: 200 })] });
  expect(reads.slice(1)).toMatchObject([400, 200, 200].map((budgetMs) => ({ maxAgeMs: 100, budgetMs })));
});
