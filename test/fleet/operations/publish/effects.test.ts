import { beforeEach, expect, it } from 'vitest';
import { connectCluster, outdatedFilters } from '#fleet/operations';
import { bundleKey, clusterKey, toBytes } from '#runtime/bundle';
import {
  add,
  mutation,
  NATIVE,
  NOT_BAD,
  object,
  patching,
  policy,
  withParam,
} from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const MAPS = policy('maps');
const SECRETS = policy('secrets', NOT_BAD, { resources: ['secrets'] });
const EDITED = policy('maps', 'true');

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld();
  await world.publish([MAPS]);
  await world.connect('prod');
});

it.each([
  { change: 'another expression', manifests: [EDITED], effects: { pending: [], nativeCopiesDue: [] } },
  { change: 'a shadow that the webhooks cover', manifests: [EDITED], shadow: true, effects: { pending: [] } },
  { change: 'a shadow for other requests', manifests: [MAPS, SECRETS], shadow: true, effects: { pending: ['prod'] } },
  { change: 'a native copy', manifests: [policy('maps', NOT_BAD, NATIVE)], effects: { nativeCopiesDue: ['prod'] } },
])('$change leaves $effects', async ({ manifests, shadow, effects }) => {
  expect(await world.publish(manifests, shadow && { candidate: { shadow } })).toMatchObject(effects);
});

it('a cluster of another channel is not affected', async () => {
  expect(await world.publish([SECRETS], { channel: 'lab' })).toMatchObject({ pending: [], pins: [] });
});

it('a cluster is confirmed once its newest webhooks were seen', async () => {
  await world.publish([MAPS, SECRETS]);
  await world.connect('prod');
  expect((await world.publish([EDITED, SECRETS])).unconfirmed).toEqual(['prod']);

  await connectCluster(world.fleet(), 'prod', {});
  expect((await world.publish([MAPS, SECRETS])).unconfirmed).toEqual([]);
});

it('clusters with equal pins share one, and a cluster with a damaged document keeps its own', async () => {
  await world.connect('dev');
  const { channel: before } = await world.publish([EDITED]);
  expect(before.pins.map(({ clusters }) => clusters)).toEqual([['dev', 'prod']]);

  const { etag } = await world.bucket.get(clusterKey('dev'));
  await world.bucket.putIfMatch(clusterKey('dev'), toBytes('damaged'), etag);
  const { channel } = await world.publish([MAPS]);

  expect(channel.pins).toMatchObject([
    { clusters: ['prod'], digest: channel.digest },
    { clusters: ['dev'], digest: before.digest },
  ]);
});

it('two params of one name for a cluster stop a publish', async () => {
  const param = (clusters) => object('ConfigMap', 'limits', 'shop', { annotations: { 'postern/clusters': clusters } });
  const limited = policy('maps', NOT_BAD, withParam({ name: 'limits', namespace: 'shop' }));

  await expect(world.publish([limited, param('!env'), param('!tier')])).rejects.toThrow('to the cluster `prod`');

  // They did not conflict for any cluster when they were published, and a rollback is never refused.
  await world.publish([limited, param('env'), param('tier')]);
  await world.publish([MAPS]);
  await world.connect('both', { labels: { env: 'a', tier: 'b' } });
  expect((await world.move({ kind: 'rollback' })).restored.revision).toBe(2);
});

it("a canary is published although the channel's own bundle is lost", async () => {
  await world.connect('dev');
  world.lost.add(bundleKey((await world.publish([MAPS])).channel.digest));

  expect((await world.publish([EDITED], { candidate: { clusters: ['dev'] } })).channel.revision).toBe(2);
});

it.each([
  { mutateFirst: true, warnings: [{ code: 'changes-placeholder' }] },
  { mutateFirst: false, warnings: [] },
])(
  "with `mutateFirst: $mutateFirst`, a mutation of Istio's placeholder gets $warnings",
  async ({ mutateFirst, warnings }) => {
    await world.connect('prod', { mutateFirst });

    expect((await world.publish([mutation('image-mirror')])).diagnostics).toMatchObject(warnings);
  },
);

it("a mutation of a field that the cluster's version lacks gets one warning", async () => {
  for (const name of ['old', 'older']) {
    world.cluster(name).kubernetes = '1.32';
    await world.connect(name);
  }

  const { diagnostics } = await world.publish([
    patching('users', add('/spec/hostUsers', 'false'), { resources: ['pods'] }),
  ]);

  expect(diagnostics).toMatchObject([{ code: 'field-not-in-cluster' }]);
});

it.each([
  {
    move: 'that switches a binding to Warn',
    manifests: [policy('maps', NOT_BAD, { binding: { validationActions: ['Warn'] } })],
    outdated: ['filtered'],
  },
  { move: 'that changes nothing', manifests: [MAPS], outdated: [] },
  { move: 'that leaves the cluster pending', manifests: [SECRETS], outdated: [] },
  { move: 'of another channel', manifests: [SECRETS], channel: 'lab', outdated: [] },
])(
  'after a move $move, the prefilter is out of date in $outdated',
  async ({ manifests, channel = 'stable', outdated }) => {
    await world.connect('filtered', { prefilter: true });

    expect(await outdatedFilters(world.fleet(), await world.publish(manifests, { channel }))).toEqual(outdated);
  },
);
