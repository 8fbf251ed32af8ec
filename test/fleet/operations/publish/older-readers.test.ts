/** No format is published that a cluster's sender or local copy cannot read. */
import { expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { connectCluster, fleetStatus, syncFleet, undeclaredClusters } from '#fleet/operations';
import { olderReaderIn } from '#fleet/operations/publish/older-readers.ts';
import { bundleFormatOf, pinFor, readChannel } from '#runtime/bundle';
import { build, exception, mutation, NATIVE, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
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
])('a silent cluster blocks no %s, keeps what it can read, and follows once it can', async (_, publish) => {
  const fleet = await fleetWith({ sender: 7 });
  const { world, sync, formats, reportFormats } = fleet;
  const held = expect.stringContaining('prod keeps its policies');
  world.tick(3_600);

  expect((await sync(NEWER, { isDryRun: true })).warnings).toContainEqual(held);
  expect((await fleet.document()).channel).toBe('stable');

  await publish(fleet);
  world.app = fleet.start();
  expect([await formats(), await fleet.verdicts()]).toEqual([
    [8, 3],
    ['admitted', 'denied'],
  ]);

  // It is back, with its old sender.
  await reportFormats({ sender: 7 });
  world.project.image = 'postern:2';
  expect((await sync(NEWER)).warnings).toContainEqual(held);
  expect(await formats()).toEqual([8, 3]);
  expect(await fleet.status()).toMatchObject({ state: 'pending', olderPods: expect.stringContaining('is older') });
  expect(await fleet.textOf('facts.yaml')).toContain('postern:2');

  await reportFormats({});
  await sync(NEWER);
  await fleet.deliver();
  const { channels, healthy } = await fleetStatus(fleet.ci(), true);
  expect([await formats(), Object.keys(channels), healthy]).toEqual([[8, 8], ['stable'], true]);
});

it('a sync that lacks a right holds no cluster, and with the right it does', async () => {
  const { world, prod, formats } = await fleetWith({ sender: 7 });
  const held = expect.stringContaining('prod keeps its policies');
  const { checkRights } = prod.client;
  prod.client.checkRights = () => Promise.reject(new ClusterError('forbidden', 'forbidden'));
  world.tick(3_600);
  world.writes.length = 0;

  const { withheld, warnings } = await world.sync(NEWER);
  expect([withheld, world.writes]).toEqual([expect.stringContaining('nothing was changed'), []]);
  expect(warnings).not.toContainEqual(held);

  prod.client.checkRights = checkRights;
  expect((await world.sync(NEWER)).warnings).toContainEqual(held);
  expect(await formats()).toEqual([8, 3]);
});

it('a silent cluster that changes to a channel it can read needs the rights for that, and is not held', async () => {
  const { world, prod, document } = await fleetWith({ sender: 7 });
  await world.publish([...PLAIN, policy('copied', NOT_BAD, NATIVE)], { channel: 'late' });
  world.project.clusters.prod.channel = 'late';
  world.project.clusters.dev = {};
  const { checkRights } = prod.client;
  prod.client.checkRights = async (objects) => {
    if (objects.some(({ kind }) => kind === 'ValidatingAdmissionPolicy'))
      throw new ClusterError('forbidden', 'forbidden');
  };
  world.tick(3_600);
  world.writes.length = 0;

  expect([(await world.sync(NEWER)).withheld, world.writes]).toEqual([expect.stringContaining('lacks rights'), []]);

  prod.client.checkRights = checkRights;
  for (const isDryRun of [true, false])
    expect(String((await world.sync(NEWER, { isDryRun })).warnings)).not.toContain('keeps its policies');
  expect((await document()).channel).toBe('late');
});

