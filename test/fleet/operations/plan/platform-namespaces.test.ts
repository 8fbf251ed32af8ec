/** Policies do not reach OpenShift's own namespaces by default. */
import { expect, it } from 'vitest';
import { findOpenShiftExclusions, suspendCluster } from '#fleet/operations';
import { projectText } from '#fleet/scaffold/project-file.ts';
import { namespace, policy } from '../../../support/fixtures/manifests.ts';
import { markAsOpenShift } from '../fake-cluster.ts';
import { createWorld } from '../world.ts';

const MAPS = policy('maps');
const LINE = '`excludedNamespaces: [openshift, openshift-*]`';

it('a sync leaves a cluster without any list alone, and prints the line', async () => {
  const world = await createWorld({ prod: {}, dev: {} });
  markAsOpenShift(world.cluster('prod'));

  const { clusters } = await world.sync([MAPS]);

  expect(Object.fromEntries(clusters.map(({ name, failure }) => [name, failure]))).toEqual({
    prod: expect.stringContaining(LINE),
    dev: undefined,
  });
  expect(await world.verdict('prod', 'ConfigMap', 'bad', 'openshift-etcd')).toBe('admitted');
});

it.each([
  ['for a cluster with any list', ({ project }) => Object.assign(project.clusters.prod, { excludedNamespaces: [] })],
  ['if it publishes nothing', () => undefined, { noPublish: true }],
  ['in an outage', (world) => Object.assign(world, { app: undefined })],
  ['when it ends a suspension', (world) => suspendCluster(world.cluster('prod').client, 'prod', world.sleep)],
])('a sync only warns %s', async (_, arrange, flags) => {
  const world = await createWorld({ prod: {} });
  await world.sync([MAPS]);
  markAsOpenShift(world.cluster('prod'));
  await arrange(world);

  const [{ failure = '', diagnostics }] = (await world.sync([MAPS], flags)).clusters;

  expect(failure).not.toContain(LINE);
  expect(diagnostics).toContainEqual(expect.objectContaining({ code: 'openshift-namespaces' }));
});

it.each([
  ['OpenShift', {}, ['openshift', 'openshift-*']],
  ['OpenShift that is too old for a pattern', { kubernetes: '1.28' }, ['openshift', 'openshift-etcd']],
  ['a cluster that does not answer', { isDown: true }, undefined],
])('what `init` finds for %s', async (_, state, expected) => {
  const cluster = (await createWorld({ prod: {} })).cluster('prod');
  markAsOpenShift(cluster);
  cluster.put(namespace('shop'));

  expect(await findOpenShiftExclusions(Object.assign(cluster, state).client)).toEqual(expected);
});

it('`init` writes the list only for the context that needs it', () => {
  const exclusions = new Map([['prod', ['openshift', 'openshift-*']]]);

  expect(projectText({ store: 'store', contexts: ['prod', 'dev'], exclusions })).toContain(
    '  prod: {context: prod, excludedNamespaces: [openshift, openshift-*]}\n  dev: {context: dev}\n',
  );
});
