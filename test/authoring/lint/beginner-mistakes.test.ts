/** The mistakes of a first policy, and what is said about them. */
import { describe, expect, it } from 'vitest';
import { lintAll } from '#authoring/lint';
import { jsonPatch, mutating, validating, validation } from '../../support/fixtures/policies.ts';
import { runPostern } from '../../support/run-postern.ts';

const rule = (resource, operation = 'CREATE') =>
  `{apiGroups: ["", apps], apiVersions: [v1], operations: ["${operation}"], resources: ["${resource}"]}`;
const lint = (text) => lintAll([{ name: 'a.yaml', text }], undefined).found;
const finds = (code, text) => lint(text).some((found) => found.code === code);
const said = (text) =>
  lint(text)
    .map(({ message, help }) => `${message}: ${help}`)
    .join('\n');

it.each([
  ['true and false', 'write `&&`'],
  ['(true OR false)', 'write `||`'],
  ['[1].all(a, a > 0 and a < 2)', 'write `&&`'],
  ['not has(object.spec)', 'write `!(…)`'],
  ['[1].all(a, not true)', 'write `!(…)`'],
  ['not(true)', 'write `!(…)`'],
  ['1 not in [2]', 'write `!(a in b)`'],
  ['object.not true', 'is an operator missing'],
])('the error for `%s` says: %s', (expression, help) => {
  expect(said(validating({ spec: validation(expression) }))).toContain(help);
});

it.each([
  ['expression: !has(object.spec)', true],
  ['expression: ! has(object.spec)', true],
  ['expression: !has(object.spec) || true', true],
  ['expression: !has(object.spec) && true', true],
  ['expression:\n    !has(object.spec)\n    || true', true],
  ['expression: ![1].all(a, true)', true],
  ['{expression: !has(object.spec), message: a}', true],
  ['expression: "!has(object.spec)"', false],
  ['expression: !!str true', false],
  ['# expression: !a\n  a: b: c', false],
])('for the YAML %j, quotes are advised: %s', (item, isAdvised) => {
  const policy = validating({ spec: `validations:\n- ${item}` });
  for (const text of [policy, policy.replaceAll('\n', '\r\n')])
    expect(said(text).includes('put the whole expression in quotes')).toBe(isAdvised);
});

describe('a mutation behind a condition', () => {
  const append = 'JSONPatch{op: "add", path: "/spec/tolerations/-", value: {"key": "gpu"}}';
  const mark = 'JSONPatch{op: "add", path: "/metadata/labels/done", value: "a"}';
  const policy = (condition, patch = `[${append}]`, reinvocation = 'IfNeeded', matched = rule('pods')) =>
    mutating({
      rule: matched,
      spec: `reinvocationPolicy: ${reinvocation}\nmatchConditions: [{name: a, expression: '${condition}'}]\nmutations:\n${jsonPatch(patch)}`,
    });

  it.each([
    ['still holds afterwards', policy('has(object.metadata.labels.gpu)'), true],
    ['only tests that the list exists', policy('has(object.spec.tolerations)'), true],
    ['holds in each update', policy('true', undefined, 'Never', rule('pods', 'UPDATE')), true],
    ['looks for the item', policy('object.spec.?tolerations.orValue([]).all(t, t.key != "gpu")'), false],
    ['looks for a marker', policy('!has(object.metadata.labels.done)', `[${append}, ${mark}]`), false],
    ['is evaluated once', policy('has(object.metadata.labels.gpu)', undefined, 'Never'), false],
  ])('that %s is told apart as repeating or not', (_, text, repeats) => {
    expect(finds('repeated-change', text)).toBe(repeats);
  });

  it.each([
    ['object.metadata.name == "a"', 'pods', 'CREATE', true],
    ['request.name == "a"', 'pods', 'CREATE', true],
    ['has(object.metadata.name) && object.metadata.name == "a"', 'pods', 'CREATE', false],
    ['object.metadata.name == "a"', 'pods', 'UPDATE', false],
    ['object.metadata.name == "a"', 'namespaces', 'CREATE', false],
  ])('`%s` for %s on %s can lack the name: %s', (condition, resource, operation, canLack) => {
    expect(finds('name-not-generated', policy(condition, undefined, 'Never', rule(resource, operation)))).toBe(canLack);
  });
});

it.each([
  ['pods/exec', 'CONNECT', 'Exists', true],
  ['pods/*', 'CONNECT', 'DoesNotExist', true],
  ['pods/eviction', 'CREATE', 'Exists', true],
  ['deployments/scale', 'UPDATE', 'Exists', true],
  ['deployments/scale', 'UPDATE', 'DoesNotExist', false],
  ['pods/status', 'UPDATE', 'Exists', false],
  ['*/*', '*', 'Exists', false],
])('for %s on %s, a selector with %s gets a warning: %s', (resource, operation, operator, warns) => {
  const selector = `objectSelector: {matchExpressions: [{key: a, operator: ${operator}}]}`;
  const policy = { rule: rule(resource, operation), spec: validation('false') };

  for (const place of [{ match: selector }, { binding: `matchResources: {${selector}}` }])
    expect(finds('selector-without-labels', validating({ ...policy, ...place }))).toBe(warns);
  expect(finds('selector-without-labels', validating(policy))).toBe(false);
});

it.each([
  ['eval -b policies/latest-tag/policy.yaml', 2, /not a bundle: give policies with -f/],
  ['serve -b policies/latest-tag', 2, /is a folder, not a bundle/],
  ['eval -f policies/latest-tag', 2, /`postern check - -f policies\/latest-tag`/],
  ['version', 0, /^unbuilt\n$/],
])('`postern %s` exits with %i and says %s', async (line, code, text) => {
  const { code: exitCode, out, err } = await runPostern(line.split(' '), { stdin: 'apiVersion: v1\nkind: Pod\n' });
  expect(exitCode).toBe(code);
  expect(out + err).toMatch(text);
});
