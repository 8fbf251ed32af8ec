/** Each bound on memory and waiting, at the point where it takes effect. */
import { afterEach, expect, it, vi } from 'vitest';
import { createDecider } from '#runtime/serve';
import { createClusters } from '#runtime/serve/clusters/clusters.ts';
import { createViolationLog } from '#runtime/serve/telemetry/violation-log.ts';
import { memoryStore } from '#runtime/store/memory.ts';

afterEach(() => void vi.restoreAllMocks());
it('10,000 unknown names are cached', { timeout: 120_000 }, async () => {
  // workerd allows 10,000 timers.
  vi.spyOn(AbortSignal, 'timeout').mockImplementation(() => new AbortController().signal);
  const clusters = createClusters({
    store: memoryStore(),
    decider: createDecider(),
    now: () => 0,
    refreshSeconds: 10,
    expected: [],
  });
  for (let index = 0; index <= 10_000; index++) await clusters.check(`c${index}`);
  expect([clusters.peek('c0'), clusters.peek('c1')]).toEqual([undefined, expect.anything()]);
});

it('only one request waits to write the next batch of violations', async () => {
  const pause = new AbortController();
  vi.spyOn(AbortSignal, 'timeout').mockReturnValue(pause.signal);
  const store = memoryStore();
  const log = createViolationLog({ store, now: () => 0 });
  const match = (policy) => {
    log.add('prod', { matched: [policy] });
    return log.settle('prod');
  };
  await match('a');
  const waiting = match('b');
  await match('c');
  expect(await store.list('')).toHaveLength(1);
  pause.abort();
  await waiting;
  expect(await store.list('')).toHaveLength(2);
});
