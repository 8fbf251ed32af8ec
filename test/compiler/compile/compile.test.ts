/** Compiling policies: what the API server refuses, in its own words, and what only postern warns of. */
import { describe, expect, test } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { type Diagnostic, position } from '#engine/diagnostics';

const POLICY = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: p
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  validations:
  - expression: "true"
`;
const BINDING = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: b
spec:
  policyName: p
  validationActions: [Deny]
`;
const MUTATING = `apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: m
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  mutations:
  - patchType: JSONPatch
    jsonPatch: {expression: "[JSONPatch{op: 'remove', path: '/x'}]"}
`;

function diagnose(...texts: string[]): readonly Diagnostic[] {
  const { documents, diagnostics } = loadManifests([{ name: 'a.yaml', text: texts.join('---\n') }]);
  return [...diagnostics, ...compilePolicies(documents).diagnostics];
}

function upstream(...texts: string[]): readonly (string | undefined)[] {
  return diagnose(...texts)
    .filter(({ severity }) => severity === 'error')
    .map((diagnostic) => diagnostic.upstream);
}

test('a valid policy with its binding compiles without diagnostics, and gets its defaults', () => {
  expect(diagnose(POLICY, BINDING)).toEqual([]);
  const { documents } = loadManifests([{ name: 'a.yaml', text: `${POLICY}---\n${BINDING}` }]);
  const { compiled } = compilePolicies(documents);
  expect(compiled?.validating).toMatchObject([
    {
      name: 'p',
      failurePolicy: 'Fail',
      matchConstraints: {
        matchPolicy: 'Equivalent',
        namespaceSelector: {},
        objectSelector: {},
        resourceRules: [{ scope: '*' }],
      },
      bindings: [{ name: 'b', validationActions: ['Deny'] }],
      validations: [{ expression: { source: 'true', type: 'bool' } }],
    },
  ]);
});

test('the order of the documents does not change the result', () => {
  const compile = (...texts: string[]): string => {
    const { documents } = loadManifests([{ name: 'a.yaml', text: texts.join('---\n') }]);
    return JSON.stringify(compilePolicies(documents).compiled);
  };
  expect(compile(BINDING, MUTATING, POLICY)).toBe(compile(POLICY, BINDING, MUTATING));
});

