/** A large snapshot is a base and its changes. Whatever happens to its writers, the pair gives the cluster's facts. */
import { describe, expect, it, vi } from 'vitest';
import { sendFacts } from '#fleet/operations';
import { factsBaseKey, StoreError } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { namespace } from '../support/fixtures/manifests.ts';
import { random } from '../support/random.ts';
import { RUNS_ALL } from '../support/runs-all.ts';
import {
  ALL_ADMITTED,
  account,
  BALLAST,
  joinedCluster,
  role,
  roleBinding,
  rules,
  tenant,
  verdictsIn,
} from './joined-cluster.ts';

const PLACES = ['a', 'a-b', 'c'];
const keyOf = ({ kind, metadata }) => `${kind} ${metadata.namespace}/${metadata.name}`;

/** What native policies say, by the objects of the cluster. */
function expectedIn({ prod }, place) {
  const all = [...prod.objects.values()];
  const find = (kind, name) => all.find((one) => keyOf(one) === `${kind} ${place}/${name}`);
  const { labels } = all.find(({ kind, metadata }) => kind === 'Namespace' && metadata.name === place).metadata;
  const accounts = all.filter(({ kind, metadata }) => kind === 'ServiceAccount' && metadata.namespace === place);

  const verdict = (isAdmitted) => (isAdmitted ? 'admitted' : 'denied');
  return {
    label: verdict(!('frozen' in labels)),
    param: verdict(find('ConfigMap', 'rules')?.data.open === 'yes'),
    lookup: verdict(accounts.every(({ data = {} }) => !('taken' in data))),
    right: verdict(find('Role', 'user') && find('RoleBinding', 'user')),
  };
}

/** A store whose writes fail while `isDead` says so. With `isStored`, only the answer is lost. */
const dying =
  (isDead, isStored = () => false) =>
  ({ store }) => {
    const put =
      (method) =>
      async (...args) => {
        if (!isDead(args[0])) return store[method](...args);
        if (isStored()) await store[method](...args);
        throw new StoreError('unavailable', 'the sender is killed');
      };
    return { store: { ...store, putIfAbsent: put('putIfAbsent'), putIfMatch: put('putIfMatch') } };
  };

const SEEDS = RUNS_ALL ? [1, 2, 3] : [1];

it.each(SEEDS)('random changes, kills, syncs and two senders leave the right facts (seed %d)', async (number) => {
  const { pick, chance } = random(Number(process.env.POSTERN_TEST_SEED ?? 0) + number);
  const cluster = await joinedCluster([...BALLAST, ...PLACES.flatMap(tenant)]);
  const { world, prod } = cluster;

  let isShaky = false;
  const start = () =>
    cluster.startSender({
      changes: dying(
        () => isShaky && chance(0.5),
        () => chance(0.5),
      ),
    });
  const senders = [await start(), await start()];
  const padding = () => 'x'.repeat(pick([1, 1, 60_000]));
  const change = (place) => {
    const changed = pick([
      namespace(place, chance(0.5) ? { frozen: 'yes' } : {}),
      rules(place, { open: pick(['yes', 'no']), text: padding() }),
      account(pick(['one', 'two']), place, chance(0.5) ? { taken: padding() } : {}),
      role('user', place),
      roleBinding('user', place),
    ]);
    if (changed.kind !== 'Namespace' && chance(0.3)) prod.objects.delete(keyOf(changed));
    else prod.put(changed);
  };

  const bases = new Set();
  for (let step = 0; step < 40; step++) {
    const place = pick(PLACES);
    const before = expectedIn(cluster, place);
    change(place);

    // A sender that dies halfway leaves the old facts or the new ones, also for an instance that has no base yet.
    if (chance(0.3)) {
      isShaky = true;
      await pick(senders)().catch(() => undefined);
      isShaky = false;
      world.app = cluster.start();
      expect([before, expectedIn(cluster, place)]).toContainEqual(await verdictsIn(cluster, place));
    }

    if (chance(0.1)) senders[0] = await start();
    if (chance(0.1)) await sendFacts(world.fleet(), 'prod');
    await senders[chance(0.8) ? 0 : 1]();

    expect(await verdictsIn(cluster, place), `step ${step}`).toEqual(expectedIn(cluster, place));
    bases.add((await cluster.stored()).base?.digest);
  }
  expect(bases.size).toBeGreaterThan(3);
  expect(bases.size).toBeLessThan(30);
});

