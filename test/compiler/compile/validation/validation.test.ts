/** The API's rules for new policies and bindings, each with its path and text. A row without texts is accepted. */
import { describe, expect, test } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';

const API = 'admissionregistration.k8s.io/v1';
const RULE = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] };
const CONSTRAINTS = { resourceRules: [RULE] };

/** The errors of an object with that spec. */
function refusals(kind: string, spec: object, metadata: object = { name: 'p' }): readonly string[] {
  const text = JSON.stringify({ apiVersion: API, kind, metadata, spec });
  const { documents, diagnostics } = loadManifests([{ name: 'a.yaml', text }]);
  return [...diagnostics, ...compilePolicies(documents).diagnostics]
    .filter(({ severity }) => severity === 'error')
    .map(({ upstream, message }) => upstream ?? message);
}

type Row = readonly [name: string, change: object, ...texts: string[]];

function table(rows: readonly Row[]): readonly { name: string; change: object; texts: readonly string[] }[] {
  return rows.map(([name, change, ...texts]) => ({ name, change, texts }));
}

/** Compares the beginnings of the errors. */
function expectTexts(found: readonly string[], texts: readonly string[]): void {
  expect(found.map((text, index) => text.slice(0, texts[index]?.length ?? text.length))).toEqual(texts);
}

const LABEL = "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.'";
const SUBDOMAIN = 'a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters';
const QUALIFIED = 'prefix part a lowercase RFC 1123 subdomain';

function rule(change: object): object {
  return { matchConstraints: { resourceRules: [{ ...RULE, ...change }] } };
}

function selecting(objectSelector: object): object {
  return { matchConstraints: { ...CONSTRAINTS, objectSelector } };
}

const AT = 'spec.matchConstraints.resourceRules[0]';
const SELECTOR = 'spec.matchConstraints.objectSelector';
const many = (count: number, make: (index: number) => object): object[] =>
  Array.from({ length: count }, (_, i) => make(i));