describe('the API server refuses', () => {
  test.each<[string, string, string, string]>([
    [
      'an unknown failurePolicy',
      'spec:',
      'spec:\n  failurePolicy: Maybe',
      'spec.failurePolicy: Unsupported value: "Maybe": supported values: "Fail", "Ignore"',
    ],
    [
      'no resource rules',
      /resourceRules:\n.*\n/.exec(POLICY)?.[0] ?? '',
      'matchPolicy: Exact\n',
      'spec.matchConstraints.resourceRules: Required value',
    ],
    [
      'an unknown operation',
      '[CREATE]',
      '[READ]',
      'spec.matchConstraints.resourceRules[0].operations[0]: Unsupported value: "READ": supported values: "*", "CONNECT", "CREATE", "DELETE", "UPDATE"',
    ],
    [
      '* and another operation',
      '[CREATE]',
      '["*", CREATE]',
      `spec.matchConstraints.resourceRules[0].operations: Invalid value: ["*","CREATE"]: if '*' is present, must not specify other operations`,
    ],
    [
      'a rule without operations',
      'operations: [CREATE], ',
      '',
      'spec.matchConstraints.resourceRules[0].operations: Required value',
    ],
    [
      'pods/* and pods/status',
      '[pods]',
      '["pods/*", "pods/status"]',
      `spec.matchConstraints.resourceRules[0].resources[1]: Invalid value: "pods/status": if 'pods/*' is present, must not specify pods/status`,
    ],
    [
      '*/* and other resources',
      '[pods]',
      '["*/*", pods]',
      `spec.matchConstraints.resourceRules[0].resources: Invalid value: ["*/*","pods"]: if '*/*' is present, must not specify other resources`,
    ],
    [
      'an unknown scope',
      'resources: [pods]',
      'resources: [pods], scope: Pod',
      'spec.matchConstraints.resourceRules[0].scope: Unsupported value: "Pod": supported values: "*", "Cluster", "Namespaced"',
    ],
    [
      'a repeated resource name',
      'resources: [pods]',
      'resources: [pods], resourceNames: [a, a]',
      'spec.matchConstraints.resourceRules[0].resourceNames[1]: Duplicate value: "a"',
    ],
    [
      'an unknown selector operator',
      'matchConstraints:',
      'matchConstraints:\n    objectSelector: {matchExpressions: [{key: a, operator: Is}]}',
      'spec.matchConstraints.objectSelector.matchExpressions[0].operator: Invalid value: "Is": not a valid selector operator',
    ],
    [
      'a paramKind without a version',
      'spec:',
      'spec:\n  paramKind: {apiVersion: rules.io/, kind: Limit}',
      'spec.paramKind.apiVersion: Invalid value: "rules.io/": version must be specified',
    ],
    [
      'a variable that has a keyword as its name',
      'spec:',
      'spec:\n  variables: [{name: for, expression: "1"}]',
      'spec.variables[0].name: Invalid value: "for": must be a valid CEL identifier',
    ],
    [
      'two matchConditions with the same name',
      'spec:',
      'spec:\n  matchConditions: [{name: a, expression: "true"}, {name: a, expression: "true"}]',
      'spec.matchConditions[1].name: Duplicate value: "a"',
    ],
    [
      'a matchCondition that reads a variable',
      'spec:',
      'spec:\n  variables: [{name: v, expression: "1"}]\n  matchConditions: [{name: a, expression: "variables.v == 1"}]',
      `spec.matchConditions[0].expression: Invalid value: "variables.v == 1": compilation failed: ERROR: <input>:1:1: undeclared reference to 'variables' (in container '')\n | variables.v == 1\n | ^`,
    ],
    [
      'an unknown reason',
      'expression: "true"',
      'expression: "true"\n    reason: Unauthorized',
      'spec.validations[0].reason: Unsupported value: "Unauthorized": supported values: "Forbidden", "Invalid", "RequestEntityTooLarge"',
    ],
    [
      'a blank message',
      'expression: "true"',
      'expression: "true"\n    message: " "',
      'spec.validations[0].message: Invalid value: " ": must be non-empty if specified',
    ],
    [
      'a message of two lines',
      'expression: "true"',
      'expression: "true"\n    message: "a\\nb"',
      'spec.validations[0].message: Invalid value: "a\\nb": must not contain line breaks',
    ],
    [
      'a blank expression',
      'expression: "true"',
      'expression: " "',
      'spec.validations[0].expression: Required value: expression is not specified',
    ],
    [
      'an expression that is not bool',
      'expression: "true"',
      'expression: object.spec.x',
      'spec.validations[0].expression: Invalid value: "object.spec.x": must evaluate to bool but got dyn',
    ],
    [
      'an audit key with a slash',
      'validations:',
      'auditAnnotations: [{key: a/b, valueExpression: "\'x\'"}]\n  validations:',
      'spec.auditAnnotations[0].key: Invalid value: "p/a/b": a valid label key must consist of',
    ],
    [
      'a name in upper case',
      'name: p',
      'name: P',
      'metadata.name: Invalid value: "P": a lowercase RFC 1123 subdomain must consist of',
    ],
  ])('a policy with %s', (_name, from, to, text) => {
    const [first] = upstream(POLICY.replace(from, to));
    expect(first?.slice(0, text.length)).toBe(text);
  });

  test('a policy with neither validations nor auditAnnotations', () => {
    expect(upstream(POLICY.replace(/ {2}validations:[\s\S]*/, ''))).toEqual([
      'spec.validations: Required value: validations or auditAnnotations must contain at least one item',
      'spec.auditAnnotations: Required value: validations or auditAnnotations must contain at least one item',
    ]);
  });

  test.each<[string, string, string, string]>([
    [
      'no actions',
      'validationActions: [Deny]',
      '',
      'spec.validationActions: Required value: at least one validation action is required',
    ],
    ['a repeated action', '[Deny]', '[Audit, Audit]', 'spec.validationActions[1]: Duplicate value: "Audit"'],
    [
      'Deny with Warn',
      '[Deny]',
      '[Deny, Warn]',
      'spec.validationActions: Invalid value: ["Deny","Warn"]: must not contain both Deny and Warn (repeating',
    ],
    ['no policyName', 'policyName: p', 'matchResources: {}', 'spec.policyName: Required value'],
    [
      'a name and a selector for its params',
      'policyName: p',
      'policyName: p\n  paramRef: {name: a, selector: {}, parameterNotFoundAction: Deny}',
      'spec.paramRef.name: Forbidden: name and selector are mutually exclusive',
    ],
    [
      'neither a name nor a selector for its params',
      'policyName: p',
      'policyName: p\n  paramRef: {parameterNotFoundAction: Deny}',
      'spec.paramRef: Required value: one of name or selector must be specified',
    ],
    [
      'no parameterNotFoundAction',
      'policyName: p',
      'policyName: p\n  paramRef: {name: a}',
      'spec.paramRef.parameterNotFoundAction: Required value',
    ],
  ])('a binding with %s', (_name, from, to, text) => {
    const [first] = upstream(POLICY, BINDING.replace(from, to));
    expect(first?.slice(0, text.length)).toBe(text);
  });

  test.each<[string, string, string, string]>([
    [
      'the operation DELETE',
      '[CREATE]',
      '[DELETE]',
      'spec.matchConstraints.resourceRules.operations: Unsupported value: "DELETE": supported values: "*", "CONNECT", "CREATE", "UPDATE"',
    ],
    ['no reinvocationPolicy', '  reinvocationPolicy: Never\n', '', 'spec.reinvocationPolicy: Required value'],
    [
      'the field of another patch type',
      'patchType: JSONPatch',
      'patchType: ApplyConfiguration',
      'spec.mutations[0].applyConfiguration: Required value: must be specified when patchType is ApplyConfiguration',
    ],
    [
      'an unknown patch type',
      'patchType: JSONPatch',
      'patchType: Merge',
      'spec.mutations[0].patchType: Unsupported value: "Merge": supported values: "ApplyConfiguration", "JSONPatch"',
    ],
    [
      'an expression with a wrong type',
      `"[JSONPatch{op: 'remove', path: '/x'}]"`,
      '"[]"',
      'spec.mutations[0].jsonPatch.expression: Invalid value: "[]": must evaluate to list(JSONPatch) but got list(dyn)',
    ],
  ])('a mutating policy with %s', (_name, from, to, text) => {
    const [first] = upstream(MUTATING.replace(from, to));
    expect(first?.slice(0, text.length)).toBe(text);
  });
});

