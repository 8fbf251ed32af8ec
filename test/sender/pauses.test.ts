import { expect, it } from 'vitest';
import { StoreUnavailable } from '#runtime/store/retrying.ts';
import { pausesAfter } from '#sender/pauses.ts';

const STORE_DOWN = new StoreUnavailable('down');

it.each([
  ['a turn that worked', {}, 1, 60],
  ['a turn that ended after the next was due', { untilRegularMs: -300 }, 1, 1],
  ['the second failure of the store', { error: STORE_DOWN, failures: 2 }, 2, 2],
  ['the third', { error: STORE_DOWN, failures: 3 }, 4, 4],
  ['the hundredth', { error: STORE_DOWN, failures: 100 }, 8, 8],
  ['Retry-After: 30', { error: new StoreUnavailable('busy', { afterMs: 30_000 }), failures: 1 }, 30, 30],
  ['many failures of the API server', { error: new Error('down'), failures: 9 }, 1, 8],
])('after %s, a change and the next turn wait their time, plus jitter', (_, turn, leastSeconds, mostSeconds) => {
  const { leastMs, mostMs } = pausesAfter({ failures: 0, untilRegularMs: 60_000, ...turn });

  for (const share of [leastMs / leastSeconds / 1000, mostMs / mostSeconds / 1000]) {
    expect(share).toBeGreaterThanOrEqual(1);
    expect(share).toBeLessThan(1.25);
  }
});
