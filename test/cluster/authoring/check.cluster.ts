/** What `postern check` predicts and writes, against a real API server and real controllers. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, inject, it, vi } from 'vitest';
import { postern } from '#apps/cli/postern.ts';
import { clusterKindsFor, dependentsOf, resourceOfObject, simulate, storedObject } from '#authoring/simulate';
import { loadManifests } from '#compiler/manifest';
import { type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { testIo } from '../../support/fake-io.ts';
import { runPostern } from '../../support/run-postern.ts';
import { type Cluster, startCluster } from '../harness/cluster.ts';
import { programsOf } from '../harness/releases.ts';

const withControllers = await programsOf('1.34');
const text = readFileSync(new URL('workloads.yaml', import.meta.url), 'utf8');
const manifests = loadManifests([{ name: 'workloads.yaml', text }]).documents.map(({ object }) => object);
const workloads = manifests.filter((object) => dependentsOf(object).length > 0);

describe.skipIf(!withControllers)('controllers', () => {
  let cluster: Cluster;
  const { kinds } = simulate({}, manifests);
  beforeAll(async () => {
    cluster = await startCluster(withControllers ?? '', { 'disable-admission-plugins': 'TaintNodesByCondition' });
    await cluster.kubectl(['create', '-f', '-'], text);
    // A CronJob that has missed its time starts at once.
    const missed = JSON.stringify({ status: { lastScheduleTime: new Date(Date.now() - 120_000) } });
    await cluster.kubectl(['patch', 'cronjob', 'cron', '--subresource=status', '--type=merge', '-p', missed]);
    await cluster.start('kube-controller-manager', {
      kubeconfig: 'kubeconfig',
      'leader-elect': 'false',
      'secure-port': '0',
      controllers: 'deployment,replicaset,replicationcontroller,statefulset,daemonset,job,cronjob,ephemeral-volume',
    });
  });
  afterAll(() => cluster?.stop());

  const predicted = (owner: JsonObject): readonly JsonObject[] =>
    dependentsOf(owner)
      .map(({ object }) => storedObject(object, 'default', kinds))
      .flatMap((object) => [object, ...predicted(object)]);

  it.each(workloads.map((object) => [stringAt(object, 'metadata', 'name'), object] as const))(
    'create what is predicted for %s',
    async (name, workload) => {
      const expected = predicted(storedObject(workload, 'default', kinds));
      const real = await vi.waitFor(
        async () => {
          const list = await cluster.kubectl(['get', 'pods,pvc,replicasets,jobs', `-l=app=${name}`, '-o=json']);
          const items = objectsAt(JSON.parse(list), 'items').filter(
            (one) => stringAt(one, 'metadata', 'name') !== name,
          );
          expect(items).toHaveLength(expected.length);
          return items;
        },
        { timeout: 100_000, interval: 500 },
      );
      expect(comparable(expected)).toEqual(comparable(real));
    },
  );

  it('check --context gives Pods the defaults of the cluster', async () => {
    const io = testIo('', {
      PATH: withControllers ?? '',
      KUBECONFIG: cluster.kubeconfig,
      KUBECACHEDIR: `${cluster.kubeconfig}.cache`,
    });
    const policy = ['policy.yaml', 'params.yaml', 'deny.yaml.off'].flatMap((file) => [
      '-f',
      `policies/resource-limits/${file}`,
    ]);
    expect(await postern(['check', '--context', 'admin', '-n', 'default', ...policy], io)).toBe(0);
    expect(io.output()).toMatch(/^warned +Deployment default\/deploy$/m);
    expect(await postern(['check', '--context', 'jane', ...policy], io)).toBe(3);
    expect(io.output()).toMatch(/^skipped +pods\n.*forbidden/m);
  });
});

/** By kind, without ids, times, hashes and random suffixes. */
function comparable(objects: readonly JsonObject[]): unknown {
  const entries = objects.map(({ kind, spec, ...rest }) => {
    const { resourceVersion: _, ...metadata } = objectAt(rest, 'metadata') ?? {};
    return [kind, { metadata, spec }];
  });
  const generated =
    /[\da-f]{8}-[\da-f-]{27}|\d{4}-\d\d-\d\dT[^"]+|(?<=["-])(?:\d{8}|[bcdfghj-np-tv-xz24-9]{5,10})(?=["-])/g;
  return JSON.parse(JSON.stringify(Object.fromEntries(entries)).replace(generated, '*'));
}

describe('an API server with all its APIs', () => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster(inject('programs'), {
      'runtime-config': 'api/all=true',
      'feature-gates': 'AllAlpha=true,AllBeta=true',
    });
  });
  afterAll(() => cluster?.stop());
  const get = async (path: string): Promise<JsonObject> => JSON.parse(await cluster.kubectl(['get', '--raw', path]));

  it('lists no kind that is unknown', async () => {
    const versions = objectsAt(await get('/apis'), 'groups').flatMap((group) => objectsAt(group, 'versions'));
    const kinds = clusterKindsFor({});
    expect(versions.length).toBeGreaterThan(25);
    for (const apiVersion of ['v1', ...versions.map((one) => stringAt(one, 'groupVersion'))]) {
      for (const { name, kind = '', namespaced } of objectsAt(
        await get(apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`),
        'resources',
      )) {
        if (!String(name).includes('/'))
          expect(resourceOfObject({ apiVersion, kind }, kinds)).toMatchObject({
            resource: { resource: name },
            namespaced,
          });
      }
    }
  });

  it('takes the reports about 500 Pods through `kubectl apply`', async () => {
    const definition = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: reports.openreports.io},
      spec: {group: openreports.io, scope: Namespaced, names: {plural: reports, kind: Report}, versions: [{name: v1alpha1, served: true,
      storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`;
    await cluster.kubectl(['apply', '-f', '-'], `---\n${definition}`);
    await cluster.kubectl(['wait', '--for=condition=Established', 'crd/reports.openreports.io']);
    const pod = (index: number) =>
      `---\n{apiVersion: v1, kind: Pod, metadata: {name: p${index}}, spec: {containers: [{name: a, image: a}]}}\n`;
    const { out } = await runPostern(['check', '-', '-n', 'default', '-f', 'policies', '-o', 'openreports'], {
      stdin: Array.from({ length: 500 }, (_, index) => pod(index)).join(''),
    });
    await cluster.kubectl(['apply', '-f', '-'], out);
    const reports = objectsAt(await get('/apis/openreports.io/v1alpha1/reports'), 'items');
    expect(reports.length).toBeGreaterThan(1);
    expect(
      reports.flatMap((one) => objectsAt(one, 'results')).filter(({ policy }) => policy === 'latest-tag'),
    ).toHaveLength(500);
  });
});