describe('a validating policy', () => {
  test.each(
    table([
      ['without matchConstraints', { matchConstraints: undefined }, 'spec.matchConstraints: Required value'],
      [
        'with an empty failurePolicy',
        { failurePolicy: '' },
        'spec.failurePolicy: Unsupported value: "": supported values: "Fail", "Ignore"',
      ],
      [
        'with an empty paramKind',
        { paramKind: {} },
        'spec.paramKind.apiVersion: Required value',
        'spec.paramKind.kind: Required value',
      ],
      [
        'with a paramKind with two slashes',
        { paramKind: { apiVersion: 'a/b/c', kind: 'K' } },
        'spec.paramKind.apiVersion: Invalid value: "a/b/c": unexpected GroupVersion string: a/b/c',
      ],
      [
        'with a paramKind with an invalid group',
        { paramKind: { apiVersion: 'A_/v1', kind: 'K' } },
        `spec.paramKind.apiVersion: Invalid value: "A_": ${SUBDOMAIN}`,
      ],
      [
        'with a paramKind with an invalid version',
        { paramKind: { apiVersion: 'a.io/1', kind: 'K' } },
        'spec.paramKind.apiVersion: Invalid value: "1": a DNS-1035 label must consist of',
      ],
      [
        'with a paramKind with an invalid kind',
        { paramKind: { apiVersion: 'a.io/v1', kind: 'My Kind' } },
        'spec.paramKind.kind: Invalid value: "My Kind": may have mixed case, but should otherwise match: a DNS-1035 label must consist of',
      ],
      [
        'with an unknown matchPolicy',
        { matchConstraints: { ...CONSTRAINTS, matchPolicy: 'Fuzzy' } },
        'spec.matchConstraints.matchPolicy: Unsupported value: "Fuzzy": supported values: "Equivalent", "Exact"',
      ],
      [
        'with an invalid label key',
        selecting({ matchLabels: { '/a': 'b' } }),
        `${SELECTOR}.matchLabels: Invalid value: "/a": ${QUALIFIED.slice(0, 11)}`,
      ],
      [
        'with an invalid label value',
        selecting({ matchLabels: { a: 'b c' } }),
        `${SELECTOR}.matchLabels: Invalid value: "b c": ${LABEL}`,
      ],
      [
        'with the operator In without values',
        selecting({ matchExpressions: [{ key: 'a', operator: 'In' }] }),
        `${SELECTOR}.matchExpressions[0].values: Required value: must be specified when \`operator\` is 'In' or 'NotIn'`,
      ],
      [
        'with the operator Exists with values',
        selecting({ matchExpressions: [{ key: 'a', operator: 'Exists', values: ['b'] }] }),
        `${SELECTOR}.matchExpressions[0].values: Forbidden: may not be specified when \`operator\` is 'Exists' or 'DoesNotExist'`,
      ],
      [
        'with an invalid value in a list of values',
        selecting({ matchExpressions: [{ key: 'a', operator: 'In', values: ['b', 'c d'] }] }),
        `${SELECTOR}.matchExpressions[0].values[1]: Invalid value: "c d": ${LABEL}`,
      ],
      ['without API groups', rule({ apiGroups: [] }), `${AT}.apiGroups: Required value`],
      [
        'with * and a group',
        rule({ apiGroups: ['*', 'apps'] }),
        `${AT}.apiGroups: Invalid value: ["*","apps"]: if '*' is present, must not specify other API groups`,
      ],
      ['without API versions', rule({ apiVersions: [] }), `${AT}.apiVersions: Required value`],
      [
        'with * and a version',
        rule({ apiVersions: ['*', 'v1'] }),
        `${AT}.apiVersions: Invalid value: ["*","v1"]: if '*' is present, must not specify other API versions`,
      ],
      ['with an empty API version', rule({ apiVersions: ['v1', ''] }), `${AT}.apiVersions[1]: Required value`],
      ['without resources', rule({ resources: [] }), `${AT}.resources: Required value`],
      ['with an empty resource', rule({ resources: ['pods', ''] }), `${AT}.resources[1]: Required value`],
      [
        'with */status and pods/status',
        rule({ resources: ['*/status', 'pods/status'] }),
        `${AT}.resources[1]: Invalid value: "pods/status": if '*/status' is present, must not specify pods/status`,
      ],
      [
        'with * before a resource',
        rule({ resources: ['*', 'pods'] }),
        `${AT}.resources: Invalid value: ["*","pods"]: if '*' is present, must not specify other resources without subresources`,
      ],
      ['with * after a resource', rule({ resources: ['pods', '*'] })],
      ['with * and a subresource', rule({ resources: ['*', 'pods/status'] })],
      ['with a repeated resource', rule({ resources: ['pods', 'pods'] })],
      [
        'with a resource name that contains a slash',
        rule({ resourceNames: ['a/b'] }),
        `${AT}.resourceNames[0]: Invalid value: "a/b": may not contain '/'`,
      ],
      [
        'with an invalid rule in excludeResourceRules',
        { matchConstraints: { ...CONSTRAINTS, excludeResourceRules: [{ ...RULE, operations: ['READ'] }] } },
        'spec.matchConstraints.excludeResourceRules[0].operations[0]: Unsupported value: "READ"',
      ],
      [
        'with 65 matchConditions',
        { matchConditions: many(65, (index) => ({ name: `c${index}`, expression: 'true' })) },
        'spec.matchConditions: Too many: 65: must have at most 64 items',
      ],
      [
        'with a matchCondition without a name and an expression',
        { matchConditions: [{ name: '', expression: ' ' }] },
        'spec.matchConditions[0].expression: Required value',
        'spec.matchConditions[0].name: Required value',
      ],
      [
        'with a matchCondition with an invalid name',
        { matchConditions: [{ name: 'a b', expression: 'true' }] },
        'spec.matchConditions[0].name: Invalid value: "a b": name part must consist of',
      ],
      [
        'with a matchCondition that reads params, but without a paramKind',
        { matchConditions: [{ name: 'a', expression: 'params == null' }] },
        'spec.matchConditions[0].expression: Invalid value: "params == null": compilation failed: ERROR: <input>:1:1: undeclared reference to \'params\'',
      ],
      [
        'with a variable without a name and an expression',
        { variables: [{ name: '', expression: ' ' }] },
        'spec.variables[0].name: Required value: name is not specified',
        'spec.variables[0].expression: Required value: expression is not specified',
      ],
      [
        'with a variable whose name is not an identifier',
        { variables: [{ name: 'a-b', expression: '1' }] },
        'spec.variables[0].name: Invalid value: "a-b": must be a valid CEL identifier',
      ],
      [
        'with two variables with the same name',
        {
          variables: [
            { name: 'a', expression: '1' },
            { name: 'a', expression: '2' },
          ],
        },
      ],
      [
        'with a variable that reads a later one',
        {
          variables: [
            { name: 'a', expression: 'variables.b' },
            { name: 'b', expression: '2' },
          ],
        },
        'spec.variables[0].expression: Invalid value: "variables.b": compilation failed: ERROR: <input>:1:10: undefined field \'b\'',
      ],
      [
        'with a blank messageExpression',
        { validations: [{ expression: 'true', messageExpression: ' ' }] },
        'spec.validations[0].messageExpression: Invalid value: " ": must be non-empty if specified',
      ],
      [
        'with a messageExpression that is not a string',
        { validations: [{ expression: 'true', messageExpression: '1' }] },
        'spec.validations[0].messageExpression: Invalid value: "1": must evaluate to string but got int',
      ],
      [
        'with a messageExpression that uses the authorizer',
        { validations: [{ expression: 'true', messageExpression: "authorizer.path('/').check('get').reason()" }] },
        "spec.validations[0].messageExpression: Invalid value: \"authorizer.path('/').check('get').reason()\": compilation failed: ERROR: <input>:1:1: undeclared reference to 'authorizer'",
      ],
      ['with an expression of two lines and no message', { validations: [{ expression: 'true &&\ntrue' }] }],
      [
        'with 21 audit annotations',
        { auditAnnotations: many(21, (index) => ({ key: `k${index}`, valueExpression: "''" })) },
        'spec.auditAnnotations: Invalid value: [',
      ],
      [
        'with two audit annotations with the same key',
        {
          auditAnnotations: [
            { key: 'k', valueExpression: "''" },
            { key: 'k', valueExpression: "''" },
          ],
        },
        'spec.auditAnnotations[1].key: Duplicate value: "k"',
      ],
      [
        'with a blank audit annotation',
        { auditAnnotations: [{ key: 'k', valueExpression: ' ' }] },
        'spec.auditAnnotations[0].valueExpression: Required value: valueExpression is not specified',
      ],
      [
        'with an audit annotation of 5121 bytes',
        { auditAnnotations: [{ key: 'k', valueExpression: `'${'a'.repeat(5119)}'` }] },
        'spec.auditAnnotations[0].valueExpression: Required value: must not exceed 5120 bytes in length',
      ],
      ['with an audit annotation that is null', { auditAnnotations: [{ key: 'k', valueExpression: 'null' }] }],
      [
        'with an audit annotation that is a number',
        { auditAnnotations: [{ key: 'k', valueExpression: '1' }] },
        'spec.auditAnnotations[0].valueExpression: Invalid value: "1": must evaluate to one of [string null_type] but got int',
      ],
    ]),
  )('$name', ({ change, texts }) => {
    const spec = { matchConstraints: CONSTRAINTS, validations: [{ expression: 'true' }], ...change };
    expectTexts(refusals('ValidatingAdmissionPolicy', spec), texts);
  });

  test.each(
    table([
      ['without a name', {}, 'metadata.name: Required value: name or generateName is required'],
      ['in a namespace, which has no effect', { name: 'p', namespace: 'n' }],
      ['with a slash in its name', { name: 'a/b' }, `metadata.name: Invalid value: "a/b": ${SUBDOMAIN}`],
    ]),
  )('$name', ({ change: metadata, texts }) => {
    const spec = { matchConstraints: CONSTRAINTS, validations: [{ expression: 'true' }] };
    expectTexts(refusals('ValidatingAdmissionPolicy', spec, metadata), texts);
  });
});

