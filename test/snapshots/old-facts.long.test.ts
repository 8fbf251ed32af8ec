/** The ways out of old facts, and the guards that the simulation cannot see. */
import { describe, expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { sendFacts } from '#fleet/operations';
import { factsBaseKey, factsKey, StoreError } from '#runtime/bundle';
import { createProber } from '#sender';
import { sendProbe } from '#sender/send-probe.ts';
import { createWorld } from '../fleet/operations/world.ts';
import { exception, mutation, namespace, object, policy, withParam } from '../support/fixtures/manifests.ts';
import {
  ALL_ADMITTED,
  BALLAST,
  joinedCluster,
  only,
  POLICIES,
  role,
  roleBinding,
  rules,
  tenant,
  verdictsIn,
  withWholeFailure,
} from './joined-cluster.ts';

const DOWN = new ClusterError('other', 'conversion webhook failed');
const PARAM = withParam({ name: 'rules' });

describe('a param that an old source lacks', () => {
  const validation = (...validationActions) =>
    policy('param', 'has(params.data)', { ...PARAM, binding: { ...PARAM.binding, validationActions } });
  const excepting = (spec) => exception('urgent', { namespaces: ['shop'], expires: '2027-02-01', ...spec });
  const never = [{ name: 'never', expression: "object.metadata.name == 'other'" }];

  it.each([
    ['Deny', [validation('Deny')], false],
    ['Warn', [validation('Warn')], true],
    ['an exception', [validation('Deny'), excepting({ policies: ['param'] })], true],
    [
      'an exception for others',
      [validation('Deny'), excepting({ policies: ['param'], matchConditions: never })],
      false,
    ],
    ['a mutation', [mutation('param', "'x'", PARAM)], false],
    ['an excepted mutation', [mutation('param', "'x'", PARAM), excepting({ mutations: ['param'] })], true],
  ])('under %s', async (_, policies, passes) => {
    const cluster = await joinedCluster([namespace('shop')], {}, policies);
    expect((await cluster.ask('param', 'shop')).message).toContain('no params found');

    cluster.world.tick(3_600);
    expect((await cluster.ask('param', 'shop')).allowed).toBe(passes);
  });
});

describe.each([false, true])('with failClosed: %s', (failClosed) => {
  const onRoles = (more) => {
    const resourceRules = [
      { apiGroups: ['rbac.authorization.k8s.io'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] },
    ];
    return { ...more, spec: { ...more.spec, matchConstraints: { resourceRules } } };
  };
  const IN_SHOP = withParam({ name: 'rules', namespace: 'shop' });

  it("old facts let the sender's rights pass, and nothing like them", async () => {
    const policies = [...POLICIES, policy('guard', 'true', onRoles(IN_SHOP))];
    const { world, prod } = await joinedCluster([namespace('shop'), namespace('team')], { failClosed }, policies);
    const passes = (objects) => Promise.all(objects.map(async (sent) => (await prod.create(sent)).allowed));
    const withMetadata = (sent, fields) => ({ ...sent, metadata: { ...sent.metadata, ...fields } });

    const own = ['Role shop/', 'RoleBinding shop/', 'ClusterRole ', 'ClusterRoleBinding '].map((start) =>
      withMetadata(prod.objects.get(`${start}postern-facts`), { labels: { 'kustomize.toolkit.fluxcd.io/name': 'a' } }),
    );
    const [ownRole, ownBinding, clusterRole] = own;
    const others = [
      withMetadata(ownRole, { name: 'other' }),
      withMetadata(ownRole, { namespace: 'team' }),
      withMetadata(ownBinding, { namespace: 'team' }),
      role('postern-facts', 'shop', { verbs: ['list', 'watch'] }),
      { ...ownRole, rules: [{ ...ownRole.rules[0], verbs: ['list', '*'] }] },
      { ...ownRole, rules: [{ ...ownRole.rules[0], resourceNames: undefined }] },
      withMetadata(clusterRole, { labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } }),
      { ...clusterRole, aggregationRule: { clusterRoleSelectors: [{}] } },
      roleBinding('postern-facts', 'shop'),
      { ...ownBinding, roleRef: { kind: 'Role', name: 'admin' } },
      { ...ownBinding, roleRef: { kind: 'ClusterRole', name: 'postern-facts' } },
    ];
    expect(await passes(own)).not.toContain(true);

    world.tick(3_600);
    expect(await passes(own)).not.toContain(false);
    expect(await passes(others)).toEqual(others.map(() => false));
  });

  it.each([
    ['each source', undefined],
    ['the whole snapshot', withWholeFailure],
  ])(
    'a sender that cannot list namespaces, and reports that for %s, opens no new namespace early',
    async (_, changes) => {
      const guard = policy('guard', 'true', onRoles(PARAM));
      const policies = [
        POLICIES[0],
        guard,
        policy('other', 'true', only('other', withParam({ name: 'other', namespace: 'shop' }))),
      ];
      const cluster = await joinedCluster([namespace('default')], { failClosed }, policies);
      const send = await cluster.startSender({ changes });
      await send();

      cluster.failing.set('namespaces', DOWN);
      cluster.prod.put(namespace('shop', { frozen: 'yes' }));
      await send();
      expect((await cluster.ask('label', 'default')).allowed).toBe(!failClosed);
      expect((await cluster.ask('label', 'shop')).message).toContain("not in the cluster's facts yet");

      const subjects = [{ kind: 'ServiceAccount', namespace: 'postern', name: 'postern-sender' }];
      expect((await cluster.prod.create({ ...roleBinding('postern-facts', 'shop'), subjects })).allowed).toBe(true);

      cluster.world.tick(300);
      await send();
      expect((await cluster.ask('label', 'shop')).allowed).toBe(!failClosed);
    },
  );
});

