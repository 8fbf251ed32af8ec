/** A sync stops before a cluster that works begins to refuse all requests of some kind. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ClusterError } from '#cluster-client';
import { probeWarnings } from '#runtime/admission/probe-report.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { inEnv, mutation, NOT_BAD, namespace, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { mergingPools } from '../../../support/fixtures/pools.ts';
import { createWorld } from '../world.ts';

const MAPS = policy('maps');
const LIMITS = { name: 'limits', namespace: 'default' };
const needing = (paramRef, more = {}) => {
  const { spec, binding } = withParam(paramRef);
  return policy('limit', NOT_BAD, { spec: { ...spec, ...more.spec }, binding: { ...binding, ...more.binding } });
};
const paramFor = (clusters) =>
  object('ConfigMap', 'limits', 'default', { annotations: { 'postern/clusters': clusters } });
const BY_LABEL = [needing(LIMITS), paramFor('env=prod')];
const failingIn = (clusters) => policy('typo', 'object.dta.owner != ""', { clusters });
const UNMERGED = mergingPools('Object{spec: Object.spec{weight: 10}}');
const REFUSES = /would refuse every request/;

async function worldWith(manifests, settings = {}, flags = {}) {
  const world = await createWorld({ prod: { labels: { env: 'prod' }, ...settings } });
  await world.sync(manifests, flags);
  return world;
}

function mistypeLabel(world) {
  world.project.clusters.prod.labels = { env: 'production' };
}

const refusalsOf = ({ warnings }) => warnings.filter((text) => REFUSES.test(text));

it('a label that takes a param away stops a plan and a sync before any write, unless that is overruled', async () => {
  const world = await worldWith(BY_LABEL);
  mistypeLabel(world);
  world.writes.length = 0;

  for (const isDryRun of [true, false])
    await expect(world.sync(BY_LABEL, { isDryRun })).rejects.toThrow(
      /in prod, binding limit would refuse.*ConfigMap `default\/limits`.*\n.*--allow-failing/,
    );
  await expect(world.sync(BY_LABEL)).rejects.not.toThrow('postern rollback');
  expect(world.writes).toEqual([]);
  expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('admitted');

  await world.sync(BY_LABEL, { allowFailing: true });
  expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('denied');
  expect((await world.sync([...BY_LABEL, MAPS])).moves[0].isUnchanged).toBe(false);
});

it.each([
  ['a new binding', needing(LIMITS)],
  ['a binding that only warns', needing(LIMITS, { binding: { validationActions: ['Warn'] } })],
  ['a selector', needing({ namespace: 'default', selector: { matchLabels: { a: 'b' } } })],
])('%s without its param stops a sync', async (_, manifests) => {
  const world = await worldWith([MAPS]);

  await expect(world.sync([MAPS, manifests])).rejects.toThrow(REFUSES);
});

it.each([
  ['is in the cluster', needing({ name: 'own', namespace: 'default' })],
  ['may be absent', needing({ ...LIMITS, parameterNotFoundAction: 'Allow' })],
  ['is for a policy that ignores failures', needing(LIMITS, { spec: { failurePolicy: 'Ignore' } })],
  ["is in each request's namespace", needing({ name: 'limits' })],
])('a param that %s gets no warning', async (_, manifests) => {
  const world = await worldWith([MAPS]);
  world.cluster('prod').put(object('ConfigMap', 'own'));

  expect(refusalsOf(await world.sync([MAPS, manifests]))).toEqual([]);
});

it('a mistyped name of a param stops a sync, unless the former param was missing too', async () => {
  const world = await worldWith([needing(LIMITS)]);
  const mistyped = [needing({ ...LIMITS, name: 'limit' })];
  expect(refusalsOf(await world.sync(mistyped, { isDryRun: true }))).toHaveLength(1);

  world.cluster('prod').put(object('ConfigMap', 'limits'));
  await expect(world.sync(mistyped)).rejects.toThrow(REFUSES);
});

it('a new cluster gets a warning for a missing param, and stops a sync for a policy that fails', async () => {
  const world = await worldWith([...BY_LABEL, failingIn('env=lab')]);

  world.project.clusters.edge = {};
  expect(refusalsOf(await world.sync([...BY_LABEL, failingIn('env=lab')]))).toEqual([
    expect.stringMatching(/^in edge/),
  ]);

  world.project.clusters.lab = { labels: { env: 'lab' } };
  await expect(world.sync([...BY_LABEL, failingIn('env=lab')])).rejects.toThrow(/in lab, .* typo would refuse/);
});

it('a cluster that cannot be read gets a warning', async () => {
  const world = await worldWith(BY_LABEL);
  mistypeLabel(world);
  world.cluster('prod').client.list = () => Promise.reject(new ClusterError('forbidden', 'configmaps is forbidden'));

  expect(refusalsOf(await world.sync(BY_LABEL, { isDryRun: true }))).toEqual([expect.stringContaining('unless')]);
});

const ONCE_SERVED = expect.stringMatching(/once the cluster serves its resources, .* would refuse every request/);

it('a missing param only warns for a custom resource that the cluster does not serve', async () => {
  const world = await worldWith([MAPS]);
  const { client } = world.cluster('prod');
  const { list } = client;
  client.list = (query) =>
    query.resource === 'pools.example.com' ? Promise.reject(new ClusterError('not-served', 'no pools')) : list(query);
  const forPools = needing(LIMITS, { spec: { matchConstraints: UNMERGED[0].spec.matchConstraints } });

  expect(refusalsOf(await world.sync([MAPS, forPools], { isDryRun: true }))).toEqual([ONCE_SERVED]);

  client.list = list;
  await expect(world.sync([MAPS, forPools])).rejects.toThrow(REFUSES);
});

it('a mutation without its definition does not stop a sync for a cluster that does not serve its resource', async () => {
  const world = await worldWith([MAPS], { failClosed: true });
  const { client } = world.cluster('prod');
  const { list } = client;
  client.list = (query) =>
    query.resource === 'pools.example.com' ? Promise.reject(new ClusterError('not-served', 'no pools')) : list(query);

  expect(refusalsOf(await world.sync([MAPS, UNMERGED], { isDryRun: true }))).toEqual([ONCE_SERVED]);
});

const SECRETS_TOO = {
  spec: { matchConstraints: policy('both', '', { resources: ['configmaps', 'secrets'] })[0].spec.matchConstraints },
};

const forObjects = (objectSelector) => ({ binding: { matchResources: { objectSelector } } });
const OPT_IN = forObjects({ matchLabels: { limits: 'on' } });
const OPT_OUT = forObjects({ matchExpressions: [{ key: 'limits', operator: 'DoesNotExist' }] });

it.each([
  { change: 'is new, and needs a label on objects', after: OPT_IN, stops: false },
  { change: 'is new, and spares objects with a label', after: OPT_OUT, stops: true },
  { change: 'selects only an excluded namespace', after: inEnv('system'), stops: false },
  { change: 'is new, and selects no namespace yet', after: inEnv('trial'), stops: false },
  { change: 'is new, and selects one', after: inEnv('dev'), stops: true },
  { change: 'begins to select a namespace', before: inEnv('trial'), after: inEnv('dev'), stops: true },
  { change: 'loses its selector', before: inEnv('dev'), after: {}, stops: true },
  { change: 'gets a selector', before: {}, after: inEnv('dev'), stops: false },
  { change: 'gets another resource', before: {}, after: SECRETS_TOO, stops: false },
  { change: 'loses a resource', before: SECRETS_TOO, after: {}, stops: false },
])('a binding without its param that $change stops a sync: $stops', async ({ before, after, stops }) => {
  const world = await worldWith([MAPS, ...(before ? [needing(LIMITS, before)] : [])], {}, { allowFailing: true });
  for (const env of ['dev', 'live']) world.cluster('prod').put(namespace(env, { env }));
  world.cluster('prod').put(namespace('kube-system', { env: 'system' }));

  const syncing = world.sync([MAPS, needing(LIMITS, after)], { isDryRun: true, forgets: true });
  if (stops) await expect(syncing).rejects.toThrow(REFUSES);
  else expect(refusalsOf(await syncing)).toHaveLength(1);
});

it.each([
  { change: 'name', name: 'renamed', selector: OPT_IN },
  {
    change: 'selector',
    name: 'limit',
    selector: forObjects({ matchExpressions: [{ key: 'limits', operator: 'Exists' }] }),
  },
])('an opt-in that was working stops a sync if it loses its param, also with a new $change', async (row) => {
  const world = await worldWith([MAPS, needing(LIMITS, OPT_IN), paramFor('env=prod')]);
  const [limit, binding] = needing(LIMITS, row.selector);
  const changed = [limit, { ...binding, metadata: { name: row.name } }];

  await expect(world.sync([MAPS, changed], { allowAnyLoss: true })).rejects.toThrow(REFUSES);
});

it('a new opt-in is new even if a mutating binding has its name', async () => {
  const world = await worldWith([MAPS, mutation('limit')]);

  expect(
    refusalsOf(await world.sync([MAPS, mutation('limit'), needing(LIMITS, OPT_IN)], { isDryRun: true })),
  ).toHaveLength(1);
});

it('an export asks no cluster for a proof while nothing would be refused', async () => {
  const { world, flags } = await exportingWorld({ failClosed: true, kubernetes: '1.36' });
  const { client } = world.cluster('prod');
  const [list, dryRun] = [vi.spyOn(client, 'list'), vi.spyOn(client, 'dryRun')];

  await world.sync([MAPS], flags);

  expect([list.mock.calls, dryRun.mock.calls]).toEqual([[], []]);
});

/** Returns a world that has not synced yet, and the flags for an export. */
async function exportingWorld(settings) {
  const folder = await mkdtemp(join(tmpdir(), 'postern-refusals-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const world = await createWorld({ prod: { labels: { env: 'prod' }, ...settings } });
  world.project.folder = folder;
  return { world, flags: { out: join(folder, 'clusters') } };
}

it('an export gets a warning', async () => {
  const { world, flags } = await exportingWorld();
  await world.sync(BY_LABEL, flags);
  mistypeLabel(world);

  expect(refusalsOf(await world.sync(BY_LABEL, flags))).toHaveLength(1);
});

it.each([
  { prover: 'nothing', stops: false },
  { prover: 'this machine', reaches: 'prod', stops: true },
  { prover: "another cluster's context", reaches: 'lab', stops: false },
  { prover: 'a sender', settings: { sender: true }, stops: true },
  { prover: 'a setting', settings: { failClosedWithoutProof: true }, stops: true },
])('`failClosed` stops an export if $prover can turn it on: $stops', async ({ reaches, settings, stops }) => {
  const { world, flags } = await exportingWorld({ kubernetes: '1.36' });
  await world.sync([MAPS], flags);
  Object.assign(world.project.clusters.prod, { failClosed: true, ...settings });

  const report = probeWarnings({ cluster: reaches, routing: 'a', revision: 1, digest: 'b' }).join('\n');
  world.cluster('prod').client.dryRun = async () => ({ isAdmitted: false, text: reaches ? report : 'no kubectl' });

  const syncing = world.sync([MAPS, UNMERGED], flags);
  if (stops) await expect(syncing).rejects.toThrow(REFUSES);
  else expect(refusalsOf(await syncing)).toEqual([]);
});

it.each(['applies', 'exports'])(
  'a first sync that %s stops, but not one after the bucket is lost',
  async (delivery) => {
    const { world, flags: exporting } = await exportingWorld();
    const flags = delivery === 'exports' ? exporting : {};
    const manifests = [policy('priority', 'object.spec.priority > 1', { resources: ['pods', 'secrets'] })];
    await expect(world.sync(manifests, flags)).rejects.toThrow(REFUSES);

    await world.sync(manifests, { ...flags, allowFailing: true });
    Object.assign(world.bucket, memoryStore());

    expect(refusalsOf(await world.sync(manifests, flags))).toHaveLength(1);
  },
);

it('a cluster that cannot be reached does not stop the sync after the bucket is lost', async () => {
  const world = await createWorld({ prod: {}, edge: {} });
  const manifests = [MAPS, policy('priority', 'object.spec.priority > 1', { resources: ['pods', 'secrets'] })];
  await world.sync(manifests, { allowFailing: true });
  Object.assign(world.bucket, memoryStore());
  world.cluster('edge').client.list = () => Promise.reject(new ClusterError('other', 'connection refused'));

  await world.sync(manifests);

  expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
});

it.each([
  ['the project', {}],
  ['another channel', { channel: 'late' }],
])('a label that selects a failing binding stops a sync for a cluster of %s', async (_, settings) => {
  const manifests = [MAPS, failingIn('env=production')];
  const world = await worldWith(manifests, settings);
  mistypeLabel(world);

  await expect(world.sync(manifests)).rejects.toThrow(/in prod, .* typo would refuse every request for configmaps/);
});

it('a fault that was promoted names the rollback, after which the corrected sources can be synced', async () => {
  const world = await worldWith(BY_LABEL, { channel: 'late' });
  await world.publish([needing(LIMITS), paramFor('env=production')]);
  await world.move({ kind: 'promote', from: 'stable', channel: 'late' });
  await expect(world.sync(BY_LABEL)).rejects.toThrow(/would refuse.*`postern rollback late`/);

  await world.move({ kind: 'rollback', channel: 'late' });
  await world.sync(BY_LABEL);

  expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('admitted');
});

it('a change of channel stops a sync, and only warns with --no-publish', async () => {
  const world = await worldWith([MAPS]);
  await world.publish([MAPS, failingIn(undefined)], { channel: 'lab' });
  world.project.clusters.prod.channel = 'lab';

  await expect(world.sync([MAPS])).rejects.toThrow(REFUSES);
  expect(refusalsOf(await world.sync([MAPS], { noPublish: true }))).toHaveLength(1);
});

it('a mutation without its definition stops a sync only for a cluster that fails closed, or begins to', async () => {
  const closed = await worldWith([MAPS], { failClosed: true });
  await expect(closed.sync([MAPS, UNMERGED])).rejects.toThrow(/weight would refuse every request for pools/);

  const open = await worldWith([MAPS, UNMERGED], { failClosed: false });
  open.project.clusters.prod.failClosed = true;
  await expect(open.sync([MAPS, UNMERGED])).rejects.toThrow(REFUSES);
});

it('a sync stops before it gives a pending cluster the webhooks for a failing policy', async () => {
  const world = await worldWith([MAPS], { failClosed: true });
  await world.publish([MAPS, UNMERGED]);

  await expect(world.sync([MAPS, UNMERGED])).rejects.toThrow(REFUSES);
});

it('the sync after a rollback to a failing policy goes on', async () => {
  const world = await worldWith([MAPS, UNMERGED], { failClosed: true }, { allowFailing: true });
  await world.sync([MAPS], { forgets: true });
  await world.move({ kind: 'rollback' });

  expect((await world.sync([MAPS, UNMERGED])).clusters).toMatchObject([{ enforcing: 3 }]);
});

it('the sync after the rollback of a failing policy holds it back, and goes on', async () => {
  const world = await worldWith([MAPS]);
  await world.sync([MAPS, failingIn(undefined)], { allowFailing: true });
  await world.move({ kind: 'rollback' });

  const { withheld, clusters } = await world.sync([MAPS, failingIn(undefined)]);
  expect(withheld).toContain('has rolled back');
  expect(clusters).toMatchObject([{ enforcing: 3 }]);
});

const rule = (group, resources, operations = ['CREATE']) => ({
  apiGroups: [group],
  apiVersions: ['*'],
  operations,
  resources,
});
const matching = (...resourceRules) => ({ matchConstraints: { resourceRules } });
const renamed = ([limit, binding], policyName, name) => [
  { ...limit, metadata: { name: policyName } },
  { ...binding, metadata: { name }, spec: { ...binding.spec, policyName } },
];

it.each([
  ['a binding without its param', needing(LIMITS), 'limit'],
  ['an opt-in without its param', needing(LIMITS, OPT_IN), 'limit'],
  ['a policy without its param', needing(LIMITS), 'other'],
  ['a policy with an error', failingIn(undefined), 'other'],
  [
    'a policy with an error for one resource',
    policy('p', 'object.spec.priority > 1', { resources: ['pods', 'secrets'] }),
    'other',
  ],
])('a rename of %s does not stop a sync', async (_, manifests, policyName) => {
  const world = await worldWith([MAPS, manifests], {}, { allowFailing: true });

  const result = await world.sync([MAPS, renamed(manifests, policyName, 'other')], { allowAnyLoss: true });

  expect([result.moves[0].isUnchanged, refusalsOf(result)]).toEqual([false, []]);
});

it.each([
  ['an opt-in', needing(LIMITS, OPT_IN), needing(LIMITS)],
  [
    'a policy for another resource',
    policy('p', 'object.dta.owner != ""', { resources: ['secrets'] }),
    failingIn(undefined),
  ],
])('what takes the place of %s that was failing is new', async (_, before, after) => {
  const world = await worldWith([MAPS, before], {}, { allowFailing: true });

  await expect(world.sync([MAPS, renamed(after, 'other', 'other')], { allowAnyLoss: true })).rejects.toThrow(REFUSES);
});

it.each([
  ['also names its subresources', ['pods', 'pods/exec']],
  ['names nothing else', ['pods']],
])('CONNECT for `pods` is no request, if the rule %s', async (_, resources) => {
  const world = await worldWith([MAPS]);
  const shell = policy('shell', "object.container != 'vault'", { spec: matching(rule('', resources, ['CONNECT'])) });

  expect(refusalsOf(await world.sync([MAPS, shell], { isDryRun: true }))).toEqual([]);
});

const narrowedTo = (...resourceRules) => ({
  spec: matching(rule('*', ['*'])),
  binding: { matchResources: { resourceRules } },
});
const UNKNOWN_KIND = withParam(LIMITS, 'Allowance');

it.each([
  ['a binding for its resource', needing(LIMITS, narrowedTo(rule('example.com', ['pools'])))],
  ['a binding for its resource in any group', needing(LIMITS, narrowedTo(rule('*', ['pools'])))],
  ['a binding for its whole group', needing(LIMITS, narrowedTo(rule('example.com', ['*'])))],
  [
    'a policy with an error',
    policy('p', NOT_BAD, {
      ...UNKNOWN_KIND,
      spec: { ...UNKNOWN_KIND.spec, ...matching(rule('example.com', ['pools'])) },
    }),
  ],
])('%s stops a sync only if the cluster has the operator, or does not say', async (_, manifests) => {
  const world = await worldWith([MAPS]);
  const { client } = world.cluster('prod');
  const { list } = client;
  const syncIf = (code, group) => {
    client.list = async (query) => {
      const isAsked = /^(pools|apiservices)/.test(query.resource);
      if (isAsked && code === 'forbidden') throw new ClusterError(code, 'forbidden');
      if (query.resource.startsWith('apiservices')) return [{ spec: { group } }];
      if (isAsked && code) throw new ClusterError(code, 'no pools');
      return list(query);
    };
    return world.sync([MAPS, manifests], { isDryRun: true });
  };

  expect(refusalsOf(await syncIf('not-served', 'apps'))).toEqual([ONCE_SERVED]);
  await expect(syncIf(undefined, 'example.com')).rejects.toThrow(REFUSES);
  await expect(syncIf('forbidden', 'apps')).rejects.toThrow(REFUSES);
});
