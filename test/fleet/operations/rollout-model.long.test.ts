/** `POSTERN_TEST_STEPS` and `POSTERN_TEST_SEED` make it longer, or another one. `test/cluster/fleet/model.cluster.ts` has a real API server. */
import { expect, it } from 'vitest';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { checkRollouts } from './model.ts';
import { STORED } from './model-steps.ts';
import { createWorld } from './world.ts';

const steps = Number(process.env['POSTERN_TEST_STEPS'] ?? (RUNS_ALL ? 200 : 80));
const seed = Number(process.env['POSTERN_TEST_SEED'] ?? 1);

async function open() {
  const world = await createWorld();
  for (const name of ['one', 'two']) world.cluster(name).put(...STORED);
  return world;
}

it('after any sequence of operations, each cluster enforces exactly one published revision', {
  timeout: 120_000 + 1_000 * steps,
}, async () => {
  const counts = await checkRollouts({ steps, seed, open });
  console.log(JSON.stringify(counts));
  for (const what of ['pending', 'current', 'denied', 'promote', 'rollback', 'rotate'])
    expect(counts[what], what).toBeGreaterThan(0);
});

it('the model finds the fault of b642035, whose webhooks always got the newest bundle', {
  timeout: 120_000,
}, async () => {
  const withoutRoutings = async () => {
    const world = await open();
    for (const cluster of world.clusters.values()) {
      const { put } = cluster;
      const stripped = (one) =>
        JSON.stringify(one)
          .replace(/routing-\w+(\.open)?\.?/g, '')
          .replaceAll('ate/"', 'ate"');
      cluster.put = (...objects) => put(...objects.map((one) => JSON.parse(stripped(one))));
    }
    return world;
  };
  await expect(checkRollouts({ steps: 400, seed: 1, open: withoutRoutings, readsProbe: false })).rejects.toThrow(
    /wrong (admit|refusal)/,
  );
});