describe('a change', () => {
  async function start(options) {
    const cluster = await joinedCluster([...BALLAST, ...tenant('shop')]);
    const send = await cluster.startSender(options);
    await send();
    return { cluster, send };
  }

  it('is one write that has only what has changed, and the function decodes the base once', async () => {
    const { cluster, send } = await start();
    const decider = createDecider({ now: cluster.world.now });
    const loadFacts = vi.spyOn(decider, 'loadFacts');
    cluster.world.app = cluster.world.startFunction({ decider });
    expect(await verdictsIn(cluster, 'shop')).toEqual(ALL_ADMITTED);
    const bases = await cluster.world.bucket.listEtags('facts/prod/');

    cluster.prod.put(namespace('shop', { frozen: 'yes' }));
    cluster.prod.objects.delete('ConfigMap shop/rules');
    await send();

    expect((await cluster.stored()).changes).toMatchObject({
      namespaces: { put: [{ metadata: { name: 'shop' } }], deleted: [] },
      'params/v1/ConfigMap': { put: [], deleted: ['shop/rules'] },
    });
    expect(await verdictsIn(cluster, 'shop')).toEqual({ ...ALL_ADMITTED, label: 'denied', param: 'denied' });
    expect(await cluster.world.bucket.listEtags('facts/prod/')).toEqual(bases);
    expect(loadFacts.mock.calls.filter(([id]) => id.includes('sha256'))).toHaveLength(1);
  });

  it('of a field that no policy reads is none', async () => {
    const { cluster, send } = await start();
    for (const changed of [namespace('shop'), rules('shop')]) {
      const metadata = {
        ...changed.metadata,
        resourceVersion: '9',
        generation: 2,
        managedFields: [{ manager: 'tool' }],
      };
      cluster.prod.put({ ...changed, metadata, status: { seen: 'now' } });
    }

    await send();

    expect((await cluster.stored()).changes).toEqual({});
  });

  it('brings a new base once the changes have cost as much as one', async () => {
    const { cluster, send } = await start();
    cluster.prod.put(rules('shop', { text: 'x'.repeat(100_000) }));

    const slots = [];
    for (let turn = 0; turn < 8; turn++) slots.push(await send().then(async () => (await cluster.stored()).base.slot));

    expect(slots.join('')).toMatch(/^0{5,6}1+$/);
  });

  it('is never laid over another base, and the sender repairs that within a minute', async () => {
    const { cluster, send } = await start();
    const { store } = cluster.world;
    const other = await joinedCluster([...BALLAST, ...tenant('shop'), namespace('shop', { frozen: 'yes' })]);
    await (await other.startSender())();
    const key = factsBaseKey('prod', 0);
    const { bytes } = await other.world.store.get(key, { trusted: (await other.document()).keys });
    await store.putIfMatch(key, bytes, (await cluster.world.bucket.get(key)).etag);

    cluster.world.app = cluster.start();
    expect((await cluster.ask('label', 'shop')).warnings).toEqual([expect.stringContaining('lacks the base')]);
    expect((await cluster.status()).reason).toContain('lacks the base');

    cluster.world.tick(60);
    await send();
    expect(await verdictsIn(cluster, 'shop')).toEqual(ALL_ADMITTED);
  });

  it('still counts after the instance has lost the base', async () => {
    const { cluster } = await start();
    const decider = createDecider({ now: cluster.world.now });
    const loadFacts = vi.spyOn(decider, 'loadFacts');
    const loadBundle = vi.spyOn(decider, 'loadBundle');
    cluster.world.app = cluster.world.startFunction({ decider });
    await verdictsIn(cluster, 'shop');

    decider.retain(new Set([loadBundle.mock.calls[0][0], loadFacts.mock.calls[0][0]]));

    expect(await verdictsIn(cluster, 'shop')).toEqual(ALL_ADMITTED);
  });

  it('goes into one document in a small cluster, which asks the function nothing', async () => {
    const cluster = await joinedCluster(tenant('shop'));
    const call = vi.fn();
    await (await cluster.startSender({ changes: () => ({ call }) }))();
    expect([(await cluster.stored()).base, call.mock.calls]).toEqual([undefined, []]);
  });
});
