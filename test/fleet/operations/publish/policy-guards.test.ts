/** What the guards for policies let pass. guards.test.ts has what they object to. */
import { beforeEach, expect, it } from 'vitest';
import { connectCluster } from '#fleet/operations';
import { bundleKey } from '#runtime/bundle';
import { NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const MAPS = policy('maps');
const FAILING = policy('typo', 'object.dta.owner != ""');
const selecting = (clusters, name = 'advice') =>
  policy(name, NOT_BAD, { clusters, binding: { validationActions: ['Warn'] } });
const GUARDED = { allowAnyLoss: false, allowFailing: false, republishes: false };
const FILE = { ...GUARDED, isFromFile: true };

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld({ prod: { labels: { env: 'prod' } }, dev: { labels: { env: 'dev' } } });
});

it.each([
  {
    change: 'a binding that was idle before',
    present: [MAPS, selecting('env=x')],
    next: [MAPS, selecting('env=y')],
    flags: FILE,
  },
  { change: 'a new binding for one cluster', present: [MAPS], next: [MAPS, selecting('env=dev')], flags: FILE },
  {
    change: 'a binding that goes idle with --allow-any-loss',
    present: [MAPS, selecting('env')],
    next: [MAPS, selecting('env=x')],
    flags: { ...GUARDED, allowAnyLoss: true },
  },
  { change: 'a failing policy that the channel has', present: [FAILING], next: [FAILING, MAPS], flags: FILE },
  {
    change: 'a failing policy with --allow-failing',
    present: [MAPS],
    next: [MAPS, FAILING],
    flags: { ...FILE, allowFailing: true },
  },
  {
    change: 'a failing policy as a shadow',
    present: [MAPS],
    next: [MAPS, FAILING],
    flags: { ...FILE, candidate: { shadow: true } },
  },
])('$change is published without a warning', async ({ present, next, flags }) => {
  await world.publish(present);

  expect((await world.publish(next, flags)).warnings).toEqual([]);
});

