/** No format is published that a cluster's sender or local copy cannot read. */
import { describe, expect, it } from 'vitest';
import { changeCluster, connectCluster, fleetStatus, syncFleet, undeclaredClusters } from '#fleet/operations';
import { olderReaderIn } from '#fleet/operations/publish/older-readers.ts';
import { bundleFormatOf, moveChannel, pinFor, readChannel } from '#runtime/bundle';
import { build, exception, mutation, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';

const PLAIN = [policy('maps'), mutation('mark')];
/** An exception from a mutation needs format 8. */
const NEWER = [...PLAIN, exception('legacy', { mutations: ['mark'], expires: '2099-01-01' })];

/** A channel states no `bundleFormat` up to 3. */
const channelFormatOf = ({ bundleFormat = 3 }) => bundleFormat;

async function fleetWith(formats, joining = {}) {
  const fleet = await exportedFleet({ prod: { failClosed: false, prefilter: false } });
  const { world, out } = fleet;
  await fleet.join(joining);
  await fleet.sync([...PLAIN, policy('deleted')]);
  await fleet.reportFormats(formats);

  const channelOf = async (name) => (await readChannel(world.store, name)).channel;
  return {
    ...fleet,
    sync: async (manifests, more) =>
      syncFleet(fleet.ci(), { ...(await build(manifests)), out, allowDeletion: true, ...more }),
    /** That of `stable`, and the newest that a reader in prod needs. */
    async formats() {
      const cluster = await fleet.document();
      const channel = await channelOf(cluster.channel);
      const pins = cluster.routings.map(({ routing }) => pinFor(channel, 'prod', cluster, routing));
      const bundles = await Promise.all(pins.map(({ digest }) => fleet.ci().archive.policies(digest)));
      return [
        channelFormatOf(await channelOf('stable')),
        Math.max(channelFormatOf(channel), ...bundles.map(bundleFormatOf)),
      ];
    },
  };
}

it.each([
  ['sender', { sender: 7 }],
  ['local copy', { server: 7 }],
])('a sync holds the format back for an older %s, and delivers the new image', async (reader, reported) => {
  const { world, sync, formats, textOf, reportFormats } = await fleetWith(reported, { wantsLocalCopy: true });
  world.project.image = 'postern:2';

  const text = `deploy first: these policies need store format 8, which the ${reader} of prod cannot read`;
  for (const more of [{ isDryRun: true }, { isShadow: true }, {}])
    expect((await sync(NEWER, more)).withheld).toContain(text);
  await expect(world.publish(NEWER)).rejects.toThrow(text);
  expect(await formats()).toEqual([3, 3]);
  expect(new Set((await textOf('facts.yaml')).match(/postern:\d/g))).toEqual(new Set(['postern:2']));
  expect((await sync(PLAIN)).withheld).toBeUndefined();

  await reportFormats({});
  await sync(NEWER);
  expect(await formats()).toEqual([8, 8]);
});

it.each([
  ['sync', ({ sync }) => sync(NEWER)],
  ['publish', ({ world }) => world.publish(NEWER)],
])('a silent cluster blocks no %s, and stays in its channel', async (_, publish) => {
  const fleet = await fleetWith({ sender: 7 });
  fleet.world.tick(3_600);

  await publish(fleet);
  expect([await fleet.formats(), (await fleet.document()).channel]).toEqual([[8, 8], 'stable']);
});

it('a rollback to a newer format does not wait', async () => {
  const { world, sync, formats, reportFormats } = await fleetWith({});
  await sync(NEWER);
  await sync(PLAIN);
  await reportFormats({ sender: 7 });

  await world.move({ kind: 'rollback' });
  expect(await formats()).toEqual([8, 8]);
});

describe('a cluster that is stored on a holding channel', () => {
  /** Its own channel has meanwhile got `manifests`. */
  async function heldFleet(manifests = NEWER) {
    const fleet = await fleetWith({});
    const { world, document } = fleet;
    const { revision: _, createdAt, ...content } = (await readChannel(world.store, 'stable')).channel;
    await moveChannel(world.store, 'stable.held-at-1', undefined, content, createdAt);
    const held = await document();
    await changeCluster(world.store, 'prod', held, { ...held, channel: 'stable.held-at-1' });
    await world.publish(manifests);
    return fleet;
  }

  it.each([
    ['a sync', ({ sync }) => sync(NEWER)],
    ['`connect`', ({ world }) => connectCluster(world.fleet(), 'prod', {})],
  ])('returns to its own at %s, although a binding was deleted there', async (_, run) => {
    const fleet = await heldFleet();
    expect(await fleet.verdicts()).toEqual(['admitted', 'denied']);

    await run(fleet);
    const { channels } = await fleetStatus(fleet.ci(), false);
    expect([(await fleet.document()).channel, Object.keys(channels)]).toEqual(['stable', ['stable']]);
  });

  it('does not lose a Deny binding by a selector that has changed meanwhile', async () => {
    const mistyped = [policy('maps', undefined, { clusters: 'env=pord' }), ...NEWER.slice(1)];
    const { sync, document } = await heldFleet(mistyped);

    await expect(sync(mistyped)).rejects.toThrow('prod would lose the Deny binding maps');
    await sync(mistyped, { allowAnyLoss: true });
    expect((await document()).channel).toBe('stable');
  });

  it('is adopted for its own channel', async () => {
    const { world, ci } = await heldFleet();
    delete world.project.clusters.prod;

    expect((await undeclaredClusters(ci())).prod).not.toHaveProperty('channel');
  });
});

it.each([
  { pods: 'that read just this format', reported: { sender: 8, server: 8 }, older: undefined },
  { pods: 'that are both older', reported: { sender: 7, server: 7 }, older: 'the sender and local copy of prod' },
  { pods: 'whose server states no format', reported: { server: 'unstated' }, older: 'the local copy of prod' },
  { pods: 'without a local copy', reported: { server: 7 }, wantsLocalCopy: false, older: undefined },
])('of Pods $pods, too old for format 8 is: $older', async ({ reported, wantsLocalCopy = true, older }) => {
  const { ci, document } = await fleetWith(reported, { wantsLocalCopy });

  expect(await olderReaderIn(ci(), 'prod', await document(), 8)).toBe(older);
});

it('a sender that has never reported holds nothing back', async () => {
  const { join, sync, ci, document } = await exportedFleet();
  await join();
  await sync(PLAIN);

  expect(await olderReaderIn(ci(), 'prod', await document(), 8)).toBeUndefined();
});
