import { expect, it } from 'vitest';
import { factsBudget } from '#sender/memory.ts';

const MIB = 2 ** 20;

it.each([
  ['no limit is known', 0, 32],
  ['the limit is that of a cgroup without one', 2 ** 63, 32],
  ['the limit is below the default', 256 * MIB, 32],
  ['the limit is raised', 768 * MIB, 48],
  ['the limit would allow more than any function reads', 1_536 * MIB, 64],
])('where %s, the facts may have so many MiB', (_, limit, expected) => {
  expect(factsBudget(limit) / MIB).toBe(expected);
});