it('a failing policy for a custom resource gets a warning, because a cluster may lack that resource', async () => {
  const resourceRules = [
    { apiGroups: ['example.com'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['widgets'] },
  ];
  const paramKind = { apiVersion: 'example.com/v1', kind: 'Allowance' };
  const failing = policy('widgets', 'params.size > 0', {
    spec: { matchConstraints: { resourceRules }, paramKind },
    binding: { paramRef: { name: 'a', parameterNotFoundAction: 'Deny' } },
  });
  await world.publish([MAPS]);

  expect((await world.publish([MAPS, failing], GUARDED)).warnings).toEqual([
    expect.stringContaining('widgets would refuse every request'),
  ]);
});

it.each([
  ['sources from sources', {}, {}, 'published'],
  ['a file from a file', { isFromFile: true }, { isFromFile: true }, 'published'],
  ['sources from a file', { isFromFile: true }, {}, 'add `--allow-any-loss`'],
  ['a sync from a file', { isFromFile: true }, { command: 'sync' }, 'add `--allow-any-loss`'],
  ['sources from a file, with --allow-any-loss', { isFromFile: true }, { allowAnyLoss: true }, 'published'],
])('whether --allow-deletion lets %s take a policy away', async (_, present, next, expected) => {
  await world.publish([MAPS, policy('extra')], present);

  const outcome = await world
    .publish([MAPS], { ...GUARDED, allowDeletion: true, ...next })
    .then(() => 'published', String);

  expect(outcome).toContain(expected);
});

it('a change of labels is not stopped by what a running shadow would do', async () => {
  await world.publish([MAPS, selecting('env')]);
  await world.publish([FAILING, selecting('env=x')], { candidate: { shadow: true } });
  world.project.clusters.prod.labels = { env: 'other' };

  expect((await world.move({ kind: 'relabel', clusters: ['prod'], ...GUARDED })).warnings).toEqual([]);
});

it('a cluster that is only declared loses no Deny binding', async () => {
  await world.publish([policy('maps', NOT_BAD, { clusters: 'env' })]);

  expect((await world.publish([policy('maps', NOT_BAD, { clusters: 'env=dev' })], GUARDED)).warnings).toEqual([]);
});

it('a project without clusters gets no warning of idle bindings', async () => {
  world.project.clusters = {};

  expect((await world.publish([selecting('env=x')], FILE)).warnings).toEqual([]);
});

it('the labels of a cluster that postern.yaml lacks count too', async () => {
  await world.publish([MAPS]);
  await world.connect('edge', { labels: { env: 'edge' } });

  expect((await world.publish([MAPS, selecting('env=edge')], FILE)).warnings).toEqual([]);
});

it('a failing canary may get more clusters as a canary', async () => {
  await world.publish([MAPS]);
  await world.publish([MAPS, FAILING], { candidate: { clusters: ['dev'] } });

  expect(
    (await world.publish([MAPS, FAILING], { ...GUARDED, candidate: { clusters: ['dev', 'prod'] } })).warnings,
  ).toEqual([]);
});

it('a sync that restores a lost bundle is not stopped by a failing policy in it', async () => {
  const { channel } = await world.publish([MAPS, FAILING]);
  world.lost.add(bundleKey(channel.digest));

  expect((await world.sync([FAILING], { isDryRun: true })).moves).toHaveLength(1);
});

it('a sync fills a new channel with a failing policy that the project has published', async () => {
  await world.publish([MAPS, FAILING]);
  world.project.clusters.prod.channel = 'late';

  expect((await world.sync([MAPS, FAILING], { isDryRun: true })).moves).toHaveLength(2);
});

it('a canary does not undo the rollback of labels outside of it', async () => {
  await world.publish([MAPS]);
  world.project.clusters.prod.labels = { env: 'other' };
  await world.publish([MAPS]);
  await world.move({ kind: 'rollback' });
  const warningsFor = async (cluster) =>
    (await world.publish([MAPS, selecting('env')], { ...GUARDED, candidate: { clusters: [cluster] } })).warnings;

  expect(await warningsFor('dev')).toEqual([]);
  await expect(warningsFor('prod')).rejects.toThrow('rolled back the labels of prod');
});

it.each([
  { lab: 'the same binding', manifests: [MAPS, policy('extra')], warnings: [] },
  {
    lab: 'that binding with Warn',
    manifests: [selecting('env', 'maps')],
    warnings: [/prod loses the Deny binding maps/],
  },
])('connecting a cluster to a channel with $lab says what it loses', async ({ manifests, warnings }) => {
  await world.publish([MAPS, selecting('env')]);
  await world.publish(manifests, { channel: 'lab' });
  await world.connect('prod');
  const printed = [];

  await connectCluster(world.fleet({ notify: (text) => printed.push(text) }), 'prod', { channel: 'lab' });

  expect(printed).toEqual(warnings.map((text) => expect.stringMatching(text)));
});

it('`connect` warns of a failing policy only the first time', async () => {
  await world.publish([policy('typo', 'object.dta.owner != ""', { clusters: 'env=prod' })]);
  const printed = [];
  const connect = () => connectCluster(world.fleet({ notify: (text) => printed.push(text) }), 'prod', {});

  await connect();
  await connect();

  expect(printed).toEqual([expect.stringContaining('typo would refuse every request')]);
});

it.each([
  { fleet: 'no cluster yet', clusters: {}, selector: undefined, stops: true },
  { fleet: 'a cluster that it selects', clusters: { prod: { labels: { env: 'prod' } } }, selector: 'env', stops: true },
  {
    fleet: 'no cluster that it selects',
    clusters: { prod: { labels: { env: 'prod' } } },
    selector: '!env',
    stops: false,
  },
])('with $fleet, a failing binding stops: $stops', async ({ clusters, selector, stops }) => {
  world.project.clusters = clusters;

  const failing = policy('typo', 'object.dta.owner != ""', { clusters: selector });
  const outcome = await world.publish([failing], GUARDED).then(() => 'published', String);

  expect(outcome).toContain(stops ? 'typo would refuse every request' : 'published');
});
