import { describe, expect, test } from 'vitest';
import { accessKey, type Facts, NO_FACTS } from '#engine/policy';
import {
  answer,
  apply,
  decide,
  mutating,
  namespaces,
  POD,
  policies,
  request,
  validating,
  verdict,
} from '../../../support/fixtures/policies.ts';

const NOTHING = { kind: 'needs', namespaces: [], params: [], access: [] };

describe('a namespace is needed', () => {
  test.each([
    ['not when no policy reads it', validating({ spec: 'validations: [{expression: "true"}]' }), false],
    [
      'when a selector tests its labels',
      validating({ spec: 'validations: [{expression: "true"}]', match: 'namespaceSelector: {matchLabels: {a: b}}' }),
      true,
    ],
    [
      'not when the rules do not match the request',
      validating({
        spec: 'validations: [{expression: "true"}]',
        match: 'namespaceSelector: {matchLabels: {a: b}}',
        rule: '{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}',
      }),
      false,
    ],
    [
      'not when the objectSelector does not match',
      validating({
        spec: 'validations: [{expression: "true"}]',
        match: 'namespaceSelector: {matchLabels: {a: b}}, objectSelector: {matchLabels: {app: other}}',
      }),
      false,
    ],
    [
      'when an expression reads it',
      validating({ spec: 'validations: [{expression: "namespaceObject != null"}]' }),
      true,
    ],
    [
      'when a mutation reads it',
      mutating({
        spec: `reinvocationPolicy: Never\nmutations:\n${apply('Object{metadata: Object.metadata{labels: {"n": namespaceObject.metadata.name}}}')}`,
      }),
      true,
    ],
  ])('%s', (_rule, yaml, needed) => {
    const phase = yaml.includes('Mutating') ? 'mutate' : 'validate';
    const asked = answer(policies(yaml), phase, request(POD));
    expect(asked.kind === 'needs' ? asked : 'outcome').toEqual(
      needed ? { ...NOTHING, namespaces: ['shop'] } : 'outcome',
    );
  });
});

describe('under failurePolicy Ignore, the request is denied', () => {
  test('when its namespace is missing', () => {
    const set = policies(validating({ spec: 'failurePolicy: Ignore\nvalidations: [{expression: "true"}]' }));
    const facts: Facts = { ...NO_FACTS, namespaces: new Map([['shop', { kind: 'absent' }]]) };
    expect(verdict(set, 'validate', request(POD), facts)).toBe('404 namespaces "shop" not found');
  });

  test('when its namespace cannot be read', () => {
    const set = policies(validating({ spec: 'failurePolicy: Ignore\nvalidations: [{expression: "true"}]' }));
    const facts: Facts = { ...NO_FACTS, namespaces: new Map([['shop', { kind: 'error', message: 'timed out' }]]) };
    expect(verdict(set, 'validate', request(POD), facts)).toBe('500 Internal error occurred: timed out');
  });
});

describe('params are', () => {
  const spec = 'paramKind: {apiVersion: v1, kind: ConfigMap}\nvalidations: [{expression: "params.data.a == \'b\'"}]';
  const binding = 'validationActions: [Deny]\nparamRef: {name: limits, parameterNotFoundAction: Deny}';

  test('needed by name, in the namespace of the request', () => {
    expect(answer(policies(validating({ spec, binding })), 'validate', request(POD))).toEqual({
      ...NOTHING,
      params: [
        {
          key: '["v1","ConfigMap","shop","limits",null]',
          apiVersion: 'v1',
          kind: 'ConfigMap',
          resource: 'configmaps',
          namespace: 'shop',
          name: 'limits',
        },
      ],
    });
  });

  test('not needed when they are compiled along with the policies', () => {
    const param = `---
apiVersion: v1
kind: ConfigMap
metadata: {name: limits, namespace: shop}
data: {a: b}
`;
    expect(verdict(policies(validating({ spec, binding }) + param), 'validate', request(POD))).toBe('allowed');
  });
});

describe('access decisions', () => {
  const check = (name: string): string =>
    `authorizer.group('').resource('pods').name('${name}').check('get').allowed()`;
  const set = policies(
    validating({
      spec: `validations:\n- expression: "${check('a')}"\n- expression: "${check('b')}"\n- expression: "${check('a')}"`,
    }),
  );

  test('are needed together, and each once', () => {
    const asked = answer(set, 'validate', request(POD));
    expect(asked.kind === 'needs' ? asked.access.map(({ verb, resource }) => [verb, resource?.name]) : asked).toEqual([
      ['get', 'a'],
      ['get', 'b'],
    ]);
  });

  test('count once they are facts; an absent one is a NoOpinion', () => {
    const asked = answer(set, 'validate', request(POD));
    if (asked.kind !== 'needs') throw new Error('no facts are needed');
    const access = new Map(
      asked.access.map((need) => [accessKey(need), { kind: 'found', value: { decision: 'Allow' } } as const]),
    );
    expect(verdict(set, 'validate', request(POD), { ...NO_FACTS, access })).toBe('allowed');
    const none = new Map(asked.access.map((need) => [need.key, { kind: 'absent' } as const]));
    expect(decide(set, 'validate', request(POD), { ...NO_FACTS, access: none }).verdict.allowed).toBe(false);
  });
});

test('one answer has the needs of all policies', () => {
  const set = policies(
    [
      validating({ name: 'a', spec: 'validations: [{expression: "namespaceObject != null"}]' }),
      validating({
        name: 'b',
        spec: 'paramKind: {apiVersion: v1, kind: ConfigMap}\nvalidations: [{expression: "true"}]',
        binding: 'validationActions: [Deny]\nparamRef: {selector: {}, parameterNotFoundAction: Deny}',
      }),
      validating({ name: 'c', spec: `validations: [{expression: "authorizer.path('/').check('get').allowed()"}]` }),
    ].join('---\n'),
  );
  const asked = answer(set, 'validate', request(POD));
  expect(asked.kind === 'needs' ? [asked.namespaces.length, asked.params.length, asked.access.length] : asked).toEqual([
    1, 1, 1,
  ]);
});

test('namespaceObject has managedFields in audit annotations, but not in validations', () => {
  const set = policies(
    validating({
      spec: 'validations: [{expression: "!has(dyn(namespaceObject).metadata.managedFields)"}]\nauditAnnotations: [{key: k, valueExpression: "string(has(dyn(namespaceObject).metadata.managedFields))"}]',
    }),
  );
  const value = { metadata: { name: 'shop', managedFields: [{ manager: 'x' }] } };
  const facts: Facts = { ...namespaces({}), namespaces: new Map([['shop', { kind: 'found', value }]]) };
  expect(decide(set, 'validate', request(POD), facts).verdict).toMatchObject({
    allowed: true,
    auditAnnotations: { 'p/k': 'true' },
  });
});
