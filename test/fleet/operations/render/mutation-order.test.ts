import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { ClusterError } from '#cluster-client';
import { diagnose, disconnectCluster, fleetStatus, suspendCluster, uninstallCluster } from '#fleet/operations';
import { readReport } from '#fleet/operations/documents/reports.ts';
import { placeholderWarnings } from '#fleet/operations/objects/neighbours.ts';
import { shipped } from '../../../cluster/order/scenes.ts';
import {
  add,
  compile,
  exception,
  inEnv,
  mutation,
  NATIVE,
  namespace,
  object,
  patching,
  policy,
} from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const MARK = [mutation('mark')];
/** Each appends its name. `b` needs a webhook of its own. */
const STEPS = ['a', 'b', 'c'].map((name) =>
  patching(name, add('/data/run', `object.data.run + '${name}'`), name === 'b' ? inEnv('prod') : {}),
);

const neighbour = (name, resource = 'configmaps') => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'MutatingWebhookConfiguration',
  metadata: { name },
  webhooks: [
    {
      name: 'other.example.com',
      clientConfig: { url: 'https://other.test/private' },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: [resource] }],
    },
  ],
});
const NEIGHBOURS = [
  neighbour('0-early'),
  neighbour('0500-cloud'),
  neighbour('istio'),
  neighbour('kueue', 'secrets'),
  neighbour('vault'),
];

const mutatingIn = ({ objects }) => [...objects.values()].filter(({ kind }) => kind === 'MutatingWebhookConfiguration');
const activeIn = (cluster) =>
  mutatingIn(cluster).flatMap(({ metadata, webhooks }) => (webhooks?.length ? metadata.name : []));
const warningsOf = ({ diagnostics }, code) =>
  diagnostics
    .filter((found) => found.code === code)
    .map(({ message, help }) => [message, help].filter(Boolean).join(': '));
const orderFindings = async (fleet) =>
  (await diagnose(fleet, 'prod')).clusters[0].findings.filter(({ check }) => check === 'order');

/** Like `joined`, it starts with `mutateFirst: false`, so that a test can switch it on. */
async function running(manifests, given = {}) {
  const settings = { mutateFirst: false, ...given };
  const world = await createWorld({ prod: settings });
  const sync = async (changes, more) => {
    Object.assign(settings, changes);
    return (await world.sync(manifests, more)).clusters[0];
  };
  await sync();
  const status = async () => (await fleetStatus(world.fleet(), true)).clusters[0];
  return { world, prod: world.cluster('prod'), sync, status };
}

async function joined(manifests, more) {
  const fleet = await exportedFleet({ prod: { mutateFirst: false } });
  await fleet.join(more);
  await fleet.deliverInStages(manifests);
  return fleet;
}

describe('earlier webhooks', () => {
  it.each([
    [false, ['0-early', '0500-cloud', 'istio']],
    [true, ['0-early']],
  ])('with mutateFirst %s, the plan and doctor name %j, also through a sender', async (mutateFirst, names) => {
    const direct = await running(MARK, { mutateFirst });
    const exported = await joined(MARK);
    exported.declare({ mutateFirst });
    await exported.sync(MARK);
    for (const { prod } of [direct, exported]) prod.put(...NEIGHBOURS);
    await exported.deliver();

    const messages = names.map((name) =>
      expect.stringMatching(`^the webhook ${name} mutates configmaps .*mutateFirst`),
    );
    for (const plan of [await direct.sync(), await exported.sync(MARK)])
      expect([plan.failure, warningsOf(plan, 'earlier-webhook')]).toEqual([undefined, messages]);
    for (const fleet of [direct.world.fleet(), exported.ci()])
      expect(await orderFindings(fleet)).toMatchObject(messages.map((message) => ({ result: 'ok', message })));
    expect(JSON.stringify(await readReport(exported.world.store, 'prod', await exported.document()))).not.toContain(
      'other.test',
    );
  });

  it('doctor names the LimitRanges that a late default can hit', async () => {
    const fleet = await joined(MARK);
    fleet.declare({ mutateFirst: true, prefilter: true });
    const range = (name, limit) => ({ ...object('LimitRange', name), spec: { limits: [limit] } });
    fleet.prod.put(range('small', { defaultRequest: { cpu: '20m' } }), range('claims', { max: { storage: '1Gi' } }));
    await fleet.sync(shipped('default-resource-requests'));
    await fleet.deliver();
    expect(await orderFindings(fleet.ci())).toEqual([]);

    fleet.prod.put(neighbour('linkerd', 'pods'));
    await fleet.report();
    const message = expect.stringMatching(/^default-resource-requests .* LimitRange default\/small does/);
    for (const asking of [fleet.ci(), fleet.world.fleet()])
      expect(await orderFindings(asking)).toMatchObject([{ result: 'ok', message }]);
  });
});

