import { describe, expect, test } from 'vitest';
import { loadPolicies, requirements } from '#engine/policy';
import { policies, validating, validation } from '../../../support/fixtures/policies.ts';

const { compiled } = policies(validating({ spec: validation('true') }));
const [policy] = compiled.validating;

describe('invalid data is refused with its place', () => {
  test.each<[string, unknown, string]>([
    ['data that is not an object', null, 'policies is not an object'],
    ['another version of the format', { ...compiled, version: 2 }, 'policies.version is not one of 1'],
    ['a missing field', { ...compiled, params: undefined }, 'policies.params is missing'],
    ['an unknown field', { ...compiled, extra: 1 }, 'policies has an unknown field extra'],
    [
      'a wrong type',
      { ...compiled, validating: [{ ...policy, bindings: [{ name: 1, validationActions: [] }] }] },
      'policies.validating[0].bindings[0].name is not a string',
    ],
    [
      'an unknown value',
      { ...compiled, validating: [{ ...policy, matchConstraints: { matchPolicy: 'Near' } }] },
      'policies.validating[0].matchConstraints.matchPolicy is not one of Exact, Equivalent',
    ],
  ])('%s', (_fault, data, error) => {
    expect(loadPolicies(data)).toEqual({ error });
  });
});

describe('data that cannot run is refused, even if nothing has needed it yet', () => {
  const withCode = (code: unknown): unknown => {
    const validations = [{ expression: { source: 'true', code, type: 'bool' } }];
    return { ...compiled, validating: [{ ...policy, failurePolicy: 'Ignore', validations }] };
  };

  test.each<[string, unknown, string]>([
    [
      'an expression of a newer format',
      withCode([2, [0, true]]),
      'the code of p: spec.validations[0].expression cannot run: expression code has version `2`, not 1',
    ],
    [
      'an expression that is damaged',
      withCode([1, [99]]),
      'the code of p: spec.validations[0].expression cannot run: expression code is malformed at `[99]`',
    ],
    [
      'a merge schema with a missing node',
      { ...compiled, mergeSchema: { types: [], kinds: { v1: { Pod: 7 } } } },
      'merge schema has no node 7',
    ],
    [
      'Go types with a missing node',
      { ...compiled, nativeTypes: { types: [], kinds: { v1: { Pod: 7 } } } },
      'native schema has no type 7',
    ],
  ])('%s', (_fault, data, error) => {
    expect(loadPolicies(data)).toEqual({ error });
  });
});

test('requirements are all kinds of facts that the policies can need', () => {
  const set = policies(
    [
      validating({ name: 'a', spec: validation('namespaceObject != null') }),
      validating({
        name: 'b',
        spec: `paramKind: {apiVersion: v1, kind: ConfigMap}\n${validation('true')}`,
        binding: 'validationActions: [Deny]\nparamRef: {name: x, parameterNotFoundAction: Deny}',
      }),
      validating({ name: 'c', spec: validation("authorizer.path('/').check('get').allowed()") }),
    ].join('---\n'),
  );
  expect(requirements(set)).toEqual({
    namespaces: true,
    paramKinds: [{ apiVersion: 'v1', kind: 'ConfigMap', resource: 'configmaps', namespaced: true }],
    access: ['c'],
  });
});

test('params in the bundle need not be read from the cluster, if a binding names their namespace', () => {
  const policy = (namespace: string): string =>
    validating({
      spec: `paramKind: {apiVersion: v1, kind: ConfigMap}\n${validation('true')}`,
      binding: `validationActions: [Deny]\nparamRef: {name: x${namespace}, parameterNotFoundAction: Deny}`,
    });
  const param = '---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: x, namespace: policy}}\n';
  const kinds = (yaml: string) => requirements(policies(yaml)).paramKinds;
  expect(kinds(policy(', namespace: policy') + param)).toEqual([]);
  expect(kinds(policy('') + param)).toHaveLength(1);
  expect(kinds(policy(', namespace: other') + param)).toHaveLength(1);
});
