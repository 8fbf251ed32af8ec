import { expect, it } from 'vitest';
import { sharesOf } from '#runtime/serve/decider/memory.ts';

const BUDGET = 64 * 2 ** 20;

it("the shares of a Worker's 64 MB leave an eighth for the rest", () => {
  const total = Object.values(sharesOf(BUDGET)).reduce((sum, share) => sum + share);

  expect(total).toBeLessThanOrEqual(BUDGET * (7 / 8));
  expect(total, 'most of the budget is used').toBeGreaterThan(BUDGET * (3 / 4));
});

it('each share grows with the budget', () => {
  const [small, large] = [sharesOf(BUDGET), sharesOf(2 * BUDGET)];

  for (const [name, share] of Object.entries(small)) expect(large[name], name).toBeGreaterThan(share);
});
