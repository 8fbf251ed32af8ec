import { expect, it } from 'vitest';
import { readsWithReserve } from '#runtime/serve/clusters/reserve-wait.ts';

const FROM_STORE = { kind: 'object' };
const FROM_RESERVE = { kind: 'object', reserve: {} };

/** Returns how long the read of `key` may take, if it begins `laterMs` after a first read that got `first`. */
async function waitFor(key, { leftMs = 4_500, first = FROM_STORE, laterMs = 0 }) {
  let time = 100_000;
  const get = async (asked, options) => (asked === 'first' ? first : options);
  const store = readsWithReserve({ get }, () => time, time + leftMs);

  await store.get('first');
  time += laterMs;
  return (await store.get(key)).reserveAfterMs;
}

it.each([
  { read: 'with plenty of time', leftMs: 9_500, waitMs: 2_000 },
  { read: 'with three seconds left', leftMs: 3_000, waitMs: 1_500 },
  { read: 'of a late review', leftMs: 100, waitMs: 500 },
  { read: 'after a slow one', laterMs: 1_900, waitMs: 1_300 },
  { read: 'after a missing object', first: { kind: 'missing' }, laterMs: 1_900, waitMs: 1_300 },
  { read: 'after one that failed early', first: FROM_RESERVE, leftMs: 3_000, laterMs: 300, waitMs: 1_200 },
  { read: 'after one that hung', first: FROM_RESERVE, laterMs: 2_000, waitMs: 100 },
])('a read $read waits $waitMs ms before it uses the reserve', async (row) => {
  expect(await waitFor('facts/prod.json.gz', row)).toBe(row.waitMs);
});

it('the read of a bundle is not cut short after a failure, because nothing can be decided without it', async () => {
  expect(await waitFor('bundles/a.json.gz', { first: FROM_RESERVE })).toBeUndefined();
});
