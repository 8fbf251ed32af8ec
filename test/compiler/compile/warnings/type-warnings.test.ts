/** Expressions are checked with the types of the kinds that a policy matches. */
import { describe, expect, it } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import type { Diagnostic } from '#engine/diagnostics';
import { apply, mutating, neverReinvoked, validating, validation } from '../../../support/fixtures/policies.ts';
import { TYPE_CASES, typeCaseManifest, WIDGET_DEFINITION } from '../type-cases.ts';

function warnings(text: string): readonly Diagnostic[] {
  const { documents } = loadManifests([{ name: 'a.yaml', text }]);
  return compilePolicies(documents).diagnostics;
}

const shown = ({ message, help }: Diagnostic): readonly (string | undefined)[] =>
  help === undefined ? [message] : [message, help];

it.each(Object.entries(TYPE_CASES))('%s', (_, typeCase) => {
  const found = warnings(`${typeCaseManifest(typeCase)}---${WIDGET_DEFINITION}`);
  expect(found.map(shown)).toEqual(typeCase.warning ? [typeCase.warning] : []);
});

const PODS = '{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}';

describe('the types are used', () => {
  const typo = '"a" in object.metadata.lables';
  const message = 'Pod has no field `metadata.lables`';

  it.each([
    [
      'in variables',
      validating({ rule: PODS, spec: `variables: [{name: a, expression: '${typo}'}]\n${validation('variables.a')}` }),
    ],
    [
      'in matchConditions',
      validating({ rule: PODS, spec: `matchConditions: [{name: a, expression: '${typo}'}]\n${validation('true')}` }),
    ],
    ['in mutations', mutating({ rule: PODS, spec: neverReinvoked(apply(`${typo} ? Object{} : Object{}`)) })],
  ])('%s', (_, text) => {
    expect(warnings(text).map((one) => one.message)).toEqual([message]);
  });

  it('for params, which have the type of the paramKind', () => {
    const spec = `paramKind: {apiVersion: v1, kind: ConfigMap}\n${validation('size(object.spec.containers) < params.data.max')}`;
    const binding = 'validationActions: [Deny]\nparamRef: {name: a, namespace: b, parameterNotFoundAction: Deny}';
    expect(warnings(validating({ rule: PODS, spec, binding })).map(shown)).toEqual([
      ['`<` does not accept (int, string)', 'a text is not a number: convert it with `int(…)`'],
    ]);
  });
});

it('a misspelt resource does not hide a misspelt field', () => {
  const rule = '{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods, podss]}';
  expect(
    warnings(validating({ rule, spec: validation('!has(object.spec.hostNetwrk)') })).map(({ code }) => code),
  ).toEqual(['unknown-resource', 'unknown-object-field']);
});

it('a warning has the text of the API server, and the place of the field', () => {
  const [warning] = warnings(validating({ rule: PODS, spec: validation('object.spec.hostNetwrk == true') }));
  expect(warning?.upstream).toBe(
    "/v1, Kind=Pod: ERROR: <input>:1:12: undefined field 'hostNetwrk'\n | object.spec.hostNetwrk == true\n | ...........^\n",
  );
  const { source, start, end } = warning?.span ?? {};
  expect(source?.text.slice(start, end)).toBe('hostNetwrk');
});

it('an expression that passes for one kind is checked again for the next one, if it reads an object', () => {
  const rule = PODS.replace('[pods]', '[pods, services]');
  for (const root of ['object', 'oldObject'])
    expect(warnings(validating({ rule, spec: validation(`${root}.spec.hostPID == true`) }))).toMatchObject([
      { message: 'Service has no field `spec.hostPID`' },
    ]);
});
