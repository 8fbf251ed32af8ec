import { expect, it } from 'vitest';
import { createDecodeTurns } from '#runtime/serve/decider/decode-turns.ts';
import { START, startVirtualClock } from '../../../scenarios/function-simulation/virtual-clock.ts';

it.each([
  {
    rule: 'work on one object takes turns',
    jobs: [
      ['a', 50],
      ['a', 50],
      ['a', 50],
    ],
    began: [0, 50, 100],
  },
  {
    rule: 'work on other objects does not wait',
    jobs: [
      ['a', 50],
      ['b', 50],
    ],
    began: [0, 0],
  },
  {
    rule: 'a failure ends a turn',
    jobs: [
      ['a', 50, 'fails'],
      ['a', 50],
    ],
    began: [0, 50],
  },
  {
    rule: 'one request takes over a turn that never ends',
    jobs: [
      ['a', 1e6],
      ['a', 50],
      ['a', 50],
    ],
    began: [0, 1_000, 1_050],
  },
])('$rule', async ({ jobs, began }) => {
  const { now, sleep, run } = startVirtualClock();
  const inTurn = createDecodeTurns(sleep);
  const starts = [];

  const runJob = ([id, takesMs, fails]) =>
    inTurn(id, async () => {
      starts.push(now() - START);
      await sleep(takesMs - 1);
      if (fails) throw new Error('corrupt');
    });
  await run(Promise.allSettled(jobs.map(runJob)));

  expect(starts).toEqual(began);
});
