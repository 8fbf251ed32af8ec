/** A param in a file hides those that its binding has read from the cluster. */
import { describe, expect, it } from 'vitest';
import { object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const SELECTOR = { matchLabels: { rule: 'names' } };
const reading = (paramRef) =>
  policy(
    'names',
    'object.metadata.name != params.data.name',
    withParam({ parameterNotFoundAction: 'Allow', ...paramRef }),
  );
const param = (name, forbidden = name, namespace = 'default') =>
  object('ConfigMap', name, namespace, { labels: SELECTOR.matchLabels, data: { name: forbidden } });

const BY_LABEL = reading({ namespace: 'default', selector: SELECTOR });
const LOSS = 'prod would lose the param ConfigMap default/one of binding names';
const PLAIN = { allowAnyLoss: false, allowDeletion: true };

/** The cluster has the param `one`, and gets snapshots. */
async function worldWith(manifests) {
  const world = await createWorld({ prod: { facts: 'snapshot' } });
  world.cluster('prod').put(param('one'));
  await world.sync([manifests]);
  world.writes.length = 0;
  return world;
}

describe('a direct sync', () => {
  it.each([
    ['another one with the label', BY_LABEL, param('two')],
    ["another one in a request's namespace", reading({ selector: SELECTOR }), param('two')],
    ['one of the same name, with other values', reading({ namespace: 'default', name: 'one' }), param('one', 'other')],
  ])('stops for %s, and writes nothing', async (_, manifests, inFile) => {
    const world = await worldWith(manifests);

    for (const isDryRun of [true, false])
      await expect(world.sync([manifests, inFile], { ...PLAIN, isDryRun })).rejects.toThrow(LOSS);
    expect(world.writes).toEqual([]);
  });

  it.each([
    ["a copy of the cluster's", BY_LABEL, [BY_LABEL, param('one'), param('two')]],
    [
      'one in another namespace',
      reading({ selector: SELECTOR }),
      [reading({ selector: SELECTOR }), param('two', 'two', 'shop')],
    ],
    ['one that the binding names instead', BY_LABEL, [reading({ namespace: 'default', name: 'two' }), param('two')]],
  ])('goes on for %s', async (_, before, after) => {
    const world = await worldWith(before);

    const { clusters, warnings } = await world.sync(after, PLAIN);
    expect([clusters[0].enforcing, clusters[0].loses, String(warnings)]).toEqual([
      2,
      [],
      expect.not.stringContaining('hide'),
    ]);
  });

  it('shows the loss with --allow-any-loss, and asks only once', async () => {
    const world = await worldWith(BY_LABEL);

    expect((await world.sync([BY_LABEL, param('two')])).clusters[0].loses).toEqual([
      'ConfigMap default/one of the cluster',
    ]);
    expect((await world.sync([BY_LABEL, param('two'), param('three')], PLAIN)).clusters[0].loses).toEqual([]);
  });

  it('only warns if it cannot read the params', async () => {
    const world = await worldWith(BY_LABEL);
    world.cluster('prod').isDown = true;

    const { warnings } = await world.sync([BY_LABEL, param('two')], { ...PLAIN, isDryRun: true });
    expect(warnings).toContainEqual(
      expect.stringContaining('prod: not checked whether a ConfigMap in your files hides'),
    );
  });
});

it('an export finds the loss in the snapshot', async () => {
  const { prod, join, sync, deliverInStages } = await exportedFleet();
  prod.put(param('one'));
  await join();
  await deliverInStages([BY_LABEL]);

  await expect(sync([BY_LABEL, param('two')], PLAIN)).rejects.toThrow(LOSS);
});
