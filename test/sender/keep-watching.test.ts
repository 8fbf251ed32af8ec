import { expect, it } from 'vitest';
import { keepWatching } from '#sender/keep-watching.ts';
import { withoutJitter } from '../support/without-jitter.ts';

it('one failed watch is not reported; after two in a row it polls slowly, until a watch ends well', async () => {
  withoutJitter();
  const [stop, attempts] = [new AbortController(), []];
  let now = 0;
  const fleet = { now: () => now, sleep: async (ms) => (now += ms) };
  const watch = async () => {
    await Promise.resolve();
    attempts.push([now / 1000, failure() !== undefined]);
    if (attempts.length <= 3) throw new Error('refused');
    if (attempts.length === 5) stop.abort();
  };
  const failure = keepWatching(fleet, { watch }, { resource: 'pods' }, () => undefined, stop.signal);
  await expect.poll(() => stop.signal.aborted).toBe(true);
  expect(attempts).toEqual([
    [0, false],
    [2, false],
    [12, true],
    [22, true],
    [24, false],
  ]);
});
