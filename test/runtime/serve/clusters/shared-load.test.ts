import { describe, expect, it } from 'vitest';
import { abortable } from '#runtime/bundle';
import { createSharedLoads } from '#runtime/serve/clusters/shared-load.ts';
import { START, startVirtualClock } from '../../../scenarios/function-simulation/virtual-clock.ts';

const HANGS = { takesMs: 1e9 };
const failsAfter = (takesMs) => ({ takesMs, fails: true });

/**
 * Runs requests for one object, each `{ atMs, takesMs, fails, budgetMs }`. Returns when each load began, and when and
 * how each request ended. Times are rounded up to `stepMs`, by default the pause between two polls.
 */
async function play(shareReads, requests, stepMs = 10) {
  const { now, sleep, run } = startVirtualClock();
  const loads = createSharedLoads({ now, sleep, shareReads });
  const elapsedMs = () => Math.ceil((now() - START) / stepMs) * stepMs;
  const began = [];
  let isLoaded = false;

  const request = async ({ atMs = 0, takesMs = 49, fails = false, budgetMs = 2_000 }) => {
    await sleep(atMs);
    const load = async (signal) => {
      began.push(elapsedMs());
      await abortable(sleep(takesMs), signal);
      if (fails) throw new Error('down');
      isLoaded = true;
    };
    const error = await loads.run('id', AbortSignal.timeout(budgetMs), () => isLoaded, load).catch((error) => error);
    return `${error?.message ?? 'done'} at ${elapsedMs()}`;
  };

  const ended = await run(Promise.all(requests.map(request)));
  await run(sleep(20_000));
  return { began, ended, isLoaded };
}

describe.each([
  ['where requests share reads', true],
  ['on Workers', false],
])('%s', (_, shareReads) => {
  it.each([
    {
      rule: 'a burst makes one load',
      requests: [{}, {}, { atMs: 20 }],
      began: [0],
      ended: ['done at 50', 'done at 50', 'done at 50'],
    },
    {
      rule: 'after a failed load, one of those who have waited loads for the others',
      requests: [failsAfter(49), {}, {}],
      began: [0, 50],
      ended: ['down at 50', 'done at 100', 'done at 100'],
    },
    {
      rule: 'a load that hangs holds up the next for 200 ms',
      requests: [HANGS, { atMs: 100 }, { atMs: 100 }],
      began: [0, 200],
      ended: ['timed out at 2000', 'done at 250', 'done at 250'],
    },
    {
      rule: 'a request takes the result of a slow load that ends before its own',
      requests: [{ takesMs: 299 }, HANGS],
      began: [0, 200],
      ended: ['done at 300', 'done at 300'],
    },
    {
      rule: 'a request whose own load fails waits for no other',
      requests: [HANGS, failsAfter(49)],
      began: [0, 200],
      ended: ['timed out at 2000', 'down at 250'],
    },
    {
      rule: 'a request gives up after three later loads have failed',
      requests: [...Array(4).fill(failsAfter(49)), {}],
      began: [0, 50, 100, 150],
      ended: ['down at 50', 'down at 100', 'down at 150', 'down at 200', 'down at 200'],
    },
    {
      rule: 'a request that has its own load does not give up for the failures of others',
      requests: [HANGS, { takesMs: 900 }, ...Array(3).fill(failsAfter(49))],
      began: [0, 200, 400, 450, 500],
      ended: ['timed out at 2000', 'done at 1100', 'down at 450', 'down at 500', 'down at 550'],
    },
    {
      rule: 'a request waits no longer than it may',
      requests: [{ takesMs: 150 }, { budgetMs: 100 }],
      began: [0],
      ended: ['done at 150', 'timed out at 100'],
    },
  ])('$rule', async ({ requests, began, ended }) => {
    expect(await play(shareReads, requests)).toMatchObject({ began, ended });
  });

  it('a load goes on after its request only where others can await it, and only the first', async () => {
    expect((await play(shareReads, [{ takesMs: 3_000 }])).isLoaded).toBe(shareReads);
    expect((await play(shareReads, [HANGS, { takesMs: 3_000 }])).isLoaded).toBe(false);
  });
});

it('where requests share reads, they go on at once when the load ends', async () => {
  const requests = [{ takesMs: 3 }, {}];
  expect((await play(true, requests, 1)).ended).toEqual(['done at 3', 'done at 3']);
  expect((await play(false, requests, 1)).ended).toEqual(['done at 3', 'done at 10']);
});

it('a load that has stopped with its request counts as running for ten seconds', () => {
  let time = 0;
  const loads = createSharedLoads({ now: () => time, shareReads: false });
  void loads.run('id', new AbortController().signal, Boolean, () => new Promise(() => undefined));

  time = 9_999;
  expect([loads.isRunning('id'), loads.isRunning('other')]).toEqual([true, false]);
  time = 10_000;
  expect(loads.isRunning('id')).toBe(false);
});

it('a request that is alone sets no timer', async () => {
  const loads = createSharedLoads({ now: () => 0, sleep: () => expect.unreachable(), shareReads: false });
  await expect(loads.run('id', new AbortController().signal, Boolean, async () => undefined)).resolves.toBeUndefined();
});

it('a wait ends also if the clock stands still', async () => {
  let pausedMs = 0;
  const sleep = async (milliseconds) => (pausedMs += milliseconds);
  const loads = createSharedLoads({ now: () => 0, sleep, shareReads: false });
  const { signal } = new AbortController();
  void loads.run('id', signal, Boolean, () => new Promise(() => undefined));

  await expect(loads.run('id', signal, Boolean, () => Promise.reject(new Error('own')))).rejects.toThrow('own');
  expect(pausedMs).toBe(10_000);
});
