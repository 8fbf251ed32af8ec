import { describe, expect, test } from 'vitest';
import type { AdmissionRequest } from '#engine/kubernetes';
import type { Facts } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import {
  apply,
  DEPLOYMENT,
  decide,
  mutating,
  namespaces,
  neverReinvoked,
  POD,
  policies,
  request,
  validating,
  validation,
  verdict,
} from '../../../support/fixtures/policies.ts';

const NAMESPACE: JsonObject = {
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name: 'web', labels: { env: 'prod' } },
  spec: {},
  status: {},
};
const OF_NAMESPACE = { namespace: 'web' };
const PROD = 'namespaceSelector: {matchLabels: {env: prod}}';
const DENIED = 'failed expression: false';

describe('a policy that denies everything', () => {
  test.each<{
    readonly rule: string;
    readonly match?: string;
    readonly resources?: string;
    readonly request?: AdmissionRequest;
    readonly facts?: Facts;
    readonly verdict: string;
  }>([
    {
      rule: 'matches cluster-scoped objects whatever its namespaceSelector is',
      match: PROD,
      request: request(
        { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRoleBinding', metadata: { name: 'x' } },
        { namespace: '' },
      ),
      verdict: DENIED,
    },
    {
      rule: 'matches a new Namespace by its own labels',
      match: PROD,
      request: request(NAMESPACE, OF_NAMESPACE),
      verdict: DENIED,
    },
    {
      rule: 'matches a deleted Namespace by its stored labels',
      match: PROD,
      request: request(null, {
        ...OF_NAMESPACE,
        kind: { group: '', version: 'v1', kind: 'Namespace' },
        resource: { group: '', version: 'v1', resource: 'namespaces' },
        operation: 'DELETE',
        oldObject: NAMESPACE,
      }),
      facts: namespaces({ web: { env: 'dev' } }),
      verdict: 'allowed',
    },
    {
      rule: 'matches a generated name by resourceNames in the validating phase',
      resources: 'operations: [CREATE], resources: ["pods"], resourceNames: [web]',
      request: request(POD, { name: '' }),
      verdict: DENIED,
    },
    {
      rule: 'matches nothing by a rule without operations',
      resources: 'resources: ["pods"]',
      verdict: 'allowed',
    },
  ])('$rule', ({ match, resources, request: sent = request(POD), facts, verdict: expected }) => {
    const yaml = validating({
      spec: validation('false'),
      ...(match ? { match } : {}),
      ...(resources ? { rule: `{apiGroups: [""], apiVersions: ["v1"], ${resources}}` } : {}),
    });
    expect(verdict(policies(yaml), 'validate', sent, facts)).toContain(expected);
  });
});

test('a generated name does not match resourceNames in the mutating phase', () => {
  const rule =
    '{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods], resourceNames: [web-abc]}';
  const spec = neverReinvoked(apply('Object{metadata: Object.metadata{labels: {"a": "b"}}}'));
  const generated = request({ ...POD, metadata: { generateName: 'web-', namespace: 'shop' } }, { name: '' });
  expect(decide(policies(mutating({ rule, spec })), 'mutate', generated).patch).toEqual([]);
});

test('namespaceObject is null for a Namespace', () => {
  const set = policies(validating({ spec: validation('namespaceObject == null') }));
  expect(verdict(set, 'validate', request(NAMESPACE, OF_NAMESPACE))).toBe('allowed');
});

test('each of two policies matches only the namespaces that its selector selects', () => {
  const policy = (name: string): string =>
    validating({
      name,
      spec: validation(`object.spec.ingressClassName == '${name}'`),
      match: `namespaceSelector: {matchLabels: {env: ${name}}}`,
    });
  const set = policies([policy('dev'), policy('prod')].join('---\n'));
  const ingress = request(
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'web', namespace: 'shop' },
      spec: { ingressClassName: 'dev' },
    },
    { resource: { group: 'networking.k8s.io', version: 'v1', resource: 'ingresses' } },
  );
  expect(verdict(set, 'validate', ingress, namespaces({ shop: { env: 'dev' } }))).toBe('allowed');
  expect(verdict(set, 'validate', ingress, namespaces({ shop: { env: 'prod' } }))).toContain(
    "'prod' with binding 'b' denied",
  );
});

test('matchPolicy Equivalent matches a request in another version of the resource, Exact does not', () => {
  const rule = '{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}';
  const yaml = validating({ spec: validation('request.requestKind.version == "v1"'), rule });
  const sent = request(DEPLOYMENT, {
    requestKind: { group: 'apps', version: 'v1beta1', kind: 'Deployment' },
    requestResource: { group: 'apps', version: 'v1beta1', resource: 'deployments' },
  });
  expect(verdict(policies(yaml), 'validate', sent)).toContain('failed expression');
  expect(verdict(policies(yaml.replace('Equivalent', 'Exact')), 'validate', sent)).toBe('allowed');
});

describe('a custom resource in a version that the policy does not name', () => {
  const rule = '{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [widgets]}';
  const sent = request({ apiVersion: 'example.com/v1beta1', kind: 'Widget', metadata: { name: 'web' } });

  const everything = "{apiGroups: ['*'], apiVersions: [v1], operations: [CREATE], resources: ['*']}";
  test.each([
    ['names it', rule],
    ['is for all groups', everything],
  ])(
    'is not decided without its definition, if a rule %s: it is the same resource, and can have other fields',
    (_, rule) => {
      const set = policies(validating({ spec: validation('false'), rule }));
      expect(() => verdict(set, 'validate', sent)).toThrow('compile its CustomResourceDefinition with the policies');
    },
  );

  test('is not excluded by a rule for another version: the cluster may not serve that', () => {
    const match = `excludeResourceRules: [${rule}]`;
    const set = policies(validating({ spec: validation('false'), match: `matchPolicy: Equivalent, ${match}` }));
    expect(verdict(set, 'validate', sent)).toContain(DENIED);
  });

  test('is allowed when the policy matches versions exactly', () => {
    const set = policies(validating({ spec: validation('false'), rule, match: 'matchPolicy: Exact' }));
    expect(verdict(set, 'validate', sent)).toBe('allowed');
  });
});