describe.each([
  ['Service', true],
  ['ConfigMap', false],
])('while ConfigMaps fail, a new policy that reads an annotation of a %s', (kind, isDelivered) => {
  const added = policy(
    'added',
    "params.metadata.annotations['open'] == 'yes'",
    only('added', withParam({ name: 'rules' }, kind)),
  );
  const objects = [namespace('shop'), rules('shop', { open: 'no' })];

  async function expectVerdicts(prod) {
    const ask = (name) => prod.create(object('ConfigMap', name, 'shop', { labels: { reads: name } }));
    expect((await ask('param')).message).toContain('decided by the last state');
    expect((await ask('added')).allowed).toBe(!isDelivered);
  }

  it(`is exported: ${isDelivered}`, async () => {
    const cluster = await joinedCluster(objects);
    const send = await cluster.startSender();
    cluster.failing.set('configmaps', DOWN);

    for (let stage = 0; stage < 2; stage++) {
      await cluster.sync([...POLICIES, added]);
      await cluster.apply();
      await send();
    }
    await expectVerdicts(cluster.prod);
  });

  it(`is applied: ${isDelivered}`, async () => {
    const world = await createWorld({ prod: { facts: 'snapshot' } });
    const prod = world.cluster('prod');
    prod.put(...objects);
    await world.sync(POLICIES);
    world.tick();
    const { list } = prod.client;
    prod.client.list = (query) => (query.resource === 'configmaps' ? Promise.reject(DOWN) : list(query));

    await world.sync([...POLICIES, added]);
    world.tick();
    await expectVerdicts(prod);
  });
});

it('a sender that has lost its API server leaves the snapshot of its replacement alone', async () => {
  const cluster = await joinedCluster(tenant('shop'));
  const [first, second] = [await cluster.startSender(), await cluster.startSender()];
  await first();
  await second();

  const { list } = cluster.prod.client;
  cluster.prod.client.list = (query) => (query.name === 'kube-system' ? list(query) : Promise.reject(DOWN));

  await expect(first()).rejects.toThrow('the newer snapshot of another writer stays');
  expect(await verdictsIn(cluster, 'shop')).toEqual(ALL_ADMITTED);
});

it('the store routes keep a sender of any release from overwriting the base in use', async () => {
  const cluster = await joinedCluster([...BALLAST, ...tenant('shop')]);
  await (await cluster.startSender())();
  const { store } = await cluster.senderFleet();
  const key = factsBaseKey('prod', (await cluster.stored()).base.slot);
  const { bytes, etag } = await store.get(key, { trusted: (await cluster.document()).keys });

  expect(await store.putIfMatch(key, bytes, etag)).toEqual({ kind: 'conflict' });
});

describe('after a restore, while the namespaces cannot be listed,', () => {
  async function restored() {
    const cluster = await joinedCluster(tenant('shop'));
    const { bucket, tick } = cluster.world;
    const backup = await bucket.get(factsKey('prod'));
    const send = await cluster.startSender();
    tick(3_600);
    cluster.prod.put(namespace('shop', { frozen: 'yes' }));
    await send();
    await cluster.ask('label', 'shop');

    await bucket.putIfMatch(factsKey('prod'), backup.bytes, (await bucket.get(factsKey('prod'))).etag);
    cluster.failing.set('namespaces', DOWN);
    cluster.prod.put(rules('shop', { open: 'no' }));
    return { cluster, send };
  }

  it('a running sender stores its newer state of them', async () => {
    const { cluster, send } = await restored();
    await send();
    cluster.world.app = cluster.start();
    expect(await verdictsIn(cluster, 'shop')).toMatchObject({ label: 'denied', param: 'denied' });
  });

  it('a running instance keeps its newer state of them, and takes the other sources of a new sender', async () => {
    const { cluster } = await restored();
    await (await cluster.startSender())();
    expect(await verdictsIn(cluster, 'shop')).toMatchObject({ label: 'denied', param: 'denied' });
  });
});

