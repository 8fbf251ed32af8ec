import { describe, expect, it } from 'vitest';
import { admitUndecided, restoresPermissions } from '#runtime/serve/decider/repair.ts';

const RBAC = 'rbac.authorization.k8s.io';
const WATCH = ['list', 'watch'];
const LIMITS = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  resource: 'configmaps',
  namespaced: true,
  namespace: 'ops',
  name: 'limits',
};
const SECRETS = { apiVersion: 'v1', kind: 'Secret', resource: 'secrets', namespaced: true, namespace: 'ops' };
const INGRESSES = { apiVersion: 'networking.k8s.io/v1', resource: 'ingresses', verb: 'list' };

const rule = (resource, verbs, more) => ({ apiGroups: [''], resources: [resource], verbs, ...more });
const named = (...resourceNames) => ({ resourceNames });

function passes({ facts = 'snapshot', scope = {}, resource = 'clusterroles', group = RBAC, ...request }) {
  const routings = [{}, { facts: { namespaces: false, access: false, params: [], ...scope } }];
  return restoresPermissions({ name: 'postern-facts', resource: { group, resource }, ...request }, facts, routings);
}

describe("while facts are missing, the reader's role passes only with what it needs", () => {
  const rbacRule = {
    apiGroups: [RBAC],
    resources: ['clusterroles', 'clusterrolebindings', 'roles', 'rolebindings'],
    verbs: WATCH,
  };
  const accessRule = { apiGroups: ['authorization.k8s.io'], resources: ['subjectaccessreviews'], verbs: ['create'] };
  const ingressRule = (verbs) => rule('ingresses', verbs, { apiGroups: ['networking.k8s.io'] });

  it.each([
    { name: 'namespaces', scope: { namespaces: true }, needed: rule('namespaces', WATCH) },
    { name: 'access checks', scope: { access: true }, needed: rbacRule },
    { name: 'a named param', scope: { params: [LIMITS] }, needed: rule('configmaps', WATCH, named('limits')) },
    { name: 'the namespace of a param', scope: { params: [LIMITS] }, needed: rule('namespaces', WATCH, named('ops')) },
    { name: 'a look-up', scope: { lookups: [INGRESSES] }, needed: ingressRule(WATCH) },
    {
      name: 'Secrets in their namespace',
      namespace: 'ops',
      scope: { params: [SECRETS] },
      needed: rule('secrets', WATCH),
    },
    {
      name: 'Secrets of all namespaces',
      scope: { params: [{ ...SECRETS, namespace: undefined }] },
      needed: rule('secrets', WATCH),
    },
    { name: 'live namespaces', facts: 'live', scope: { namespaces: true }, needed: rule('namespaces', ['get']) },
    { name: 'live access checks', facts: 'live', scope: { access: true }, needed: accessRule },
    {
      name: 'a live named param',
      facts: 'live',
      scope: { params: [LIMITS] },
      needed: rule('configmaps', ['get'], named('limits')),
    },
    {
      name: 'live params',
      facts: 'live',
      namespace: 'ops',
      scope: { params: [SECRETS] },
      needed: rule('secrets', ['list']),
    },
    {
      name: 'a live look-up',
      facts: 'live',
      scope: { lookups: [{ ...INGRESSES, verb: 'get' }] },
      needed: ingressRule(['get']),
    },
  ])('the rule for $name', ({ facts, namespace, scope, needed }) => {
    const request = { facts, namespace, object: { rules: [needed] } };
    expect(passes({ ...request, scope })).toBe(true);
    expect(passes({ ...request, scope: {} })).toBe(false);
  });

  const limits = rule('configmaps', WATCH, named('limits'));
  const labelled = (labels) => ({ rules: [limits], metadata: { labels } });

  it.each([
    { name: 'its Role', namespace: 'ops', passes: true },
    { name: 'its keys in another order', object: { rules: [{ verbs: WATCH, ...limits }] }, passes: true },
    {
      name: 'the rule for its own cluster',
      object: { rules: [rule('namespaces', ['list'], named('kube-system'))] },
      passes: true,
    },
    { name: 'no rules for live facts', facts: 'live', scope: {}, object: { rules: [] }, passes: true },
    { name: "a deployer's label", object: labelled({ 'app.kubernetes.io/instance': 'a' }), passes: true },
    { name: 'a label that it had', object: labelled({ team: 'a' }), oldObject: labelled({ team: 'a' }), passes: true },
    { name: 'a new label', object: labelled({ 'app.kubernetes.io/instance': 'a', aggregate: 'true' }) },
    { name: 'a changed label', object: labelled({ team: 'b' }), oldObject: labelled({ team: 'a' }) },
    { name: 'another name', request: { name: 'other' } },
    { name: 'another group', group: 'example.com' },
    { name: 'a deletion', object: null },
    { name: 'another namespace', namespace: 'shop', object: { rules: [] } },
    {
      name: 'a rule of the ClusterRole in a Role',
      namespace: 'ops',
      object: { rules: [rule('namespaces', WATCH, named('ops'))] },
    },
    { name: 'a further rule', object: { rules: [limits, rule('secrets', WATCH)] } },
    { name: 'a further name', object: { rules: [{ ...limits, ...named('limits', 'other') }] } },
    { name: 'an empty list of names, which means all', object: { rules: [{ ...limits, ...named() }] } },
    { name: 'an aggregation', object: { rules: [limits], aggregationRule: {} } },
    { name: "one namespace's Secrets in the ClusterRole", object: { rules: [rule('secrets', WATCH)] } },
  ])('$name', ({ name: _, passes: expected = false, request, ...row }) => {
    expect(passes({ scope: { params: [LIMITS, SECRETS] }, object: { rules: [limits] }, ...row, ...request })).toBe(
      expected,
    );
  });
});

