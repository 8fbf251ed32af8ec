import { expect, it } from 'vitest';
import { createMemoryBudget } from '#runtime/serve/http/memory-budget.ts';

/** A room, and its bodies: they end when they are told to. Nobody waits for longer than a moment. */
function roomOf(size: number) {
  const room = createMemoryBudget(size, Date.now);
  return (cluster: string, bytes: number, patience = 0) => {
    let end = (): void => {};
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    });
    const held = room.reserve(cluster, bytes, Date.now() + patience, () => ended.then(() => 'decided'));
    return { held, end };
  };
}

it('a cluster leaves as much room as it takes', async () => {
  const hold = roomOf(100);
  const first = hold('a', 40);
  expect(await hold('a', 11).held).toBeUndefined();
  const second = hold('b', 30);
  expect(await hold('b', 1).held).toBeUndefined();
  const third = hold('c', 12);
  for (const { end } of [first, second, third]) end();
  expect(await Promise.all([first.held, second.held, third.held])).toEqual(['decided', 'decided', 'decided']);
});

it('bodies that are larger than the room come one at a time, beside small ones', async () => {
  const hold = roomOf(100);
  const all = [hold('a', 1), hold('a', 200), hold('b', 1)];
  expect(await hold('c', 200).held).toBeUndefined();
  for (const { end } of all) end();
  expect(await Promise.all(all.map(({ held }) => held))).toEqual(['decided', 'decided', 'decided']);
});

it('a body waits until there is room', async () => {
  const hold = roomOf(100);
  const first = hold('a', 40);
  const next = hold('a', 40, 10_000);
  first.end();
  next.end();
  expect(await next.held).toBe('decided');
});

it('a wait ends although the clock stands still', async () => {
  const room = createMemoryBudget(100, () => 0);
  const second = () => room.reserve('a', 40, 50, async () => 'decided');
  expect(await room.reserve('a', 40, 0, second)).toBeUndefined();
});
