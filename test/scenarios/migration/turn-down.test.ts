/** What an update saves when the old engine has been turned down since the import. */
import { expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { withFormerRules } from '#importer/folder/former-rules.ts';
import { findTurnDowns, undoTurnDowns, wholeBaseline } from '#importer/turn-down/undo-turn-down.ts';
import { forbidding, GENERATES, policyOf, withSpec } from './world.ts';

const manifestsOf = (objects) => objects.flatMap((object) => manifestOf(object).documents);

function taken(saved, found, baseline = {}) {
  const present = manifestsOf(found);
  const turnDowns = findTurnDowns({ ...wholeBaseline(manifestsOf(saved)), ...baseline }, present);
  return undoTurnDowns(present, turnDowns).map(({ object }) => object);
}

const AUDIT = { validationFailureAction: 'Audit' };
const team = (fields) => withSpec(policyOf('team'), fields);
const ruleWith = (name, fields) => ({ ...forbidding(name), validate: { ...forbidding(name).validate, ...fields } });
const teamRule = (fields) => policyOf('team', ruleWith('team', fields));
const images = (failureAction) => policyOf('team', { name: 'signed', verifyImages: [{}, { failureAction }] });
const override = (action, scope) => ({ validationFailureActionOverrides: [{ action, ...scope }] });
const objectOf = (apiVersion, kind) => (spec) => ({ apiVersion, kind, metadata: { name: 'config' }, spec });
const validating = objectOf('policies.kyverno.io/v1', 'ValidatingPolicy');
const binding = objectOf('admissionregistration.k8s.io/v1', 'ValidatingAdmissionPolicyBinding');
const constraint = objectOf('constraints.gatekeeper.sh/v1beta1', 'Labels');
const scoped = (name) =>
  constraint({
    enforcementAction: 'scoped',
    scopedEnforcementActions: [{ action: 'deny', enforcementPoints: [{ name }] }],
  });

it.each([
  ['a policy', team(), team(AUDIT)],
  ['a rule', team(), teamRule({ failureAction: 'Audit' })],
  ['an override by name', team(), team(override('Audit', { namespaces: ['shop'] }))],
  ['an override by labels', team(), team(override('audit', { namespaceSelector: { matchLabels: { a: 'b' } } }))],
  ['an override of a rule', team(), teamRule({ failureActionOverrides: [{ action: 'Audit', namespaces: ['*'] }] })],
  [
    'a wider override',
    team(override('Audit', { namespaces: ['a-1'] })),
    team(override('Audit', { namespaces: ['a-*'] })),
  ],
  ['a lost override', team({ ...AUDIT, ...override('Enforce', { namespaces: ['shop'] }) }), team(AUDIT)],
  ['admission', team(), team({ admission: false })],
  ['one check of images', policyOf('team', { name: 'signed', verifyImages: [{}, {}] }), images('Audit')],
  ['a ValidatingPolicy', validating({}), validating({ validationActions: ['Audit'] })],
  ['its admission', validating({}), validating({ evaluation: { admission: { enabled: false } } })],
  ['a native binding', binding({ validationActions: ['Deny'] }), binding({ validationActions: ['Warn'] })],
  ['a constraint', constraint({}), constraint({ enforcementAction: 'dryrun' })],
  ['its scope', scoped('*'), scoped('audit.gatekeeper.sh')],
])('%s is raised, but lowered only during a trial', (_, strict, lax) => {
  expect(taken([strict], [lax])).toEqual([strict]);
  expect(taken([lax], [strict])).toEqual([strict]);
  expect(taken([strict], [lax], { isPastTrial: () => false })).toEqual([lax]);
});

it('a changed rule of a lowered policy is taken, and a new one only audits', () => {
  const changed = forbidding('team', ['worse']);

  expect(taken([team()], [team({ ...AUDIT, rules: [changed, forbidding('tier')] })])).toEqual([
    policyOf('team', changed, ruleWith('tier', { failureAction: 'Audit' })),
  ]);
});

const settings = (data) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'kyverno' },
  data: { resourceFilters: '', ...data },
});

it.each([
  ['resourceFilters', '[*/*,a,*] [Node,*,*]', '[*/*,*,*]', '[*/*,a,*] [Node,*,*]'],
  ['resourceFilters', '[*/*,a,*] [*/*,b,*]', '[*/*,b,*] [*/*,c,*] [*/*,unsent,*]', '[*/*,b,*] [*/*,unsent,*]'],
  ['resourceFilters', '[*/*,a-*,*]', '[*/*,a-1,*]', '[*/*,a-1,*]'],
  ['excludeGroups', 'nodes', 'nodes,system:authenticated', 'nodes'],
  ['excludeUsernames', 'a*,!ab', 'a*', 'a*,!ab'],
  ['webhooks', '{}', '{"namespaceSelector":{"matchLabels":{"a":"b"}}}', '{}'],
  ['matchConditions', '[]', '[{"name":"off","expression":"false"}]', '[]'],
])('%s: %s and then %s give %s', (key, ...values) => {
  const [before, now, result] = values.map((value) => settings({ [key]: value }));

  expect(taken([team(), before], [now], { unsent: ['unsent'] })).toEqual([result]);
  expect(taken([team()], [now])).toEqual([now]);
  expect(taken([team(AUDIT), before], [now])).toEqual([now]);
});

it("Gatekeeper's exclusions are taken only when they are first read", () => {
  const config = (...excludedNamespaces) =>
    objectOf('config.gatekeeper.sh/v1alpha1', 'Config')({ match: [{ processes: ['*'], excludedNamespaces }] });
  const metadata = { name: 'shop', labels: { 'admission.gatekeeper.sh/ignore': 'yes' } };
  const found = [config('a', 'b'), { apiVersion: 'v1', kind: 'Namespace', metadata }];

  expect(taken([constraint({}), config('a')], found)).toEqual([config('a')]);
  expect(taken([constraint({}), config('a', 'c')], found)[0].spec.match[0].excludedNamespaces).toEqual(['a']);
  expect(taken([constraint({})], found, { isComplete: false })).toEqual(found);
  expect(taken([constraint({}), config('a')], found, { unsent: ['b', 'shop'] })).toEqual(found);
});

it("a rule that has left keeps its action, and the others get the policy's settings", () => {
  const merged = (...policies) => withFormerRules(...manifestsOf(policies)).object.spec;
  const rules = [ruleWith('team', { failureAction: 'Audit' }), forbidding('tier')];

  expect(merged(team(AUDIT), policyOf('team', forbidding('tier')))).toEqual(team({ rules }).spec);
  expect(
    merged(team(), team({ ...AUDIT, failurePolicy: 'Ignore', generateExisting: true, rules: [GENERATES] })),
  ).toEqual(team({ generateExisting: true, rules: [forbidding('team'), GENERATES] }).spec);
});

it.each([
  ['abc', 'b', 'abc'],
  ['ab', 'xb', 'axb'],
  ['axb', 'xb', 'axb'],
  ['abc', 'ca', 'cab'],
])('the rules %s and then %s run in the order %s', (saved, found, order) => {
  const policies = [saved, found].map((names) => policyOf('team', ...[...names].map((name) => forbidding(name))));

  const { rules } = withFormerRules(...manifestsOf(policies)).object.spec;

  expect(rules.map(({ name }) => name).join('')).toBe(order);
});
