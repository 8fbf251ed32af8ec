/** Follows the guide to custom workloads with a real API server, first with the function and then without. */
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runExamples } from '../../support/documentation.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort } from '../harness/cluster.ts';
import { openShell } from '../harness/project.ts';

/** Without a schema, as the template of a CloneSet is, so that nulls reach the policies. */
const definition = (group, kind) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${kind.toLowerCase()}s.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { plural: `${kind.toLowerCase()}s`, kind },
    versions: [
      {
        name: 'v1alpha1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
});

const podSpec = (privileged) => ({ containers: [{ name: 'app', image: 'app:1', securityContext: { privileged } }] });
const metadata = { name: 'other', namespace: 'default' };
const pod = (privileged) => ({ apiVersion: 'v1', kind: 'Pod', metadata, spec: podSpec(privileged) });
const rollout = (spec) => ({ apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', metadata, spec });
const cloneSet = (spec) => ({ apiVersion: 'apps.kruise.io/v1alpha1', kind: 'CloneSet', metadata, spec });
const withTemplate = (privileged) => ({ template: { spec: podSpec(privileged) } });
const REFERENCE = { workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'other' } };

const cluster = await borrowCluster();
afterAll(() => cluster.stop());

const outcomeOf = (request) =>
  request.then(
    () => 'admitted',
    ({ message }) => (message.includes('failed calling webhook') ? 'refused' : `denied: ${message}`),
  );
const verdictOf = (object) =>
  outcomeOf(cluster.kubectl(['create', '--dry-run=server', '-f', '-'], JSON.stringify(object)));
const eventually = (object) => expect.poll(() => verdictOf(object), { timeout: 30_000 });

it('the guide works word for word, and an outage refuses only new templates', async () => {
  const items = [definition('argoproj.io', 'Rollout'), definition('apps.kruise.io', 'CloneSet')];
  await cluster.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await cluster.kubectl(['wait', '--for=condition=Established', 'crd', '--all']);

  const shell = await openShell({ prod: cluster });
  await shell.run(`postern init fleet --context prod --prefilter --url https://127.0.0.1:${await freePort()}`);
  shell.cwd = join(shell.cwd, 'fleet');
  await shell.run("echo 'clusterDefaults: {failClosed: true}' >> postern.yaml");
  const stopFunction = await shell.start('postern serve');
  expect(await runExamples('docs/guides/custom-workloads.md', shell)).toBe(8);

  // A second kind is denied like the first, and an object without a template passes.
  await shell.run('postern add privileged-containers --kind clonesets.apps.kruise.io && postern sync');
  await eventually(cloneSet(withTemplate(true))).toMatch(/^denied.*privileged-containers-clonesets/s);
  const passing = [
    cloneSet(withTemplate(false)),
    cloneSet({ template: null }),
    cloneSet({ template: { spec: { containers: null } } }),
    rollout(REFERENCE),
  ];
  for (const object of passing) expect(await verdictOf(object), JSON.stringify(object)).toBe('admitted');

  await cluster.kubectl(['create', '-f', '-'], JSON.stringify(rollout(withTemplate(false))));
  await stopFunction();

  // The controller writes annotations and pauses the Rollout. Only a new template needs the function.
  const changes = [
    { metadata: { annotations: { 'rollout.argoproj.io/revision': '2' } } },
    { spec: { paused: true, replicas: 5 } },
    { spec: { template: { metadata: { labels: { version: '2' } } } } },
  ];
  const patch = (change) => ['patch', 'rollout', metadata.name, '--type=merge', '-p', JSON.stringify(change)];
  expect(await Promise.all(changes.map((change) => outcomeOf(cluster.kubectl(patch(change)))))).toEqual([
    'admitted',
    'admitted',
    'refused',
  ]);

  const objects = [pod(true), pod(false), cloneSet(withTemplate(true)), cloneSet(withTemplate(false)), cloneSet({})];
  expect(await Promise.all(objects.map(verdictOf))).toEqual(['refused', 'admitted', 'refused', 'refused', 'admitted']);
});
