/** How long a review waits for a newer snapshot. The clock is a fake one. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { budgetMs } from '#runtime/serve/deadline.ts';
import { decideWithFreshFacts } from '#runtime/serve/review/retry-facts.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const DENIED = { body: 'denied', subject: { allowed: false }, miss: 'behind' };
const ADMITTED = { body: 'admitted', subject: { allowed: true }, miss: 'behind' };

/** The answer, and the milliseconds that it took. From `newerAtMs` on, the store has a snapshot that admits. A read takes `readMs`. */
async function review(first, { timeout = '5s', newerAtMs = Number.POSITIVE_INFINITY, readMs = 0 } = {}) {
  const started = Date.now();
  const decider = { decide: async ({ facts }) => (facts.id === 'newer' ? ADMITTED : first) };
  const rereadFacts = async (_, leftMs) => {
    if (readMs > 0) await new Promise((resolve) => setTimeout(resolve, Math.min(readMs, leftMs)));
    return { id: Date.now() - started >= newerAtMs ? 'newer' : 'older' };
  };
  const task = { cluster: 'prod', budgetMs: budgetMs(timeout), facts: { id: 'older' } };
  const answering = decideWithFreshFacts(decider, { rereadFacts }, task, Date.now).then(({ body }) => [
    body,
    Date.now() - started,
  ]);
  await vi.runAllTimersAsync();
  return answering;
}

it.each([
  ['a denial', DENIED, {}, ['denied', 2_250]],
  ['a denial with a timeout of a second', DENIED, { timeout: '1s' }, ['denied', 250]],
  ['a denial while the store hangs', DENIED, { readMs: 60_000 }, ['denied', 2_250]],
  [
    'a denial for an object that is missing',
    { ...DENIED, miss: 'expected', snapshotDelayMs: 1_100 },
    {},
    ['denied', 2_250],
  ],
  ['a denial by a sender that says its delay', { ...DENIED, snapshotDelayMs: 1_100 }, {}, ['denied', 1_500]],
  ['a denial by a slow sender', { ...DENIED, snapshotDelayMs: 9_000 }, {}, ['denied', 2_250]],
  [
    'the successor of a deleted object',
    { ...DENIED, snapshotDelayMs: 1_100 },
    { newerAtMs: 1_100 },
    ['admitted', 1_200],
  ],
  ['a request that passes', ADMITTED, {}, ['admitted', 0]],
  ['a request in a new namespace', { subject: {}, miss: 'expected' }, { newerAtMs: 3_900 }, ['admitted', 4_000]],
])('%s', async (_, first, options, expected) => {
  expect(await review(first, options)).toEqual(expected);
});
