/** No shipped policy stops a common operator in silence: it admits its objects, or its README says what to do. */
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { judgeFor } from '#authoring/check';
import { viewOf } from '#engine/policy';
import { readTexts } from '#sender/read-texts.ts';
import { compile } from '../support/fixtures/manifests.ts';
import { shippedDenying } from '../support/fixtures/workloads.ts';
import { clusterWith, operatorsIn, readyExceptionsOf } from './all-denying.ts';
import { boundEverywhere } from './compliant-objects.ts';
import { OPERATORS } from './operator-objects.ts';

/** These deny each Pod until the user has named registries or keys, pinned images or written a NetworkPolicy. */
const NEEDS_SETUP = /^(image-|network-policies)/;

const names = SHIPPED_NAMES.filter((name) => existsSync(`policies/${name}/deny.yaml.off`) && !NEEDS_SETUP.test(name));
const ready = names.flatMap(readyExceptionsOf).map(({ object }) => object);
const compiled = compile([shippedDenying(names), ready]);
const withReady = viewOf(compiled, { now: 0 });

async function denyingPolicies(policies, objects, account) {
  const judge = judgeFor({ compiled: policies, objects, user: `system:serviceaccount:${account}` }, () => {});
  const results = await Promise.all(objects.map((object) => judge({ object })));
  const denials = results
    .flatMap(({ findings }) => findings)
    .filter(({ action, couldDeny }) => couldDeny || !['Warn', 'Audit', 'NotChecked'].includes(action));
  return [...new Set(denials.map(({ policy }) => policy))];
}

it.each(Object.entries(OPERATORS))(
  'each policy that stops %s says so',
  async (name, { objects, account, runsCommands }) => {
    const denying = [...(await denyingPolicies(compiled, objects, account)), ...(runsCommands ? ['pod-exec'] : [])];
    expect(denying.filter((policy) => !operatorsIn(policy).includes(name))).toEqual([]);
  },
);

it.each([
  ['cert-manager', 'service-types'],
  ['local-path-provisioner', 'pod-security-baseline'],
  ['local-path-provisioner', 'pod-security-restricted'],
  ['Actions Runner Controller', 'secrets-in-env'],
  ['Rook', 'disruption-budgets'],
  ['Rook', 'drainable-budgets'],
  ['Patroni', 'deprecated-apis'],
  ['ECK', 'drainable-budgets'],
  ['Rancher', 'long-lived-tokens'],
])('the ready exception for %s in %s admits that operator, and no other user', async (name, policy) => {
  const { objects, account } = OPERATORS[name];
  expect(await denyingPolicies(withReady, objects, account)).not.toContain(policy);
  expect(await denyingPolicies(withReady, objects, 'shop:other')).toContain(policy);
});

it.each(['MetalLB', 'node-exporter'])('the ready exception for %s holds only in its namespace', async (name) => {
  const { objects, account } = OPERATORS[name];
  const copies = objects.map((object) => ({ ...object, metadata: { ...object.metadata, namespace: 'shop' } }));

  expect(await denyingPolicies(withReady, objects, account)).not.toContain('host-namespaces');
  expect(await denyingPolicies(withReady, copies, account)).toContain('host-namespaces');
});

it('each README that offers an exception says what can be had through it', () => {
  const offering = SHIPPED_NAMES.filter((name) => readyExceptionsOf(name).length > 0);

  expect(offering.length).toBeGreaterThan(20);
  expect(offering.filter((name) => !operatorsIn(name).includes('**Risk:**'))).toEqual([]);
});

it('the ready exceptions for local-path-provisioner hold for the account of its chart', async () => {
  const { objects } = OPERATORS['local-path-provisioner'];
  const denying = await denyingPolicies(
    withReady,
    objects,
    'local-path-storage:local-path-storage-local-path-provisioner',
  );

  expect(denying.filter((policy) => policy.startsWith('pod-security'))).toEqual([]);
});

