/** A sync while the file of one cluster has an error. */
import { beforeEach, expect, it } from 'vitest';
import { policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';

const FAILURE = 'clusters/prod.yaml: unknown field';
const POLICIES = [policy('maps')];

let fleet: Awaited<ReturnType<typeof exportedFleet>>;

beforeEach(async () => {
  fleet = await exportedFleet({ dev: { kubernetes: '1.36' } });
  await fleet.join();
  await fleet.sync(POLICIES);

  const { project } = fleet.world;
  delete project.clusters.prod;
  project.broken = new Map([['prod', FAILURE]]);
});

it('fails for that cluster alone', async () => {
  expect(await fleet.sync(POLICIES, {}, {}, 'prod')).toMatchObject({ failure: FAILURE });
  expect((await fleet.sync(POLICIES, {}, {}, 'dev')).failure).toBeUndefined();
});

it("stops if only that file asks for the release's image, without which the others would lose their senders", async () => {
  delete fleet.world.project.image;
  fleet.world.writes.length = 0;

  await expect(fleet.sync(POLICIES)).rejects.toThrow(FAILURE);
  expect(fleet.world.writes.filter((write) => write.includes('clusters/'))).toEqual([]);
});
