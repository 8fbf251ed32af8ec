import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTurns } from '#runtime/serve/node/turns.ts';

/** Gives a function that queues jobs of 1 ms, lets the sockets take a time, and says how many jobs the next slice runs. */
function slices() {
  let time = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => time);
  onTestFinished(() => clock.mockRestore());
  const turns = createTurns();
  return async (length, socketsMs) => {
    const waiting = { cluster: 'prod', since: time, deadline: time + 1e9 };
    const all = Array.from({ length }, () => turns.run(waiting, async () => time++));
    time += socketsMs;
    await nextTurn();
    const started = length - turns.backlog();
    await Promise.all(all);
    return started;
  };
}

it('a slice is short, and longer after the sockets took long', async () => {
  const slice = slices();
  expect([await slice(200, 0), await slice(200, 25)]).toEqual([2, 100]);
});

it('slices are long for a burst, not for a lasting overload, and again after a pause', async () => {
  const slice = slices();
  expect(await slice(2_100, 600)).toBe(2_002);
  expect(await slice(2_100, 600)).toBeLessThan(100);
  await slice(1, 600_000);
  expect(await slice(2_100, 600)).toBe(2_002);
});
