import { expect, it } from 'vitest';
import { readChannel } from '#runtime/bundle';
import { NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const selecting = (clusters) => [policy('all'), policy('maps', NOT_BAD, { clusters })];
const GUARDED = { allowAnyLoss: false };

/** `prod` follows the channel `slow`, to which a sync gives only labels. */
async function withLabels(labels) {
  const world = await createWorld({
    dev: { labels: { env: 'prod', tier: 'prod' } },
    prod: { channel: 'slow', labels: { env: 'prod' } },
  });
  await world.sync(selecting('env=prod'));
  world.project.clusters.prod.labels = labels;
  return { world, slow: async () => (await readChannel(world.store, 'slow')).channel };
}

it.each([
  { change: 'no new label', labels: { env: 'prod' }, revision: 1, warnings: [] },
  { change: 'a further label', labels: { env: 'prod', ring: '1' }, revision: 2, warnings: [] },
  {
    change: 'a label that is renamed with its selector',
    labels: { tier: 'prod' },
    selector: 'tier=prod',
    revision: 1,
    warnings: [/prod: it keeps its old labels/],
  },
])(
  'with $change, the channel is at revision $revision',
  async ({ labels, selector = 'env=prod', revision, warnings }) => {
    const { world, slow } = await withLabels(labels);

    const result = await world.sync(selecting(selector), GUARDED);

    expect(result.warnings).toEqual(warnings.map((text) => expect.stringMatching(text)));
    expect((await slow()).revision).toBe(revision);
    expect(result.moves.some(({ intent }) => intent.channel === 'slow')).toBe(revision > 1);
  },
);

it('a label that costs a Deny binding needs --allow-any-loss', async () => {
  const { world, slow } = await withLabels({});

  await expect(world.sync(selecting('env=prod'), GUARDED)).rejects.toThrow('prod would lose the Deny binding maps');
  await world.sync(selecting('env=prod'));
  expect((await slow()).relabels).toBe(true);
});

it('labels that were rolled back need --republish', async () => {
  const { world } = await withLabels({ env: 'prod', ring: '1' });
  await world.sync(selecting('env=prod'));
  await world.move({ kind: 'rollback', channel: 'slow' });

  expect((await world.sync(selecting('env=prod'))).withheld).toMatch(/the labels of prod.*`postern sync --republish`/);
  expect((await world.sync(selecting('env=prod'), { republishes: true })).withheld).toBeUndefined();
});