const PATCH = { patchType: 'JSONPatch', jsonPatch: { expression: "[JSONPatch{op: 'remove', path: '/x'}]" } };

describe('a mutating policy', () => {
  test.each(
    table([
      [
        'without mutations',
        { mutations: [] },
        'spec.mutations: Required value: mutations must contain at least one item',
      ],
      [
        'with an unknown reinvocationPolicy',
        { reinvocationPolicy: 'Always' },
        'spec.reinvocationPolicy: Unsupported value: "Always": supported values: "IfNeeded", "Never"',
      ],
      [
        'with a mutation without a patchType',
        { mutations: [{ jsonPatch: PATCH.jsonPatch }] },
        'spec.mutations[0].patchType: Required value',
      ],
      [
        'with the field of another patch type',
        { mutations: [{ ...PATCH, applyConfiguration: { expression: 'Object{}' } }] },
        'spec.mutations[0].applyConfiguration: Invalid value: {"expression":"Object{}"}: must not be specified when patchType is JSONPatch',
      ],
      [
        'with a blank expression',
        { mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: ' ' } }] },
        'spec.mutations[0].jsonPatch.expression: Required value: expression is not specified',
      ],
      [
        'with a configuration that is not an Object',
        { mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression: '{"a": "b"}' } }] },
        'spec.mutations[0].applyConfiguration.expression: Invalid value: "{\\"a\\": \\"b\\"}": must evaluate to Object but got map(string, string)',
      ],
      ['with the operation *', rule({ operations: ['*'] })],
      [
        'with the operation DELETE in excludeResourceRules',
        { matchConstraints: { ...CONSTRAINTS, excludeResourceRules: [{ ...RULE, operations: ['DELETE'] }] } },
      ],
    ]),
  )('$name', ({ change, texts }) => {
    const spec = { matchConstraints: CONSTRAINTS, reinvocationPolicy: 'Never', mutations: [PATCH], ...change };
    expectTexts(refusals('MutatingAdmissionPolicy', spec), texts);
  });
});