describe('a copy of a shipped mutation that changes placeholders', () => {
  const NAME = 'default-resource-requests';
  const OLD = ['policy', 'binding'].map((file) =>
    parse(readFileSync(`test/compat/fixtures/0.7.0/policies/${NAME}/${file}.yaml`, 'utf8')),
  );

  it.each([true, false])('is named by a sync, a rollback and a promotion, if mutateFirst: %s', async (mutateFirst) => {
    const expected = mutateFirst ? [expect.stringMatching(`${NAME} .*add --update`)] : [];
    const named = (plan) => warningsOf(plan, 'changes-placeholder');
    const { world, prod, sync } = await running(OLD, { mutateFirst });
    expect(named(await sync())).toEqual(expected);

    prod.isDown = true;
    expect(named(await world.publish(shipped(NAME)))).toEqual([]);
    await world.publish(OLD, { channel: 'older' });
    expect(named(await world.move({ kind: 'rollback' }))).toEqual(expected);
    await world.publish(shipped(NAME));
    expect(named(await world.move({ kind: 'promote', from: 'older' }))).toEqual(expected);
  });

  it.each([NAME, 'image-mirror', 'image-pinning', 'secure-defaults', 'security-context-defaults'])(
    'is told from the present %s',
    (name) => {
      const unguarded = JSON.parse(JSON.stringify(shipped(name)).replaceAll("'auto'", "''"));
      const counts = [shipped(name), unguarded].map((manifests) => placeholderWarnings(compile(manifests)).length);
      expect(counts).toEqual([0, 1]);
    },
  );
});

describe("postern's own order", () => {
  it('the plan names what runs out of order, until the setting ends that', async () => {
    const { prod, sync } = await running(STEPS);
    prod.put(namespace('shop', { env: 'prod' }));
    const run = async () =>
      (await prod.create(object('ConfigMap', 'x', 'shop', { data: { run: '' } }))).object.data.run;

    expect(warningsOf(await sync(), 'out-of-order')).toEqual([
      expect.stringMatching(/c runs before b.*mutateFirst: true/),
    ]);
    expect(await run()).toBe('acb');
    expect(warningsOf(await sync({ mutateFirst: true }), 'out-of-order')).toEqual([]);
    expect(await run()).toBe('abc');
  });

  const labelling = (name, label, value, requirement) =>
    patching(name, add(`/metadata/labels/${label}`, value), {
      resources: ['namespaces'],
      binding: requirement && { matchResources: { namespaceSelector: { matchExpressions: [requirement] } } },
    });
  const lacking = (key) => ({ key, operator: 'DoesNotExist' });
  const DEFAULT_TEAM = labelling('a', 'team', "'none'");

  it.each([
    ['selects by its label', [DEFAULT_TEAM, labelling('b', 'level', "'high'", lacking('team'))], false],
    [
      'would match only after its patch',
      [
        labelling('a', 'team', "'none'", lacking('team')),
        labelling('b', 'level', "'high'", { key: 'team', operator: 'In', values: ['none'] }),
      ],
      false,
    ],
    [
      'also reads that label',
      [DEFAULT_TEAM, labelling('b', 'level', 'object.metadata.labels.team', lacking('team'))],
      true,
    ],
    [
      'writes the label of its selector in turn',
      [labelling('a', 'team', "'none'", lacking('level')), labelling('b', 'level', "'high'", lacking('team'))],
      true,
    ],
  ])('warns of Namespaces only if no order helps: another mutation %s', async (_, manifests, warns) => {
    const { sync } = await running(manifests);
    expect(warningsOf(await sync({ mutateFirst: true }), 'late-selector')).toHaveLength(warns ? 1 : 0);
  });

  it('follows an edit that changes only what a policy reads', async () => {
    const first = patching('a', add('/data/pool', "'new'"), inEnv('prod'));
    const { world, prod } = await running([first, patching('b', add('/data/copy', "'x'"))], { mutateFirst: true });
    prod.put(namespace('shop', { env: 'prod' }));

    await world.sync([first, patching('b', add('/data/copy', 'object.data.pool'))]);
    const created = await prod.create(object('ConfigMap', 'x', 'shop', { data: { pool: 'old' } }));
    expect(created.object.data.copy).toBe('new');
  });

  it.each([false, true])(
    'lets an exception see the patches of earlier mutations (prefilter: %s)',
    async (prefilter) => {
      const matchConditions = [{ name: 'pooled', expression: 'has(object.data.pool)' }];
      const manifests = [
        patching('a', add('/data/pool', "'x'"), inEnv('prod')),
        patching('b', add('/data/disk', "'x'")),
        exception('pooled', { mutations: ['b'], matchConditions, expires: '2099-01-01' }),
      ];
      const { prod } = await running(manifests, { mutateFirst: true, prefilter });
      prod.put(namespace('shop', { env: 'prod' }));

      const created = await prod.create(object('ConfigMap', 'x', 'shop', { data: { own: 'x' } }));
      expect(created.object.data).toEqual({ own: 'x', pool: 'x' });
    },
  );
});