describe('a value of the wrong type is one error', () => {
  const WRONG_VALUES: readonly (readonly [name: string, from: string | RegExp, to: string])[] = [
    ['a string for a list', '[CREATE]', 'CREATE'],
    ['a number in a list', '[CREATE]', '[CREATE, 5]'],
    ['a boolean for an expression', '"true"', 'true'],
    ['an object for a list that is required', '- expression: "true"', '  expression: "true"'],
    ['a list for an object that is required', /matchConstraints:\n.*\n.*/, 'matchConstraints: []'],
  ];
  test.each(WRONG_VALUES)('%s', (_name, from, to) => {
    expect(diagnose(POLICY.replace(from, to), BINDING).map(({ code }) => code)).toEqual(['wrong-type']);
  });
});

test('a null in a list is an empty string, which is not an operation', () => {
  expect(upstream(POLICY.replace('[CREATE]', '[CREATE, null]'))).toEqual([
    'spec.matchConstraints.resourceRules[0].operations[1]: Unsupported value: "": supported values: "*", "CONNECT", "CREATE", "DELETE", "UPDATE"',
  ]);
});

describe('a warning reports', () => {
  test.each([
    ['a policy without a binding', [POLICY], 'no-binding'],
    ['a binding without its policy', [BINDING], 'no-policy'],
    [
      'an unknown paramKind',
      [POLICY.replace('spec:', 'spec:\n  paramKind: {apiVersion: rules.io/v1, kind: Limit}'), BINDING],
      'unknown-param-kind',
    ],
  ])('%s', (_name, texts, code) => {
    expect(diagnose(...texts).map((one) => [one.severity, one.code])).toEqual([['warning', code]]);
  });
});

test('two objects with the same name are an error, also where one names a namespace', () => {
  const inNamespace = BINDING.replace('name: b', 'name: b\n  namespace: other');
  expect(diagnose(POLICY, BINDING, BINDING).map(({ code }) => code)).toEqual(['duplicate-object']);
  expect(diagnose(POLICY, BINDING, inNamespace).map(({ code }) => code)).toEqual(['duplicate-object']);
});

test.each([
  ['env=prod', /for the remaining clusters, such as `env!=prod`$/],
  ['env in (prod, dev)', /for the remaining clusters$/],
])('a default param beside one for %s is told to get a selector too', (selector, help) => {
  const param = (more) => `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: b, ${more}}\n`;
  const reading = POLICY.replace('spec:', 'spec:\n  paramKind: {apiVersion: v1, kind: ConfigMap}');
  const binding = `${BINDING}  paramRef: {name: a, namespace: b, parameterNotFoundAction: Deny}\n`;
  const found = diagnose(reading, binding, param(''), param(`annotations: {postern/clusters: "${selector}"}`));

  expect(found.find(({ code }) => code === 'duplicate-object')?.help).toMatch(help);
});

test('a fault in a block scalar has its place in the file', () => {
  const text = POLICY.replace(
    'expression: "true"',
    'expression: |\n      object.metadata.name\n        .startsWith(nope)',
  );
  const [{ span } = {}] = diagnose(text, BINDING);
  if (!span) throw new Error('the diagnostic has no span');
  expect(position(span.source, span.start)).toEqual({ line: 12, column: 21, text: '        .startsWith(nope)' });
});

test('the default of parameterNotFoundAction in v1alpha1 is Deny', () => {
  const old = [
    POLICY.replace('spec:', 'spec:\n  paramKind: {apiVersion: v1, kind: ConfigMap}'),
    BINDING.replace('spec:', 'spec:\n  paramRef: {name: a}'),
  ].map((text) => text.replace('/v1\n', '/v1alpha1\n'));
  const { documents, diagnostics } = loadManifests([{ name: 'a.yaml', text: old.join('---\n') }]);
  expect(diagnostics).toEqual([]);
  expect(compilePolicies(documents).compiled?.validating[0]?.bindings[0]?.paramRef).toEqual({
    name: 'a',
    parameterNotFoundAction: 'Deny',
  });
});