describe('a binding', () => {
  test.each(
    table([
      ['with an invalid policyName', { policyName: 'P' }, `spec.policyName: Invalid value: "P": ${SUBDOMAIN}`],
      [
        'with an unknown action',
        { validationActions: ['Log'] },
        'spec.validationActions[0]: Unsupported value: "Log": supported values: "Audit", "Deny", "Warn"',
      ],
      [
        'with a param name that cannot be in a path',
        { paramRef: { name: '..', parameterNotFoundAction: 'Deny' } },
        'spec.paramRef.name: Invalid value: "..": may not be \'..\'',
      ],
      [
        'with an invalid param selector',
        { paramRef: { selector: { matchLabels: { a: 'b c' } }, parameterNotFoundAction: 'Deny' } },
        `spec.paramRef.selector.matchLabels: Invalid value: "b c": ${LABEL}`,
      ],
      [
        'with an unknown parameterNotFoundAction',
        { paramRef: { name: 'a', parameterNotFoundAction: 'Skip' } },
        'spec.paramRef.parameterNotFoundAction: Unsupported value: "Skip": supported values: "Allow", "Deny"',
      ],
      ['with matchResources without rules', { matchResources: { objectSelector: {} } }],
      [
        'with an invalid rule in matchResources',
        { matchResources: { resourceRules: [{ ...RULE, operations: [] }] } },
        'spec.matchResources.resourceRules[0].operations: Required value',
      ],
    ]),
  )('$name', ({ change, texts }) => {
    const spec = { policyName: 'p', validationActions: ['Deny'], ...change };
    expectTexts(refusals('ValidatingAdmissionPolicyBinding', spec), texts);
  });

  test('of a mutating policy with the operation DELETE', () => {
    const spec = { policyName: 'p', matchResources: { resourceRules: [{ ...RULE, operations: ['DELETE'] }] } };
    expect(refusals('MutatingAdmissionPolicyBinding', spec)).toEqual([
      'spec.matchResources.resourceRules.operations: Unsupported value: "DELETE": supported values: "*", "CONNECT", "CREATE", "UPDATE"',
    ]);
  });
});
