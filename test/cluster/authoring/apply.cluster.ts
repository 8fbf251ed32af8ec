/** What `check` says about a manifest whose object exists, against `kubectl apply` on a real API server. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { clusterKindsFor, storedObject } from '#authoring/simulate';
import { appliedOver } from '#authoring/simulate/apply.ts';
import { jsonPatch, mutating, neverReinvoked, validating, validation } from '../../support/fixtures/policies.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { borrowCluster } from '../harness/borrow.ts';

const rule = (operations) =>
  `{apiGroups: [apps], apiVersions: [v1], operations: [${operations}], resources: [deployments]}`;
const PATCH = `[JSONPatch{op: "add", path: "/metadata/labels/team", value: "a"}, JSONPatch{op: "add", path: "/spec/template/spec/containers/0", value: {"name": "proxy", "image": "proxy:1"}}]`;
const POLICIES = [
  mutating({ name: 'fill', rule: rule('CREATE'), spec: neverReinvoked(jsonPatch(PATCH)) }),
  validating({
    name: 'filled',
    rule: rule('CREATE, UPDATE'),
    spec: validation(
      "object.metadata.?labels.team.hasValue() && object.spec.template.spec.containers[0].name == 'proxy'",
    ),
  }),
  validating({
    name: 'no-host',
    rule: rule('CREATE'),
    spec: validation('!has(object.spec.template.spec.hostNetwork)'),
    binding: 'validationActions: [Deny]\nmatchResources: {namespaceSelector: {matchLabels: {env: prod}}}',
  }).replace('{name: b}', '{name: no-host}'),
].join('\n---\n');

const APP = { name: 'app', image: 'app:1', env: [{ name: 'A', value: 'a' }], ports: [{ containerPort: 80 }] };
const deployment = (metadata, pod = {}, spec = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace: 'default', labels: { app: 'web' }, ...metadata },
  spec: {
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [APP], volumes: [{ name: 'data' }], ...pod },
    },
    ...spec,
  },
});

let cluster: Awaited<ReturnType<typeof borrowCluster>>;
const kubectl = async (verb, object, ...flags) =>
  JSON.parse(await cluster.kubectl([verb, '-f', '-', '-o', 'json', ...flags], JSON.stringify(object)));

/** `undefined` if a policy denies the object. */
const dryRun = (object) =>
  kubectl('apply', object, '--dry-run=server').catch((error) => void expect(String(error)).toContain('denied request'));

async function exitCodeOfCheck(manifests, flag, existing) {
  const folder = temporaryFolder('apply');
  await writeFile(join(folder, 'policies.yaml'), POLICIES);
  await writeFile(join(folder, 'existing.json'), JSON.stringify(existing));

  const stdin = manifests.map((manifest) => JSON.stringify(manifest)).join('\n');
  const args = ['check', '-', '-f', join(folder, 'policies.yaml'), flag, join(folder, 'existing.json')];
  return (await runPostern(args, { stdin })).code;
}

const SOON = { timeout: 60_000, interval: 200 };

beforeAll(async () => {
  cluster = await borrowCluster();
  await cluster.kubectl(['create', '-f', '-'], POLICIES);
  await kubectl('create', {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'probe', labels: { env: 'prod' } },
  });

  await vi.waitFor(async () => {
    expect((await dryRun(deployment({ name: 'probe' })))?.metadata.labels.team).toBe('a');
    expect(await dryRun(deployment({ name: 'probe', namespace: 'probe' }, { hostNetwork: true }))).toBeUndefined();
  }, SOON);
});
afterAll(() => cluster?.stop());

it.each([
  ['new-image', 0, {}, { containers: [{ ...APP, image: 'app:2' }] }, {}],
  ['other-label', 0, { labels: { tier: 'web' } }, {}, {}],
  ['no-labels', 1, { labels: undefined }, {}, {}],
  ['null-label', 1, { labels: { team: null } }, {}, {}],
  ['other-items', 0, {}, { containers: [{ ...APP, env: [{ name: 'B' }], ports: [{ containerPort: 81 }] }] }, {}],
  ['last-container', 0, {}, { containers: [APP, { name: 'log', image: 'log:1' }] }, {}],
  ['first-container', 1, {}, { containers: [{ name: 'log', image: 'log:1' }, APP] }, {}],
  ['unions', 0, {}, { volumes: [{ name: 'data', configMap: { name: 'a' } }] }, { strategy: { type: 'Recreate' } }],
])('--old: %s', async (name, code, metadata, pod, spec) => {
  const oldManifest = deployment({ name });
  const stored = await kubectl('apply', oldManifest);
  const manifest = deployment({ name, ...metadata }, pod, spec);
  const applied = await dryRun(manifest);

  expect(applied ? 0 : 1).toBe(code);
  expect(await exitCodeOfCheck([manifest], '--old', oldManifest)).toBe(code);
  expect(await exitCodeOfCheck([manifest], '--old', stored)).toBe(code);
  if (!applied) return;

  const predicted = storedObject(appliedOver(stored, manifest), 'default', clusterKindsFor({}));
  expect([predicted.metadata.labels, predicted.spec]).toEqual([applied.metadata.labels, applied.spec]);
});

it.each([
  ['bare', 'create', undefined, 1, 1],
  ['more-labels', 'create', { team: 'a' }, 1, 1],
  ['other-value', 'create', { env: 'dev' }, 0, 0],
  // kubectl removes the label `env`, but Helm or Flux may keep it, so the workload is not checked.
  ['applied-before', 'apply', { team: 'a' }, 0, 3],
])("a Namespace over the cluster's: %s", async (name, verb, ownLabels, code, codeOfCheck) => {
  const namespace = (labels) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } });
  const stored = await kubectl(verb, namespace({ env: 'prod' }));
  const workload = deployment({ name: 'web', namespace: name }, { hostNetwork: true });
  expect(await exitCodeOfCheck([namespace(ownLabels), workload], '--cluster-objects', stored)).toBe(codeOfCheck);

  const applied = await kubectl('apply', namespace(ownLabels));
  expect(appliedOver(stored, namespace(ownLabels)).metadata.labels).toEqual(applied.metadata.labels);
  await vi.waitFor(async () => expect((await dryRun(workload)) ? 0 : 1).toBe(code), SOON);
});
