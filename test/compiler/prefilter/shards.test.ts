/** A long filter is split into webhooks by resource, which together send what the one webhook would. */
import { describe, expect, it } from 'vitest';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { compileTime } from '#compiler/prefilter';
import { once } from '#engine/values';
import { compile, judgeOf, policy, rule } from './judge.ts';

const WARN = { validationActions: ['Warn'] };
const ALL = ['*'];

/** It objects to the name `bad-<name>`, with a filter of about `length` characters. */
function policyFor(name, resourceRules, length = 9_000, binding = {}) {
  const expression = `!(request.?name.orValue('') in ['bad-${name}', '${'x'.repeat(length)}'])`;
  return policy(name, expression, { matchConstraints: { resourceRules } }, binding);
}

const PODS = policyFor('pods', [rule(['pods', 'pods/ephemeralcontainers']), rule('deployments', ['apps'])]);
const ROLES = policyFor('roles', [rule('roles', ['rbac.authorization.k8s.io'])]);
const WIDGETS = policyFor('widgets', [rule('widgets', ['example.com'])]);
const SERVICES = policyFor('services', [rule('services')], 1);

const SPEC = { containers: [{ name: 'a', image: 'a' }] };
const POD = { apiVersion: 'v1', kind: 'Pod', spec: SPEC };
const TARGETS = [
  [POD],
  [POD, 'ephemeralcontainers'],
  [POD, 'resize'],
  [{ apiVersion: 'apps/v1', kind: 'Deployment', spec: { template: { spec: SPEC } } }],
  [{ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role' }],
  [{ apiVersion: 'example.com/v1', kind: 'Widget' }],
  [{ apiVersion: 'v1', kind: 'Service' }],
  [{ apiVersion: 'v1', kind: 'ConfigMap' }],
];

function requestsFor(name, username) {
  return TARGETS.flatMap(([fields, subResource]) =>
    (subResource ? ['UPDATE'] : ['CREATE', 'UPDATE', 'DELETE']).map((operation) => {
      const object = { ...fields, metadata: { name, namespace: 'shop' } };
      const objects = {
        ...(operation !== 'DELETE' && { object }),
        ...(operation !== 'CREATE' && { oldObject: object }),
      };
      const request = buildRequest({ operation, ...objects }, clusterKindsFor({}));
      return {
        ...request,
        userInfo: { username },
        ...(subResource && { subResource, requestSubResource: subResource }),
      };
    }),
  );
}

const titleOf = ({ operation, resource, subResource, name }) =>
  [operation, resource.resource, subResource, name].join(' ');
const shardOf = ({ name }) => /for-([\w-]+)/.exec(name)?.[1] ?? 'rest';
const closedIn = ({ webhooks }) => webhooks.validate.filter(({ failurePolicy }) => failurePolicy === 'Fail');

describe.each([
  ['another resource', [rule('configmaps')]],
  ['all operations on Pods', [rule('pods', [''], ALL)]],
  ['everything', [rule('*/*', ALL, ALL)]],
  ['all resources of some groups', [rule('*', ['apps', 'example.com'])]],
  ['all subresources of Pods, and Services', [rule(['pods/*', 'services'])]],
  ['Events, Pods and ConfigMaps', [rule(['events', 'pods', 'configmaps'])]],
])('beside long filters, with a policy for %s', (_, rules) => {
  describe.each(['Deny', 'Warn'])('and the action %s', (action) => {
    const other = policyFor('other', rules, 1, { validationActions: [action] });
    const warning = policyFor('warning', [rule('pods'), rule('roles', ['rbac.authorization.k8s.io'])], 9_000, WARN);
    const judge = once(() =>
      judgeOf(compile([...PODS, ...ROLES, ...WIDGETS, ...SERVICES, ...warning, ...other]), { failClosed: true }),
    );
    const names = [
      'good',
      ...['pods', 'roles', 'widgets', 'services', 'warning', 'other'].map((name) => `bad-${name}`),
    ];

    it('a violator makes one call, and a compliant request none', () => {
      expect(closedIn(judge()).map(shardOf)).toContain('new-pods');

      for (const request of names.flatMap((name) => requestsFor(name, 'jane'))) {
        const { isDenied, isNeeded } = judge().decided(request);
        const calls = isNeeded ? [isDenied ? 'fail' : 'ignore'] : [];
        expect(judge().sent(request), titleOf(request)).toEqual({ calls, errors: [] });
      }
    });

    it('a violation by the API server itself makes one call, which fails open', () => {
      const requests = names.flatMap((name) => requestsFor(name, 'system:apiserver'));
      for (const request of requests.filter((candidate) => judge().decided(candidate).isNeeded))
        expect(judge().sent(request).calls, titleOf(request)).toEqual(['ignore']);
    });
  });
});

it('each shard has only the filters of its own resources', () => {
  const shards = closedIn(judgeOf(compile([...PODS, ...ROLES, ...WIDGETS, ...SERVICES])));
  const contents = shards.map((shard) => [
    shardOf(shard),
    JSON.stringify(shard)
      .match(/bad-\w+/g)
      .join(),
  ]);

  expect(Object.fromEntries(contents)).toEqual({
    'new-pods': 'bad-pods',
    pods: 'bad-pods',
    workloads: 'bad-pods',
    role: 'bad-roles',
    example: 'bad-widgets',
    rest: 'bad-services',
  });
  expect(shards[0]).toMatchObject({
    name: 'postern-object-violates-a-policy.for-new-pods.validation.policy.admission.k8s.io',
    rules: [rule('pods', [''], ['CREATE'])],
  });
});

it('a short filter stays one webhook', () => {
  const judge = judgeOf(compile([...policyFor('pods', [rule('pods')], 1), ...SERVICES]));
  expect(closedIn(judge).map(shardOf)).toEqual(['rest']);
});

it('a custom resource stays with a wildcard that matches it, so that its object is converted as before', () => {
  const wildcard = policyFor('other', [rule('*', ['example.com'], ['CREATE', 'UPDATE'], ['v2'])], 1, WARN);
  const judge = judgeOf(compile([...PODS, ...WIDGETS, ...wildcard]), { splitsVersions: false, failClosed: true });
  const customRules = ({ rules }) =>
    rules
      .filter(({ apiGroups }) => apiGroups.includes('example.com'))
      .map(({ apiVersions, resources }) => `${apiVersions}/${resources}`);

  expect(closedIn(judge).map(shardOf)).not.toContain('example');
  expect(customRules(closedIn(judge).at(-1))).toEqual(customRules(judge.routing.entries[0].webhook));
});

it.each([
  [70_000, ['pods', 'workloads', 'role']],
  [90_000, ['workloads', 'role']],
])('filters of %i characters get fewer shards, and stay filtered', (length, shards) => {
  const pods = policyFor('pods', [rule('pods'), rule('deployments', ['apps'])], length);
  const judge = judgeOf(
    compile([...pods, ...policyFor('roles', [rule('roles', ['rbac.authorization.k8s.io'])], length)]),
  );

  expect({ shards: closedIn(judge).map(shardOf), obstacles: judge.obstacles }).toEqual({ shards, obstacles: [] });
});

it('a binding has no filter for a resource that it excludes', () => {
  const binding = { matchResources: { excludeResourceRules: [rule('pods')] } };
  const judge = judgeOf(compile([...policyFor('both', [rule(['pods', 'services'])], 9_000, binding), ...ROLES]));
  expect(closedIn(judge).map(shardOf)).toEqual(['service', 'role']);
});

it('a request meets one mutating shard in each configuration, in the order of their entries', () => {
  const mutating = (name, reinvocationPolicy) => {
    const [{ spec, ...head }, binding] = policyFor(name, [rule(['pods', 'services'])]);
    const expression = `object.metadata.?name.orValue('') in ['bad', '${'x'.repeat(9_000)}']`;
    const ownSpec = {
      matchConstraints: spec.matchConstraints,
      reinvocationPolicy,
      variables: [{ name: 'posternNeedsPatch', expression }],
      mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: "[JSONPatch{op: 'remove', path: '/spec'}]" } }],
    };
    return [
      { ...head, kind: 'MutatingAdmissionPolicy', spec: ownSpec },
      { ...binding, kind: 'MutatingAdmissionPolicyBinding', spec: { policyName: name } },
    ];
  };
  const judge = judgeOf(compile([...mutating('a', 'IfNeeded'), ...mutating('b', 'Never')]));
  const [newPod] = requestsFor('bad', 'jane');

  const forNewPods = judge.webhooks.mutate.filter((webhook) => shardOf(webhook) === 'new-pods');
  expect(forNewPods.map(({ reinvocationPolicy }) => reinvocationPolicy)).toEqual(['Never', 'IfNeeded']);
  expect(judge.sent(newPod, 'mutate').calls).toHaveLength(2);
  expect(judge.sent(newPod, 'late').calls).toHaveLength(1);
});

