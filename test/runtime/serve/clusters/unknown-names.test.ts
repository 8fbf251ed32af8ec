import { expect, it } from 'vitest';
import { createSharedLoads } from '#runtime/serve/clusters/shared-load.ts';
import { createUnknownNameLimit, TooManyUnknownNames } from '#runtime/serve/clusters/unknown-names.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { putCluster, TOKEN } from '../../../support/fixtures/served.ts';

function startLimit(store = memoryStore()) {
  const clock = { time: 100_000 };
  const now = () => clock.time;
  const limit = createUnknownNameLimit(store, now, 10_000, createSharedLoads({ now, shareReads: true }));

  const isAllowed = (name) =>
    limit.take(name, new AbortController().signal).then(
      () => true,
      (error) => !(error instanceof TooManyUnknownNames) && Promise.reject(error),
    );
  /** Asks for made-up names until one is refused, and returns how many were allowed. */
  const exhaust = async () => {
    let count = 0;
    while (count < 1_000 && (await isAllowed('nobody'))) count++;
    return count;
  };
  return { clock, store, isAllowed, exhaust, refund: limit.refund };
}

it.each([
  { laterMs: 0, names: 0 },
  { laterMs: 100, names: 5 },
  { laterMs: 60_000, names: 50 },
  { laterMs: -60_000, names: 0 },
])('50 names are looked up at once, and $names more after $laterMs ms', async ({ laterMs, names }) => {
  const { clock, exhaust } = startLimit();
  expect(await exhaust()).toBe(50);

  clock.time += laterMs;
  expect(await exhaust()).toBe(names);
});

it('a name that has a document does not count, also after the clock was set back', async () => {
  const { clock, exhaust, refund } = startLimit();
  await exhaust();
  refund();
  clock.time -= 60_000;

  expect(await exhaust()).toBe(1);
});

it.each([
  { laterMs: 10_000, isFound: false },
  { laterMs: 10_001, isFound: true },
])('beyond the limit, a listing finds a new cluster after $laterMs ms: $isFound', async ({ laterMs, isFound }) => {
  const { clock, store, exhaust, isAllowed } = startLimit();
  await exhaust();
  await putCluster(store, 'prod', [TOKEN]);

  clock.time += laterMs;
  await exhaust();
  expect(await isAllowed('prod')).toBe(isFound);
});

it('the limit holds if the store cannot list', async () => {
  const { exhaust } = startLimit({ list: () => Promise.reject(new Error('down')) });
  expect(await exhaust()).toBe(50);
});
