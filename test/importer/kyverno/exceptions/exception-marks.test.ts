/** What counts as an imported PolicyException, and how its scope reads. */
import { expect, it } from 'vitest';
import { compilePolicies, importedExceptionsOf } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';
import { policyDocumentsOf } from '#importer/native.ts';
import { translate } from '#importer/translate.ts';
import { clusterPolicy, document, NEEDS_TEAM } from '../../documents.ts';

const manifestsOf = (objects) => objects.flatMap((object) => manifestOf(object).documents);
const imported = (...objects) =>
  translate(manifestsOf(objects)).flatMap(({ policies }) => policies.flatMap(policyDocumentsOf));
const scopesIn = (objects) =>
  importedExceptionsOf(compilePolicies(manifestsOf(objects)).compiled.validating[0]).map(({ scope }) => scope);

const exception = (fields) =>
  document('kyverno.io/v2', 'PolicyException', `exceptions: [{policyName: p, ruleNames: ["*"]}], ${fields}`);
const OWN_NAMES = `matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]},
  matchConditions: [{name: except-system, expression: "request.namespace != 'a'"}],
  variables: [{name: except_agents, expression: "request.name == 'a'"}], validations: [{expression: variables.except_agents}]`;
const IN_CEL = document('policies.kyverno.io/v1', 'ValidatingPolicy', OWN_NAMES);

it("a team's own names do not count, also after an import", () => {
  expect(scopesIn([document('admissionregistration.k8s.io/v1', 'ValidatingAdmissionPolicy', OWN_NAMES)])).toEqual([]);
  expect(scopesIn(imported(IN_CEL))).toEqual([]);
});

it.each([
  ['any: [{resources: {kinds: [Pod], namespaces: [a, b]}}]', ['kinds: Pod', 'namespaces: a, b']],
  ['any: [{resources: {names: [a]}}, {resources: {namespaces: [b]}}]', ['(names: a) or (namespaces: b)']],
  ['all: [{resources: {namespaceSelector: {matchLabels: {a: b}}}}]', ['namespaceSelector: {matchLabels: {a: b}}']],
  ['any: [{resources: {names: ["a\\nfalse &&"]}}]', ['names: a false &&']],
])('the scope of %s', (match, scope) => {
  expect(scopesIn(imported(clusterPolicy(NEEDS_TEAM), exception(`match: {${match}}`)))).toEqual([scope]);
});

it('the scope of a control, and of CEL', () => {
  const baseline = clusterPolicy('validate: {podSecurity: {level: baseline}}');
  const control = exception('match: {any: [{resources: {names: [a]}}]}, podSecurity: [{controlName: Host Namespaces}]');
  const fields = `policyRefs: [{name: p, kind: ValidatingPolicy}], matchConditions: [{name: a, expression: "request.name == 'b'"}]`;

  expect(scopesIn(imported(baseline, control))).toEqual([['names: a', 'podSecurity: {controlName: Host Namespaces}']]);
  expect(scopesIn(imported(IN_CEL, document('policies.kyverno.io/v1', 'PolicyException', fields)))).toEqual([
    ["if: request.name == 'b'"],
  ]);
});