describe.each([
  [true, 'postern', '0-postern'],
  [false, '0-postern', 'postern'],
])('a switch to mutateFirst %s', (mutateFirst, from, to) => {
  const before = () => running(MARK, { mutateFirst: !mutateFirst });

  it('is pending, says what can run twice, and is done by one sync', async () => {
    const { prod, sync, status } = await before();
    expect(warningsOf(await sync({ mutateFirst }, { isDryRun: true }), 'order-switch')).toEqual([
      expect.stringContaining('mark can then run twice'),
    ]);
    expect(await status()).toMatchObject({
      state: 'pending',
      reason: expect.stringContaining('`mutateFirst` is still'),
    });

    await sync();
    expect([activeIn(prod), (await status()).state]).toEqual([[to], 'enforcing']);
    expect(await sync()).toMatchObject({ actions: [], diagnostics: [] });
  });

  it('that is killed halfway shows in the status, can be suspended, and is finished by the next sync', async () => {
    const { world, prod, sync, status } = await before();
    world.beforeWrite = (what) => {
      if (what.startsWith('delete Mutating')) throw new ClusterError('other', 'killed');
    };
    await sync({ mutateFirst });
    world.beforeWrite = () => undefined;
    expect([activeIn(prod), (await status()).reason]).toEqual([
      [from, to],
      expect.stringContaining('its mutations run twice'),
    ]);

    await suspendCluster(prod.client, 'prod', world.sleep);
    expect((await prod.create(object('ConfigMap', 'x'))).object.metadata.annotations).toBeUndefined();
    await sync();
    expect([activeIn(prod), (await status()).state]).toEqual([[to], 'enforcing']);
  });

  it('that a delivery leaves unfinished is tried in the other way by the next export', async () => {
    const fleet = await joined([]);
    const isPruned = async (setting) => {
      fleet.declare({ mutateFirst: setting });
      await fleet.sync(MARK);
      return (await fleet.textOf('webhooks.yaml')).includes('local-config');
    };
    await isPruned(!mutateFirst);
    await fleet.deliver();
    const old = fleet.prod.objects.get(`MutatingWebhookConfiguration ${from}`);
    expect(await isPruned(mutateFirst)).toBe(!mutateFirst);

    await fleet.apply();
    fleet.prod.put(old);
    await fleet.report();
    expect((await fleet.status()).reason).toMatch(/run twice.*postern sync/);
    expect(await isPruned(mutateFirst)).toBe(mutateFirst);
  });

  it('is followed by `status`, which sees an edit, and by `disconnect`', async () => {
    const { world, prod, sync, status } = await before();
    await sync({ mutateFirst });
    prod.objects.get(`MutatingWebhookConfiguration ${to}`).webhooks[0].rules = [];

    expect(await status()).toMatchObject({ state: 'failing', reason: expect.stringContaining('webhooks[0].rules') });
    expect((await disconnectCluster(world.fleet(), 'prod', undefined, false)).left).toContainEqual(
      expect.objectContaining({ kind: 'MutatingWebhookConfiguration', name: to }),
    );
  });

  it('writes nothing with a role that lacks the new name', async () => {
    const { world, prod, sync } = await before();
    prod.client.checkRights = async (objects) => {
      if (objects.some(({ metadata }) => metadata.name === '0-postern'))
        throw new ClusterError('forbidden', 'forbidden');
    };
    world.writes.length = 0;

    expect([(await sync({ mutateFirst })).failure, world.writes]).toEqual([
      expect.stringContaining('--roles sync'),
      [],
    ]);
  });

  it('by hand empties the old configuration, also with a later file, and an uninstall deletes both', async () => {
    const { world, prod, status } = await before();
    const [old] = mutatingIn(prod);
    world.project.clusters.prod.mutateFirst = mutateFirst;
    await world.connect('prod');
    const { plan } = await world.connect('prod');
    prod.put(old, ...plan.configurations.map((document) => document.object));
    expect([activeIn(prod), (await status()).state]).toEqual([[to], 'enforcing']);

    await uninstallCluster(world.fleet(), 'prod');
    expect(mutatingIn(prod)).toEqual([]);
  });
});

it('an export first delivers a native copy that allows the new name', async () => {
  const resourceRules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] }];
  const manifests = [...MARK, policy('all', undefined, { ...NATIVE, spec: { matchConstraints: { resourceRules } } })];
  const fleet = await joined(manifests);
  expect(await fleet.textOf('native.yaml')).not.toContain('0-postern');
  fleet.declare({ mutateFirst: true });

  for (const _ of [1, 2]) expect((await fleet.sync(manifests)).waiting).toContain('native policies');
  expect(await fleet.textOf('native.yaml')).toContain('0-postern');
  await fleet.deliver();
  expect(activeIn(fleet.prod)).toEqual(['postern']);

  expect((await fleet.sync(manifests)).waiting).toBeUndefined();
  await fleet.deliver();
  expect([activeIn(fleet.prod), (await fleet.status()).state]).toEqual([['0-postern'], 'enforcing']);
});