it('`status` names an instance that refuses the snapshots of a clock that is behind, and its fix works', async () => {
  const cluster = await joinedCluster(tenant('shop'));
  const { world } = cluster;
  const factsProblem = async () => {
    await sendProbe(await cluster.senderFleet(), 'prod');
    return (await cluster.status()).reason ?? '';
  };
  await verdictsIn(cluster, 'shop');

  cluster.prod.put(namespace('shop', { frozen: 'yes' }));
  await sendFacts(world.fleet({ now: () => world.now() - 3_600_000 }), 'prod');
  world.tick(2);
  expect(await verdictsIn(cluster, 'shop')).toMatchObject({ label: 'warned' });
  expect(await factsProblem()).toMatch(/refuses the store's snapshot.*clock is behind.*the sender's next snapshot/);

  await sendFacts(world.fleet({ now: () => world.now() + 3_600_000 }), 'prod');
  world.tick(2);
  expect(await factsProblem()).toMatch(/in the future.*the sender's next snapshot/);

  await sendFacts(world.fleet(), 'prod');
  world.tick(2);
  expect(await verdictsIn(cluster, 'shop')).toMatchObject({ label: 'denied' });
  expect(await factsProblem()).not.toContain('clock');
});

it.each([120_000, 86_400_000])('a command whose clock is %d ms ahead does not freeze the facts', async (aheadMs) => {
  const cluster = await joinedCluster(tenant('shop'));
  await sendFacts(cluster.world.fleet({ now: () => cluster.world.now() + aheadMs }), 'prod');
  await verdictsIn(cluster, 'shop');

  cluster.prod.put(namespace('shop', { frozen: 'yes' }));
  await (await cluster.startSender())();
  expect(await verdictsIn(cluster, 'shop')).toMatchObject({ label: 'denied' });
});

it('a function that does not say its format costs no last state', async () => {
  const cluster = await joinedCluster([namespace('shop'), rules('shop', { open: 'no' })]);
  cluster.failing.set('configmaps', new ClusterError('forbidden', 'forbidden'));
  await (await cluster.startSender())();

  const call = () => Promise.reject(new StoreError('unavailable', 'timeout'));
  await (await cluster.startSender({ changes: () => ({ call }) }))();
  expect(await verdictsIn(cluster, 'shop')).toMatchObject({ param: 'denied' });
});

describe('status', () => {
  it.each([
    ['forbidden', 'configmaps is forbidden', 'To give the sender its right back, run `postern sync'],
    ['other', 'conversion webhook failed: connection refused', 'Repair that webhook'],
    ['other', 'cannot reach the API server', 'restart the sender'],
  ])('names the next step for a list that is %s: %s', async (code, message, step) => {
    const cluster = await joinedCluster(tenant('shop'));
    cluster.failing.set('configmaps', new ClusterError(code, message));
    await (await cluster.startSender())();

    expect((await cluster.status()).reason).toMatch(new RegExp(`${message}.*${step}.*#facts-are-old`));
  });

  it('tells a sender whose uploads fail from one that is away', async () => {
    const cluster = await joinedCluster(tenant('shop'));
    cluster.world.tick(3_600);
    expect((await cluster.status()).reason).toContain('logs deployment/postern-facts');

    const failures = () => ({ snapshot: 'the proxy refuses the body' });
    await createProber(await cluster.senderFleet(), 'prod', { context: 'prod', everyMs: 0, failures }).send();
    expect((await cluster.status()).reason).toContain('because its sender fails: the proxy refuses the body');
  });
});

it('the param of a deleted namespace does not come back from a mirror that had lost its right first', async () => {
  const central = policy('param', 'false', withParam({ name: 'rules', namespace: 'settings' }));
  const cluster = await joinedCluster([namespace('settings'), rules('settings')], {}, [central]);
  const send = await cluster.startSender();
  await send();

  cluster.failing.set('configmaps', new ClusterError('forbidden', 'forbidden'));
  cluster.prod.objects.delete('Namespace settings');
  await send();
  expect((await cluster.ask('param', 'default')).message).toContain('no params found');

  cluster.prod.put(namespace('settings'));
  await send();
  expect((await cluster.ask('param', 'default')).warnings).toEqual([expect.stringContaining('was not decided')]);
});
