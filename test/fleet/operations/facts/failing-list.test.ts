/** Commands while one list of facts fails, as it does when a conversion webhook is down, or a right was withdrawn. */
import { describe, expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { pushSnapshot } from '#sender';
import { NOT_BAD, namespace, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const BY_PARAM = policy(
  'limits',
  'object.metadata.name != params.data.bad',
  withParam({ name: 'limits', namespace: 'default' }),
);
const BY_LABEL = policy('frozen', "!('frozen' in namespaceObject.metadata.labels)");
const UNRELATED = policy('secrets', NOT_BAD, { resources: ['secrets'] });
const PARAM = object('ConfigMap', 'limits', 'default', { data: { bad: 'bad' } });

const FAULTS = [
  new ClusterError('other', 'conversion webhook failed: dial tcp 127.0.0.1:1: connection refused'),
  new ClusterError('forbidden', 'configmaps is forbidden'),
];

/** Returns the function that repairs it. */
function breakParams({ client }, error) {
  const { list } = client;
  client.list = (query) => (query.name === 'limits' ? Promise.reject(error) : list(query));
  return () => Object.assign(client, { list });
}

async function start() {
  const world = await createWorld({ prod: { facts: 'snapshot' } });
  const prod = world.cluster('prod');
  prod.put(PARAM, namespace('shop'));
  await world.sync([BY_PARAM, BY_LABEL]);
  world.tick();

  const verdict = (kind, name, where = 'default') => world.verdict('prod', kind, name, where);
  return { world, prod, verdict };
}

describe.each(FAULTS)('while a list fails with "$message"', (error) => {
  it('`facts push` renews the other sources, and keeps the last state of that one', async () => {
    const { world, prod, verdict } = await start();
    breakParams(prod, error);
    prod.put(namespace('shop', { frozen: 'yes' }));

    expect((await pushSnapshot(world.fleet(), 'prod')).failures).toEqual([error.message]);
    world.tick(60);
    expect(await verdict('ConfigMap', 'good', 'shop')).toBe('denied');
    expect(await verdict('ConfigMap', 'bad')).toBe('denied');
  });

  it('a sync delivers other policies with a warning, which the first sync after the repair ends', async () => {
    const { world, prod, verdict } = await start();
    const repair = breakParams(prod, error);
    const sync = async () => (await world.sync([BY_PARAM, BY_LABEL, UNRELATED])).clusters[0];

    const warningsIn = (diagnostics) => diagnostics.filter(({ code }) => code === 'old-source');

    for (const _ of ['with changes', 'without']) {
      const { failure, enforcing, diagnostics } = await sync();
      expect({ failure, enforcing }).toEqual({ failure: undefined, enforcing: 2 });
      expect(warningsIn(diagnostics)).toMatchObject([{ message: expect.stringContaining('ConfigMap params') }]);
    }
    expect(await verdict('Secret', 'bad')).toBe('denied');

    repair();
    expect(warningsIn((await sync()).diagnostics)).toEqual([]);
  });

  it('a sync does not deliver a policy that needs a source which was never read', async () => {
    const world = await createWorld({ prod: { facts: 'snapshot' } });
    await world.sync([BY_LABEL]);
    breakParams(world.cluster('prod'), error);

    const [{ failure }] = (await world.sync([BY_LABEL, BY_PARAM, UNRELATED])).clusters;
    expect(failure).toMatch(/lacks facts.*left as they are/);
  });
});

it('an export is written while the sender reports an old source', async () => {
  const fleet = await exportedFleet();
  fleet.prod.put(PARAM);
  await fleet.join();
  for (const _ of ['sender', 'roles', 'webhooks']) {
    await fleet.sync([BY_PARAM, BY_LABEL]);
    await fleet.deliver();
  }

  breakParams(fleet.prod, FAULTS[0]);
  await pushSnapshot(await fleet.senderFleet(), 'prod');
  fleet.world.tick();

  const { failure, diagnostics } = await fleet.sync([BY_PARAM, BY_LABEL, UNRELATED]);
  await fleet.apply();
  expect(failure).toBeUndefined();
  expect(diagnostics).toContainEqual(expect.objectContaining({ code: 'old-source' }));
  expect(await fleet.world.verdict('prod', 'Secret', 'bad')).toBe('denied');
});
