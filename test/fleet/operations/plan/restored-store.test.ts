/** After a restore of the bucket, a sync does not take a promoted policy from a cluster. */
import { describe, expect, it } from 'vitest';
import { readCluster } from '#fleet/operations';
import { installedIn } from '#fleet/operations/objects/installed.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const OLD = [policy('maps')];
const NEW = [...OLD, policy('secrets', NOT_BAD, { resources: ['secrets'] })];
const LEFT_ALONE = expect.stringMatching(
  /newer than the store.*`postern sync .*--no-publish --allow-any-loss`.*recovery\.md/,
);
const PLAIN = { allowAnyLoss: false };

/** Copies the bucket, and returns a function that puts the copy back. */
async function backUp(world) {
  const keys = await world.bucket.list('');
  const backup = await Promise.all(keys.map(async (key) => [key, (await world.bucket.get(key)).bytes]));
  return async () => {
    Object.assign(world.bucket, memoryStore());
    for (const [key, bytes] of backup) await world.bucket.putIfAbsent(key, bytes);
    world.app = world.startFunction();
    world.writes.length = 0;
  };
}

async function restoredAfterPromotion() {
  const world = await createWorld({ prod: { channel: 'late' }, dev: {} });
  await world.sync(OLD);
  const restore = await backUp(world);
  await world.sync(NEW);
  await world.move({ kind: 'promote', from: 'stable', channel: 'late' });
  await world.sync(NEW);
  await restore();
  return world;
}

const failuresOf = ({ clusters }) => clusters.map(({ failure }) => failure);

describe('a direct sync', () => {
  it('does not go back to a token that was revoked since the backup', async () => {
    const world = await createWorld({ prod: {} });
    const tokensInUse = async () => (await installedIn(world.cluster('prod').client, 'prod')).tokenDigests;
    await world.sync(OLD);
    const [revoked] = await tokensInUse();
    const restore = await backUp(world);
    await world.sync(OLD, { rotates: true });
    await restore();

    expect(failuresOf(await world.sync(OLD, PLAIN))).toEqual([undefined]);

    const { tokens } = await readCluster(world.store, 'prod');
    expect(tokens).toEqual(await tokensInUse());
    expect(tokens).not.toContain(revoked);
  });

  it.each([
    ['that publishes to the other channel', {}, [LEFT_ALONE, undefined]],
    ['that publishes nothing', { noPublish: true }, [LEFT_ALONE, LEFT_ALONE]],
    ['of a shadow', { isShadow: true }, [LEFT_ALONE, LEFT_ALONE]],
    ['in a dry run', { isDryRun: true }, [LEFT_ALONE, undefined]],
  ])('%s leaves the cluster alone, each time', async (_, flags, failures) => {
    const world = await restoredAfterPromotion();

    for (const _run of [1, 2]) expect(failuresOf(await world.sync(NEW, { ...PLAIN, ...flags }))).toEqual(failures);
    expect(world.writes.filter((write) => write.includes('prod'))).toEqual([]);
    expect(await world.verdict('prod', 'Secret', 'bad')).not.toBe('admitted');
  });

  it('ends the steps of a recovery with --allow-any-loss', async () => {
    const world = await restoredAfterPromotion();
    for (const channel of ['stable', 'late']) await world.publish(NEW, { channel });

    expect(failuresOf(await world.sync(NEW, { noPublish: true }))).toEqual([undefined, undefined]);
    expect(await world.verdict('prod', 'Secret', 'bad')).toBe('denied');
  });

  it('still opens a cluster in an outage', async () => {
    const world = await restoredAfterPromotion();
    Object.assign(world.project.clusters.prod, { failClosed: false, prefilter: false });
    world.app = undefined;

    await world.sync(NEW, { ...PLAIN, noPublish: true });
    expect(await world.verdict('prod', 'Secret', 'bad')).toBe('admitted');
  });

  it('goes on after a lost bucket, also if its first run has failed', async () => {
    const world = await createWorld({ prod: {} });
    const empty = await backUp(world);
    await world.sync(OLD);
    await world.sync(NEW);
    await empty();
    await world.publish(OLD);

    world.cluster('prod').isCutOff = true;
    await world.sync(OLD, { ...PLAIN, noPublish: true });
    world.cluster('prod').isCutOff = false;
    expect(failuresOf(await world.sync(OLD, { ...PLAIN, noPublish: true }))).toEqual([undefined]);
  });
});

it('an export keeps its files until the steps of a recovery', async () => {
  const { world, join, declare, sync, deliver, deliverInStages, textOf } = await exportedFleet();
  await join();
  declare({ channel: 'late' });
  await deliverInStages(OLD);
  const restore = await backUp(world);
  await world.publish(NEW, { channel: 'late' });
  await deliverInStages(NEW);
  const files = await textOf('webhooks.yaml');
  await restore();

  expect([(await sync(NEW, PLAIN)).failure, await textOf('webhooks.yaml')]).toEqual([LEFT_ALONE, files]);

  await world.publish(NEW, { channel: 'late' });
  expect((await sync(NEW, { noPublish: true })).failure).toBeUndefined();
  await deliver();
  expect([await world.verdict('prod', 'Secret', 'bad'), (await sync(NEW, PLAIN)).failure]).toEqual([
    'denied',
    undefined,
  ]);
});
