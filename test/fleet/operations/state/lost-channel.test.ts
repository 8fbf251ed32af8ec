/** A lost store does not give a promoted channel the policies that nobody has promoted. */
import { expect, it } from 'vitest';
import { diagnose, fleetStatus } from '#fleet/operations';
import { channelKey, clusterKey } from '#runtime/bundle';
import { policy } from '../../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { createWorld } from '../world.ts';

const STEPS = 'postern publish --channel late <folder>';

async function afterLoss(out = undefined) {
  const world = await createWorld({ prod: { channel: 'late' } });
  world.project.out = out;
  await world.sync([policy('old')], { out });
  for (const key of [clusterKey('prod'), channelKey('late')]) world.lost.add(key);
  world.writes.length = 0;
  return world;
}

it.each([
  ['its webhooks', () => undefined],
  ['its exported files', () => temporaryFolder('lost-channel')],
])('a sync stops at a cluster that shows the loss by %s, and status and doctor name the steps', async (_, folder) => {
  const out = folder();
  const world = await afterLoss(out);

  await expect(world.sync([policy('new')], { out })).rejects.toThrow(STEPS);
  expect(world.writes).toEqual([]);
  expect(JSON.stringify((await fleetStatus(world.fleet(), true)).clusters)).toContain(STEPS);
  expect(JSON.stringify((await diagnose(world.fleet())).clusters)).toContain(STEPS);
});

it('a sync for a new cluster does not make the lost channel either', async () => {
  const world = await afterLoss();
  world.project.clusters.other = { channel: 'late', labels: { new: 'yes' } };

  await expect(world.sync([policy('new')], { only: ['other'], noPublish: true })).rejects.toThrow(STEPS);
});
