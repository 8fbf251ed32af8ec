/** `POSTERN_TEST_SEED` chooses other seeds. */
import { expect, it } from 'vitest';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { simulateKeyChanges } from './key-changes.ts';

const firstSeed = Number(process.env['POSTERN_TEST_SEED'] ?? 1);

async function simulate(seeds, options = {}) {
  const happened = new Set();
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++)
    await simulateKeyChanges({ seed, steps: 80, count: (what) => happened.add(what), ...options });
  return [...happened];
}

it('after each step of a change of keys, a new instance denies the violator', { timeout: 600_000 }, async () => {
  expect(await simulate(RUNS_ALL ? 40 : 5)).toEqual(
    expect.arrayContaining([
      ...['promote', 'rollback', 'disconnect', 'reserve', 'resign', 'remove', 'leak'].map((step) => `${step} ok`),
      ...['resign killed', 'resign refused', 'remove refused', 'sync killed', 'sync refused'],
    ]),
  );
});

it('it notices a key that is removed while it is needed', { timeout: 120_000 }, async () => {
  await expect(simulate(5, { removesBlindly: true })).rejects.toThrow('a new instance does not deny');
});
