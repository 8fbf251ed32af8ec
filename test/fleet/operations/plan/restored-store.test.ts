/** After a restore of the bucket, a cluster loses no promoted policy, and gets no revoked token back. */
import { describe, expect, it } from 'vitest';
import { connectCluster, disconnectCluster, readCluster, rotateToken } from '#fleet/operations';
import { installedIn } from '#fleet/operations/objects/installed.ts';
import { tokenDigest } from '#fleet/operations/tokens.ts';
import { createSigningKey, readSigningKey } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld, fileOf } from '../world.ts';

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

describe('connect', () => {
  const warningsOf = ({ plan }) => plan.diagnostics.filter(({ code }) => code === 'unknown-token');
  const acceptedBy = async (world) => (await readCluster(world.store, 'prod')).tokens;

  /** Makes a backup of the bucket and of the webhooks, and then replaces the token. */
  async function rotatedSinceBackup() {
    const world = await createWorld();
    await world.publish(OLD);
    const first = await world.connect('prod');
    const restoreBucket = await backUp(world);
    const rotated = await rotateToken(world.fleet(), 'prod', {});
    world.cluster('prod').put(...fileOf(rotated));
    expect(await rotateToken(world.fleet(), 'prod', {})).toBe('ended');

    const restore = { bucket: restoreBucket, cluster: () => world.cluster('prod').put(...fileOf(first)) };
    return { world, restore, earlier: [first, rotated].map(({ plan }) => plan.secrets.token) };
  }

  it.each(['bucket', 'cluster'])('ends both earlier tokens after a restore of the %s, and says so', async (part) => {
    const { world, restore, earlier } = await rotatedSinceBackup();
    await restore[part]();

    const connected = await world.connect('prod');

    const { token } = connected.plan.secrets;
    expect(earlier).not.toContain(token);
    expect(await acceptedBy(world)).toEqual([tokenDigest(token)]);
    expect(warningsOf(connected)).toEqual([
      {
        severity: 'warning',
        code: 'unknown-token',
        message: expect.stringContaining('so it gets a new token'),
        help: expect.stringContaining('postern connect prod -o json'),
      },
    ]);
    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
  });

  it('keeps the new token if it runs again, before or after the webhooks have it', async () => {
    const { world, restore } = await rotatedSinceBackup();
    await restore.bucket();

    const unapplied = await connectCluster(world.fleet(), 'prod', {});
    const repeated = [await world.connect('prod'), await world.connect('prod')];

    const { token } = unapplied.plan.secrets;
    expect(repeated.map(({ plan }) => plan.secrets.token)).toEqual([token, token]);
    expect(repeated.flatMap(warningsOf)).toEqual([]);
    expect(await acceptedBy(world)).toEqual([tokenDigest(token)]);
  });

  it("does not go back to a sender's key of the former signing key", async () => {
    const world = await createWorld();
    await world.publish([policy('frozen', 'namespaceObject != null')]);
    const first = await world.connect('prod', { facts: 'snapshot' });
    const restore = await backUp(world);
    const signer = await readSigningKey(await createSigningKey());
    const rotated = await rotateToken(world.fleet({ signer }), 'prod', {});
    world.cluster('prod').put(...fileOf(rotated));
    await restore();

    const connected = await connectCluster(world.fleet({ signer }), 'prod', {});

    expect(connected.cluster.facts.key).toBe(rotated.cluster.facts.key);
    expect(connected.cluster.facts.key).not.toBe(first.cluster.facts.key);
  });

  it('keeps the token of a disconnected cluster that was connected again, while it has its old webhooks', async () => {
    const { world } = await rotatedSinceBackup();
    await disconnectCluster(world.fleet(), 'prod', undefined, true);

    const runs = [await connectCluster(world.fleet(), 'prod', {}), await connectCluster(world.fleet(), 'prod', {})];

    expect(runs[1].plan.secrets.token).toBe(runs[0].plan.secrets.token);
    expect(runs.flatMap(warningsOf)).toEqual([]);
  });

  it('keeps the token of a cluster that has no webhooks yet', async () => {
    const world = await createWorld();
    await world.publish(OLD);

    const runs = [await connectCluster(world.fleet(), 'prod', {}), await connectCluster(world.fleet(), 'prod', {})];

    expect(runs[1].plan.secrets.token).toBe(runs[0].plan.secrets.token);
  });

  it('keeps the token if one of two in the webhooks is known', async () => {
    const { world, restore, earlier } = await rotatedSinceBackup();
    const [present] = (await installedIn(world.cluster('prod').client, 'prod')).configurations;
    await restore.cluster();
    world.cluster('prod').put({ ...present, metadata: { name: 'admission' } });

    expect((await connectCluster(world.fleet(), 'prod', {})).plan.secrets.token).toBe(earlier[1]);
  });
});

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
