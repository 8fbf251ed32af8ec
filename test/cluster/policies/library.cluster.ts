/** The whole library in one real API server breaks nothing: neither new objects, nor those from before it. */
import { existsSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, inject, it, vi } from 'vitest';
import { readDocument } from '#authoring/files';
import { clusterKindsFor, resourceOfObject } from '#authoring/simulate';
import { type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { type Client, connect } from '../../compiler/webhook/api-client.ts';
import { NATIVE_POLICIES } from '../../policies/native.ts';
import { completed } from '../admission/complete-object.ts';
import { randomPods } from '../admission/random-pods.ts';
import { type Cluster, startCluster } from '../harness/cluster.ts';

const FOLDERS = NATIVE_POLICIES.map((name) => `policies/${name}`);
const VALIDATING = FOLDERS.filter((folder) => existsSync(`${folder}/deny.yaml.off`));
const DIGEST = `@sha256:${'a'.repeat(64)}`;
const PATIENCE = { timeout: 60_000, interval: 200 };
const KINDS = clusterKindsFor({});

let cluster: Cluster;
let client: Client;
/** Objects that the API server stored before it had any policy. */
const older: JsonObject[] = [];
const olderPods = () =>
  older.filter((one) => stringAt(one, 'metadata', 'name').startsWith('pod-') && one['kind'] === 'Pod');

function pathOf(object: JsonObject): string {
  const { resource, namespaced } = resourceOfObject(object, KINDS);
  return `${resource.group ? 'apis' : 'api'}/${object['apiVersion']}/${namespaced ? 'namespaces/shop/' : ''}${resource.resource}`;
}
const named = (object: JsonObject, name: string) => ({
  ...object,
  metadata: { ...objectAt(object, 'metadata'), name, namespace: 'shop' },
});
/** As a controller would: `bare-pods` denies a Pod without an owner. */
const create = (object: JsonObject) => {
  const { metadata, ...rest } = named(object, 'new');
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'a' }];
  return client.send('POST', `${pathOf(object)}?dryRun=All`, { ...rest, metadata: { ownerReferences, ...metadata } });
};
const patch = (object: JsonObject, change: object, subresource = '') =>
  client.send('PATCH', `${pathOf(object)}/${stringAt(object, 'metadata', 'name')}${subresource}?dryRun=All`, change);
const apply = (paths: readonly string[]) =>
  cluster.kubectl(['apply', ...paths.filter(existsSync).map((path) => `-f=${path}`)]);

function deploymentOf({ metadata = {}, spec = {} }: JsonObject): JsonObject {
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: stringAt(metadata, 'name'), labels: { 'app.kubernetes.io/name': 'web' } },
    spec: { replicas: 2, selector: { matchLabels: { app: 'web' } }, template: { metadata, spec } },
  };
}

/** It has only what no policy of the library fills in. */
const modest = (spec: JsonObject = {}): JsonObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'modest', labels: { app: 'web' }, annotations: { 'example.com/inject-proxy': 'true' } },
  spec: {
    automountServiceAccountToken: false,
    containers: [
      {
        name: 'app',
        image: `nginx${DIGEST}`,
        resources: { limits: { memory: '64Mi' } },
        securityContext: { readOnlyRootFilesystem: true },
      },
    ],
    ...spec,
  },
});

beforeAll(async () => {
  cluster = await startCluster(inject('programs'), { 'disable-admission-plugins': '' });
  client = connect({ url: cluster.url, token: 'admin' });
  await client.create('api/v1/namespaces', {
    metadata: { name: 'shop', labels: { team: 'a', 'node-pool': 'gpu' }, annotations: { contact: 'b' } },
  });
  await client.create('api/v1/namespaces/shop/serviceaccounts', { metadata: { name: 'default' } });
  const pods = randomPods(Number(process.env['SEED'] ?? 1), 200);
  const ofTests = VALIDATING.map((folder) => `${folder}/test/tests.yaml`)
    .flatMap((path) => objectsAt(readDocument(path, readFileSync(path, 'utf8')), 'tests'))
    .flatMap((test) => (test['subResource'] ? [] : (objectAt(test, 'object') ?? [])))
    .map((object, index) => named(completed(object), `test-${index}`));
  for (const object of [...pods, ...pods.slice(0, 30).map(deploymentOf), ...ofTests]) {
    const metadata = { ...objectAt(object, 'metadata'), finalizers: ['example.com/held'] };
    if ((await client.send('POST', pathOf(object), { ...object, metadata })).status === 201) older.push(object);
  }
  expect(olderPods().length).toBeGreaterThan(120);
});
afterAll(async () => {
  client?.close();
  await cluster?.stop();
});

