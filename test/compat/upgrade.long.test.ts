/** A fleet that b642035 connected, without routings. */
import { beforeEach, expect, it } from 'vitest';
import { webhookConfigurations } from '#compiler/webhook';
import { changeCluster, fleetStatus, undeclaredClusters } from '#fleet/operations';
import { tokenDigest } from '#fleet/operations/tokens.ts';
import { publish } from '#runtime/bundle';
import { createWorld } from '../fleet/operations/world.ts';
import { build, inEnv, NOT_BAD, namespace, policy } from '../support/fixtures/manifests.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
const [NARROW, WIDE] = [['prod'], ['prod', 'dev']].map((values) => policy('maps', NOT_BAD, inEnv(...values)));
const verdicts = () => Promise.all(['prod', 'dev'].map((space) => world.verdict('prod', 'ConfigMap', 'bad', space)));

beforeEach(async () => {
  world = await createWorld();
  const { compiled, bundle } = await build([NARROW]);
  await publish(world.store, 'stable', bundle, '2026-01-01T00:00:00Z');
  await changeCluster(world.store, 'prod', undefined, {
    channel: 'stable',
    tokens: [tokenDigest('old')],
    connection: { context: 'prod' },
  });
  const { documents } = webhookConfigurations(compiled, { url: `${world.project.url}/v1/clusters/prod/old` });
  world.cluster('prod').put(documents[0].object, namespace('prod', { env: 'prod' }), namespace('dev', { env: 'dev' }));
  world.writes.length = 0;
});

it('its old URLs keep the revision that they cover, until one sync takes the fleet over', async () => {
  expect((await fleetStatus(world.fleet(), true)).clusters).toMatchObject([{ state: 'not verified' }]);
  expect(await world.publish([WIDE])).toMatchObject({ pending: ['prod'] });
  expect(await verdicts()).toEqual(['denied', 'admitted']);
  const old = world.cluster('prod').objects.get('ValidatingWebhookConfiguration postern');
  world.project.clusters = await undeclaredClusters(world.fleet());
  await world.sync([WIDE]);
  expect(await verdicts()).toEqual(['denied', 'denied']);
  world.cluster('prod').put(old);
  expect(await verdicts()).toEqual(['denied', 'admitted']);
});
