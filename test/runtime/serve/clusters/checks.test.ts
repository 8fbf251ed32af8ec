/** Two checks of one cluster run at the same time. */
import { expect, it } from 'vitest';
import { createChecks } from '#runtime/serve/clusters/checks.ts';

it.each([true, false])('a check that ends leaves a later one on record (shareReads: %s)', async (shareReads) => {
  const failReads = [];
  const checks = createChecks({
    store: { get: () => new Promise((_, reject) => failReads.push(() => reject(new Error('down')))) },
    states: { peek: () => undefined, isEmpty: () => false, keep: (_, state) => state },
    routingUse: { recent: () => [] },
    now: () => 0,
    refreshMs: 10_000,
    shareReads,
    onChecked: () => undefined,
  });
  const { signal } = new AbortController();

  // A review with so little time does not join the check of an instance's start.
  const first = checks.begin('prod', signal);
  const second = checks.begin('prod', signal, { deadline: 100 });
  await expect.poll(() => failReads.length).toBe(2);

  failReads[0]();
  await first;
  expect(checks.isChecking('prod')).toBe(true);
  if (shareReads) expect(checks.begin('prod', signal)).toBe(second);

  failReads[1]();
  await second;
  expect(checks.isChecking('prod')).toBe(false);
});