describe('with all mutating policies', () => {
  beforeAll(async () => {
    await apply(FOLDERS.filter((folder) => !VALIDATING.includes(folder)));
    const params = 'api/v1/namespaces/kube-system/configmaps';
    await client.send('PATCH', `${params}/image-mirror`, { data: { 'docker.io': 'registry.example.com/hub' } });
    await client.send('PATCH', `${params}/pull-secrets`, { data: { secrets: 'registry' } });
    await vi.waitFor(
      async () => expect((await create(modest())).text).toMatch(/hub\/library.*"ALL".*"name":"registry"/),
      PATIENCE,
    );
  });

  it('a valid Pod stays valid', async () => {
    for (const pod of olderPods()) {
      const { status, text } = await create(pod);
      expect.soft(status, `${text.slice(0, 400)} ${JSON.stringify(pod)}`).toBe(201);
    }
  });

  it('an older Pod can be debugged', async () => {
    for (const pod of olderPods().filter((one) => stringAt(one, 'spec', 'nodeName') === '')) {
      const { text } = await patch(
        pod,
        { spec: { ephemeralContainers: [{ name: 'shell', image: 'busybox' }] } },
        '/ephemeralcontainers',
      );
      expect.soft(text, text.slice(0, 400)).toContain('"image":"registry.example.com/hub/library/busybox"');
    }
  });
});

describe('with all policies, denying', () => {
  beforeAll(async () => {
    await apply(VALIDATING);
    await apply(VALIDATING.map((folder) => `${folder}/deny.yaml.off`));
    const { spec, ...deployment } = deploymentOf(modest());
    const crowded = { ...deployment, spec: { ...objectAt(spec), replicas: 3 } };
    await vi.waitFor(async () => expect((await create(crowded)).text).toContain("'topology-spread' denied"), PATIENCE);
  });

  it.each([
    {},
    { resources: { limits: { memory: '64Mi', cpu: '50m' } } },
    { volumes: [{ name: 'tools', image: { reference: `tools${DIGEST}` } }] },
  ])('what the mutations make passes the validations: %j', async (spec) => {
    expect(await create(modest(spec))).toMatchObject({ status: 201, warnings: [] });
    expect(await create(deploymentOf(modest(spec)))).toMatchObject({ status: 201 });
  });

  /** Beside a new label, a new annotation and the loss of its finalizer. */
  const HARMLESS: Readonly<Record<string, object>> = {
    Pod: { activeDeadlineSeconds: 60 },
    Deployment: { template: { metadata: { annotations: { restarted: 'now' } } } },
    StatefulSet: { minReadySeconds: 5 },
    Job: { suspend: true },
    CronJob: { suspend: true, schedule: '1 2 * * *' },
    Service: { selector: { other: 'app' } },
    PodDisruptionBudget: { unhealthyPodEvictionPolicy: 'AlwaysAllow' },
  };

  it('every older object takes an update that no policy is about', async () => {
    const metadata = { labels: { other: 'label' }, annotations: { other: 'note' }, finalizers: null };
    for (const object of older) {
      const { status, text } = await patch(object, { metadata, spec: HARMLESS[stringAt(object, 'kind')] });
      expect.soft(status, text.slice(0, 400)).toBe(200);
    }
    expect(new Set(older.map(({ kind }) => kind)).size).toBeGreaterThan(11);
  });

  it('a Pod is denied without a warning, and its Deployment is warned by the same policy', async () => {
    const deployment = older.find(({ kind }) => kind === 'Deployment') ?? {};
    const policies = new Set<string>();
    for (const pod of olderPods()
      .filter((one) => stringAt(one, 'spec', 'nodeName') === '')
      .slice(0, 50)) {
      const { text, warnings } = await create(pod);
      const [, policy = 'none'] = /Policy '([\w-]+)' with binding '\1' denied/.exec(text) ?? [];
      expect(warnings.filter((warning) => warning.includes('AdmissionPolicy'))).toEqual([]);
      const name = stringAt(deployment, 'metadata', 'name');
      const template = { ...pod, metadata: { name, labels: { app: 'web', new: 'version' } } };
      const answer = await client.send('PUT', `${pathOf(deployment)}/${name}?dryRun=All`, deploymentOf(template));
      expect(answer.warnings.join()).toContain(`'${policy}-workloads'`);
      policies.add(policy);
    }
    expect(policies.size).toBeGreaterThan(0);
  });
});
