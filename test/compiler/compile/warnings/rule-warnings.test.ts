/** Rules that no request can match. A row without a warning can match. */
import { expect, it } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { validating, validation } from '../../../support/fixtures/policies.ts';

interface Rule {
  readonly groups?: string;
  readonly versions?: string;
  readonly operations?: string;
  readonly resources: string;
  readonly scope?: string;
}

type Row = readonly [name: string, rule: Rule, message?: string, help?: string];

const ROWS: readonly Row[] = [
  ['a resource', { resources: 'deployments' }],
  [
    'a misspelt resource',
    { resources: 'deploymnets' },
    'no API has the resource `deploymnets`',
    'did you mean `deployments`?',
  ],
  [
    'a misspelt resource in any group',
    { groups: '*', resources: 'deploymnets' },
    'no API has the resource `deploymnets`',
    'did you mean `deployments`?',
  ],
  ['a resource of another API in any group', { groups: '*', resources: 'applicationsets' }],
  ['a resource of a group that is not built in', { groups: 'argoproj.io', resources: 'rollouts' }],
  [
    'a kind',
    { resources: 'Deployment' },
    'rules name resources, not kinds: `Deployment` never matches',
    'write `deployments`',
  ],
  [
    'a resource of another group',
    { groups: '', resources: 'deployments' },
    '`deployments` is not in the API group `""`',
    'its group is `"apps"`',
  ],
  [
    'a version that is gone',
    { versions: 'v1beta1', resources: 'deployments' },
    'Kubernetes does not serve `deployments` as v1beta1',
    'write v1',
  ],
  [
    'a group with its version',
    { groups: 'apps/v1', resources: 'deployments' },
    '`apps/v1` is not an API group',
    'write `apps`, and the version in `apiVersions`',
  ],
  [
    'a version as the group',
    { groups: 'v1', resources: 'pods' },
    '`v1` is not an API group',
    'the group of Pods, Services and the like is `""`',
  ],
  [
    'exec, which does not create anything',
    { groups: '', resources: 'pods/exec' },
    'the only operation of `pods/exec` is CONNECT',
    'add CONNECT to `operations`',
  ],
  ['exec as a connection', { groups: '', operations: 'CONNECT', resources: 'pods/exec' }],
  [
    'a connection to a Pod itself',
    { groups: '', operations: 'CONNECT', resources: 'pods' },
    '`pods` never gets the operation CONNECT',
    'it is for subresources: `pods/exec`, `services/proxy`',
  ],
  [
    'namespaced objects with the scope Cluster',
    { resources: 'deployments', scope: 'Cluster' },
    '`deployments` is namespaced: the scope Cluster excludes it',
  ],
  [
    'Nodes with the scope Namespaced',
    { groups: '', resources: 'nodes', scope: 'Namespaced' },
    '`nodes` is cluster-scoped: the scope Namespaced excludes it',
  ],
  [
    'a resource that has no policies',
    { groups: 'authentication.k8s.io', resources: 'tokenreviews' },
    'the API server does not evaluate policies for `tokenreviews`',
  ],
  ['a resource that is not yet stable', { groups: 'scheduling.k8s.io', versions: 'v1alpha2', resources: 'workloads' }],
];

const ruleText = ({ groups = 'apps', versions = 'v1', operations = 'CREATE', resources, scope = '*' }: Rule): string =>
  `{apiGroups: ["${groups}"], apiVersions: ["${versions}"], operations: [${operations}], resources: ["${resources}"], scope: "${scope}"}`;

function warnings(text: string): readonly (readonly unknown[])[] {
  const { documents } = loadManifests([{ name: 'a.yaml', text }]);
  return compilePolicies(documents).diagnostics.map(({ message, help, field }) => [message, help, field]);
}

it.each(ROWS.map(([name, rule, message, help]) => ({ name, rule, message, help })))(
  '$name',
  ({ rule, message, help }) => {
    const found = warnings(validating({ rule: ruleText(rule), spec: validation('true') }));
    const field = expect.stringMatching(/^spec\.matchConstraints\.resourceRules\[0\]\.(resources|apiGroups)\[0\]$/);
    expect(found).toEqual(message === undefined ? [] : [[message, help, field]]);
  },
);

it('rules that are all excluded', () => {
  const rule = ruleText({ resources: 'deployments' });
  const match = `excludeResourceRules: [${ruleText({ groups: '*', resources: 'deployments', operations: '"*"' })}]`;
  expect(warnings(validating({ rule, match, spec: validation('true') }))).toEqual([
    [
      '`excludeResourceRules` exclude all that `resourceRules` match: the policy is never evaluated',
      undefined,
      'spec.matchConstraints.excludeResourceRules',
    ],
  ]);
});

it('the rules of a binding', () => {
  const binding = `validationActions: [Deny]\nmatchResources: {resourceRules: [${ruleText({ resources: 'deploymnets' })}]}`;
  const rule = ruleText({ resources: 'deployments' });
  expect(warnings(validating({ rule, binding, spec: validation('true') }))).toEqual([
    [
      'no API has the resource `deploymnets`',
      'did you mean `deployments`?',
      'spec.matchResources.resourceRules[0].resources[0]',
    ],
  ]);
});
