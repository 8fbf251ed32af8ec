import { afterEach, expect, it, vi } from 'vitest';
import { createMemoryBudget } from '#runtime/serve/http/memory-budget.ts';

afterEach(() => void vi.useRealTimers());
const never = () => new Promise(() => undefined);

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

it('a request that never ends loses its share of the memory after 40 seconds', async () => {
  let time = 0;
  const room = createMemoryBudget(100, () => time);
  void room.reserve('prod', 40, 0, never);
  const next = () => room.reserve('prod', 40, 0, async () => 'done');
  time = 40_000;
  expect(await next()).toBeUndefined();
  time += 1;
  expect(await next()).toBe('done');
});

it.each([
  { bytes: 10, fits: true },
  { bytes: 11, fits: false },
])('a cluster with 40 of 100 bytes gets $bytes more: $fits', async ({ bytes, fits }) => {
  const budget = createMemoryBudget(100, () => 0);
  void budget.reserve('prod', 40, 0, never);
  expect(await budget.reserve('prod', bytes, 0, async () => true)).toBe(fits || undefined);
});

it('a request that ends after it has lost its share does not free that twice', async () => {
  let time = 0;
  const budget = createMemoryBudget(100, () => time);
  await budget.reserve('prod', 40, 0, async () => {
    time += 40_001;
    void budget.reserve('prod', 40, 0, never);
  });
  expect(await budget.reserve('prod', 40, 0, async () => 'done')).toBeUndefined();
});

it.each([
  { name: 'runs', timeAfter: (waitedMs) => 1_000 + waitedMs, endsAfterMs: 100 },
  { name: 'stands still', timeAfter: () => 1_000, endsAfterMs: 100 },
  { name: 'jumps to the deadline', timeAfter: (waitedMs) => (waitedMs > 0 ? 1_100 : 1_000), endsAfterMs: 20 },
])('a wait for room ends after $endsAfterMs ms if the clock $name', async ({ timeAfter, endsAfterMs }) => {
  vi.useFakeTimers({ now: 0 });
  const budget = createMemoryBudget(100, () => timeAfter(Date.now()));
  void budget.reserve('prod', 40, 0, never);

  let endedAt = null;
  void budget.reserve('prod', 40, 1_100, never).then(() => {
    endedAt = Date.now();
  });
  await vi.advanceTimersByTimeAsync(1_000);
  expect(endedAt).toBe(endsAfterMs);
});