describe('the warning of a slow filter', () => {
  const comparing = (name, resource, count, binding) => {
    const tests = Array.from({ length: count }, (_, index) => `object.metadata.labels.${name}${index} == 'a'`);
    return policy(name, tests, { matchConstraints: { resourceRules: [rule(resource, [''], ['CREATE'])] } }, binding);
  };
  const warningsFor = (...policies) =>
    judgeOf(compile(policies.flat())).diagnostics.flatMap(({ code, message }) =>
      code === 'slow-prefilter' ? message : [],
    );

  it('is not given for slow webhooks that no request meets together', () => {
    expect(warningsFor(comparing('a', 'services', 560), comparing('b', 'secrets', 550, WARN))).toEqual([]);
  });

  it('nor for those of different namespaces', () => {
    const inTier = (tier) => ({ matchResources: { namespaceSelector: { matchLabels: { tier } } } });
    const warningsWith = (tier) =>
      warningsFor(comparing('a', 'services', 560, inTier('gold')), comparing('b', 'services', 550, tier));

    expect([warningsWith(inTier('silver')).length, warningsWith({}).length]).toEqual([0, 1]);
  });

  it('adds up the webhooks of one request, and names its bindings by cost', () => {
    const policies = [
      comparing('a', 'services', 550),
      comparing('b', 'services', 560, WARN),
      comparing('c', 'secrets', 50),
    ];
    expect(warningsFor(...policies)).toEqual([
      expect.stringMatching(/CREATE services waits about 0\.\d s .* are b, a$/),
    ]);
  });

  it('does not count operators inside of strings', () => {
    expect(compileTime("a == 'size(b) > \\' && c'")).toBe(compileTime("a == ''"));
  });
});