describe("while facts are missing, a binding passes only if it gives that role to postern's accounts", () => {
  const account = (name, namespace = 'postern') => ({ kind: 'ServiceAccount', namespace, name });

  it.each([
    { name: 'both accounts', subjects: [account('postern-facts'), account('postern-sender')], passes: true },
    { name: 'a Role in its namespace', namespace: 'ops', role: { kind: 'Role' }, passes: true },
    { name: 'the ClusterRole in a namespace', namespace: 'ops' },
    { name: 'another role', role: { name: 'cluster-admin' } },
    { name: 'a further subject', subjects: [account('postern-facts'), account('postern-facts', 'shop')] },
    { name: 'the sender, for live facts', facts: 'live', subjects: [account('postern-sender')] },
  ])('$name', ({ facts, namespace, role, subjects = [account('postern-facts')], passes: expected = false }) => {
    const object = { roleRef: { kind: 'ClusterRole', name: 'postern-facts', ...role }, subjects };
    const resource = namespace ? 'rolebindings' : 'clusterrolebindings';
    expect(passes({ facts, namespace, resource, object, scope: { params: [LIMITS] } })).toBe(expected);
  });
});

const partial = { verdict: { allowed: true, rawWarnings: [] } };

it('an undecided repair is admitted with a warning', () => {
  expect(admitUndecided({ kind: 'undecided', message: 'why', partial })).toMatchObject({
    kind: 'decided',
    outcome: { verdict: { allowed: true, rawWarnings: ['postern: the permissions for facts pass undecided: why'] } },
  });
});

it.each([
  { name: 'a verdict', result: { kind: 'decided', outcome: partial } },
  { name: 'a denial for a lack of facts', result: { kind: 'undecided', cause: 'caused-by-user', partial } },
  { name: 'a decision that has run out of time', result: { kind: 'undecided' } },
])('$name stands, also for a repair', ({ result }) => {
  expect(admitUndecided(result)).toBe(result);
});