it('a sync that is killed at any write leaves the silent cluster what it can read, and the next one ends it', async () => {
  for (let lastWrite = 1, isKilled = true; isKilled; lastWrite++) {
    const { world, sync, formats, verdicts } = await fleetWith({ sender: 7 });
    world.tick(3_600);
    world.writes.length = 0;
    world.beforeWrite = () => world.writes.length >= lastWrite && Promise.reject(new Error('killed'));

    await sync(NEWER).catch(() => undefined);
    isKilled = world.writes.length >= lastWrite;
    expect([(await formats())[1], await verdicts()]).toEqual([3, ['admitted', 'denied']]);

    world.beforeWrite = () => undefined;
    await sync(NEWER);
    expect(await formats()).toEqual([8, 3]);
  }
});

it('a cluster does not join a channel that it cannot read', async () => {
  const { sync, formats, declare } = await fleetWith({ sender: 7 });
  declare({ channel: 'late' });

  await sync(NEWER);
  expect(await formats()).toEqual([3, 3]);
});

it('a rollback to a newer format does not wait, and leaves the cluster what it can read', async () => {
  const { world, sync, formats, reportFormats } = await fleetWith({});
  await sync(NEWER);
  await sync(PLAIN);
  await reportFormats({ sender: 7 });

  expect((await world.move({ kind: 'rollback' })).held).toMatchObject([{ cluster: 'prod' }]);
  expect(await formats()).toEqual([8, 3]);
});

it('a held cluster does not lose a Deny binding by a selector that has changed meanwhile', async () => {
  const { world, sync, reportFormats, document } = await fleetWith({ sender: 7 });
  const mistyped = [policy('maps', undefined, { clusters: 'env=pord' }), ...NEWER.slice(1)];
  world.tick(3_600);
  await sync(NEWER);
  await world.publish(mistyped, { allowRemoval: false });
  await reportFormats({});

  await expect(sync(mistyped)).rejects.toThrow('prod would lose the Deny binding maps');
  await sync(mistyped, { allowRemoval: true });
  expect((await document()).channel).toBe('stable');
});

it('`connect` leaves a held cluster what it can read, and moves it back once it has reported', async () => {
  const { world, sync, formats, reportFormats } = await fleetWith({ sender: 7 });
  world.tick(3_600);
  await sync(NEWER);

  await connectCluster(world.fleet(), 'prod', {});
  expect(await formats()).toEqual([8, 3]);

  await reportFormats({});
  await connectCluster(world.fleet(), 'prod', {});
  expect(await formats()).toEqual([8, 8]);
});

it('a held cluster is adopted for its own channel, not for the one that holds it', async () => {
  const { world, sync, ci } = await fleetWith({ sender: 7 });
  world.tick(3_600);
  await sync(NEWER);
  delete world.project.clusters.prod;

  expect((await undeclaredClusters(ci())).prod).not.toHaveProperty('channel');
});

it('a sync says that it holds a cluster which postern.yaml lacks', async () => {
  const { world, sync, document } = await fleetWith({ sender: 7 });
  world.tick(3_600);
  world.project.clusters = { dev: {} };

  expect((await sync(NEWER)).warnings).toContainEqual(expect.stringContaining('prod keeps its policies'));
  expect((await document()).channel).toBe('stable.held-at-1');
});

it.each([
  { pods: 'that read just this format', reported: { sender: 8, server: 8 }, older: undefined },
  { pods: 'that are both older', reported: { sender: 7, server: 7 }, older: 'the sender and local copy of prod' },
  { pods: 'whose server states no format', reported: { server: 'unstated' }, older: 'the local copy of prod' },
  { pods: 'without a local copy', reported: { server: 7 }, wantsLocalCopy: false, older: undefined },
])('of Pods $pods, too old for format 8 is: $older', async ({ reported, wantsLocalCopy = true, older }) => {
  const { ci, document } = await fleetWith(reported, { wantsLocalCopy });

  expect((await olderReaderIn(ci(), 'prod', await document(), 8))?.text).toBe(older);
});

it('a sender that has never reported holds nothing back', async () => {
  const { join, sync, ci, document } = await exportedFleet();
  await join();
  await sync(PLAIN);

  expect(await olderReaderIn(ci(), 'prod', await document(), 8)).toBeUndefined();
});
