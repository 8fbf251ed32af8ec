/** A sync reports what the API server has stored, and not what was sent. */
import { expect, it } from 'vitest';
import { fleetStatus } from '#fleet/operations';
import { exception, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const MAPS = policy('maps');

/** From now on, the cluster changes the configuration `postern` whenever somebody applies it. */
function rewriteWith(world, rewrite) {
  const { client } = world.cluster('prod');
  const { apply } = client;
  client.apply = (objects) =>
    apply(objects.map((object) => (object.webhooks && object.metadata.name === 'postern' ? rewrite(object) : object)));
}

const opening = (object) => ({
  ...object,
  webhooks: object.webhooks.map((one) => ({ ...one, failurePolicy: 'Ignore' })),
});
const labelling = (object) => ({
  ...object,
  metadata: { ...object.metadata, labels: { ...object.metadata.labels, a: 'b' } },
});

it.each([
  ['opens a webhook', opening, expect.stringContaining('(webhooks[0].failurePolicy'), 'failing'],
  ['only adds a label', labelling, undefined, 'enforcing'],
])('if a provider %s, the sync agrees with `status`', async (_, rewrite, failure, state) => {
  const world = await createWorld({ prod: {} });
  rewriteWith(world, rewrite);

  const [cluster] = (await world.sync([MAPS])).clusters;
  expect([cluster.failure, cluster.enforcing]).toEqual([failure, failure ? undefined : 1]);
  expect((await fleetStatus(world.fleet(), true)).clusters[0].state).toBe(state);
});

it('webhooks that are rewritten in an outage do not count as delivered', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([MAPS]);
  world.app = undefined;
  rewriteWith(world, opening);

  const urgent = exception('urgent', { policies: ['maps'], namespaces: ['default'], expires: '2027-02-01' });
  const [{ failure, delivered }] = (await world.sync([MAPS, urgent])).clusters;
  expect([failure, delivered]).toEqual([expect.stringContaining('(webhooks[0].failurePolicy'), undefined]);
});
