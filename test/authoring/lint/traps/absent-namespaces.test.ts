import { expect, it } from 'vitest';
import { validating, validation } from '../../../support/fixtures/policies.ts';
import { condition, found, rule } from './found.ts';

const warnings = (resources, expression, { spec = '', scope = '', binding = '' } = {}) =>
  found(
    'no-namespace',
    validating({
      rule: rule(resources, 'CREATE, UPDATE', scope),
      spec: spec + validation(expression),
      binding: `validationActions: [Deny]\n${binding}`,
    }),
  );

const OF_REQUEST = "request.namespace != 'a'";
const OF_OBJECT = "namespaceObject.metadata.name != 'a'";
const BOTH = 'roles, clusterroles';

it.each([
  ['the namespace of a Namespace', ['namespaces', OF_OBJECT], 'read the Namespace itself'],
  ['that of a request for a Node', ['nodes', OF_REQUEST], '`request.namespace` is absent for a Node'],
  ['that in its metadata', ['nodes', "object.metadata.namespace != 'a'"], 'remove what reads'],
  ['a test for the empty string', [BOTH, "request.namespace == '' || false"], 'request.?namespace'],
  ['one of two kinds', [BOTH, OF_OBJECT], 'null for a ClusterRole'],
  ['all kinds', ['"*"', OF_REQUEST], 'scope: Namespaced'],
  ['a condition', ['nodes', 'true', { spec: condition(OF_REQUEST) }], 'for a Node'],
  ['a test of the only kind', ['nodes', `object.kind == 'Node' && ${OF_REQUEST}`], 'for a Node'],
])('a read that fails is reported: %s', (_, policy, text) => {
  expect(warnings(...policy)).toEqual([expect.stringContaining(text)]);
});

it.each([
  ['a namespaced kind', ['pods', OF_OBJECT]],
  ['the request for a Namespace', ['namespaces', OF_REQUEST]],
  ['an optional read', ['nodes', "request.?namespace.orValue('') != 'a'"]],
  ['a test for null', [BOTH, `namespaceObject == null || ${OF_OBJECT}`]],
  ['a test in a condition', [BOTH, OF_OBJECT, { spec: condition('has(request.namespace)') }]],
  ['a test of the kind', [BOTH, `object.kind != 'Role' || ${OF_REQUEST}`]],
  ['an operation that is not matched', ['nodes', `request.operation != 'DELETE' || ${OF_REQUEST}`]],
  ['the scope of the rule', ['"*"', OF_REQUEST, { scope: 'scope: Namespaced' }]],
  [
    'the rules of the binding',
    [BOTH, OF_REQUEST, { binding: `matchResources: {resourceRules: [${rule('roles', '"*"')}]}` }],
  ],
  ['a kind without a definition', ['widgets', OF_REQUEST]],
])('no warning for %s', (_, policy) => {
  expect(warnings(...policy)).toEqual([]);
});