it.each([
  ['cnpg-cloudnative-pg', 'exec', 'PodExecOptions', 0],
  ['cnpg-manager', 'exec', 'PodExecOptions', 0],
  ['cnpg-manager', 'attach', 'PodAttachOptions', 1],
  ['other', 'exec', 'PodExecOptions', 1],
])(
  "with the ready exception for CloudNativePG, %s's %s (%s) gets %d denials",
  async (account, subResource, kind, count) => {
    const object = { apiVersion: 'v1', kind, metadata: { name: 'db-1', namespace: 'shop' } };
    const request = { object, subResource, user: `system:serviceaccount:cnpg-system:${account}` };
    const decisions = await clusterWith(['pod-exec'], readyExceptionsOf('pod-exec'))(request);

    expect(decisions.filter(({ action }) => action === 'Deny')).toHaveLength(count);
  },
);

it.each([
  ['its own Pods, by an expression', 'shop', true, false],
  ["a team's other Pods", 'shop', false, true],
  ['its own Pods in another namespace', 'other', true, true],
])("with the ready exception, ECK's budget for %s", async (_, namespace, isOwn, isDenied) => {
  const { objects, account } = OPERATORS.ECK;
  const [budget, set] = structuredClone(objects).map((object) => ({
    ...object,
    metadata: { ...object.metadata, namespace },
  }));
  const [key] = isOwn ? Object.keys(budget.spec.selector.matchLabels) : ['app'];
  budget.spec.selector = { matchExpressions: [{ key, operator: 'In', values: ['search'] }] };
  set.spec.template.metadata.labels.app = 'search';

  expect((await denyingPolicies(withReady, [budget, set], account)).includes('drainable-budgets')).toBe(isDenied);
});

it("the ready exceptions admit Istio's gateway", async () => {
  const { objects, account } = OPERATORS.Istio;
  expect(await denyingPolicies(compiled, objects, account)).toEqual(['probes', 'replicas', 'latest-tag']);
  // No injector runs here, so the simulated Pod still has the placeholder.
  expect(await denyingPolicies(withReady, objects, account)).toEqual(['latest-tag']);
});

it("the ready exceptions for Zalando's operator leave only what its settings fix", async () => {
  const { objects, account } = OPERATORS.Zalando;
  expect(await denyingPolicies(withReady, objects, account)).toEqual(['probes', 'required-labels']);
});

it.each([
  ['system:addon-manager', []],
  ['eks:addon-manager', []],
  ['system:serviceaccount:shop:addon-manager', ['anonymous-access', 'cluster-admins']],
])('with the ready exceptions, the binding of an add-on by %s is denied by %j', async (user, expected) => {
  const object = boundEverywhere('cluster-admin', { subjects: [{ kind: 'Group', name: 'system:authenticated' }] });
  const { findings } = await judgeFor({ compiled: withReady, objects: [object], user }, () => {})({ object });

  expect(findings.filter(({ action }) => action === 'Deny').map(({ policy }) => policy)).toEqual(expected);
});

it('annotations whose key alone is tested stay out of the inventory', async () => {
  const keys = ['nginx.ingress.kubernetes.io/server-snippet', 'meta.helm.sh/release-name', 'helm.sh/hook'];
  const metadata = {
    name: 'web',
    namespace: 'shop',
    annotations: Object.fromEntries(keys.map((key) => [key, 'PLANTED'])),
  };
  const objects = {
    'ingresses.networking.k8s.io': { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec: {} },
    'deployments.apps': { ...OPERATORS.Knative.objects[0], metadata },
    'jobs.batch': { ...OPERATORS.CloudNativePG.objects[1], metadata },
  };
  const shop = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } };
  const reader = {
    list: async ({ resource }) => (resource === 'namespaces' ? [shop] : []),
    page: async () => ({ objects: [] }),
    resources: async () => ({ served: [] }),
  };
  const texts = await readTexts(reader, [compiled], 'other', []);

  for (const [resource, object] of Object.entries(objects)) {
    await texts.learn({ object }, resource);
    expect(JSON.stringify(texts.redacted(object, resource))).not.toContain('PLANTED');
  }
});
