/** What an installed Kyverno does and its CLI does not show. */
import { expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { translate } from '#importer/translate.ts';
import { clusterPolicy, deployment, document, NEEDS_TEAM, pod, settings } from '../documents.ts';
import { engineFor } from '../imported-engine.ts';

const entriesOf = (...documents) => translate(documents.flatMap((one) => manifestOf(one).documents));
const merge = (fields) =>
  clusterPolicy(`mutate: {patchStrategicMerge: {spec: {containers: [{(name): "*", ${fields}}]}}}`);
const TEAM = clusterPolicy(NEEDS_TEAM);
const REPLICA_SET = { object: { ...deployment('a: b'), kind: 'ReplicaSet' } };
const WRITER =
  'preconditions: [{key: "{{request.userInfo.username}}", operator: Equals, value: jane}], validate: {deny: {}}';
const IN_SHOP = `matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]},
  validations: [{expression: "object.metadata.namespace == 'shop'"}]`;
const QUOTA =
  clusterPolicy(`context: [{name: n, apiCall: {urlPath: "/api/v1/namespaces/{{request.namespace}}/configmaps", jmesPath: "length(items)"}}],
  validate: {deny: {conditions: [{key: "{{n}}", operator: Equals, value: 0}]}}`);

it.each([
  ['a ReplicaSet', [TEAM], REPLICA_SET, true],
  ['a ReplicaSet without filters', [TEAM, settings()], REPLICA_SET, false],
  ['kube-system', [TEAM], { object: pod('namespace: kube-system') }, true],
  ['a filtered name', [TEAM, settings('resourceFilters: "[Pod,sh*,a]"')], { object: pod() }, true],
  ['an excluded group', [TEAM, settings('excludeGroups: "system:*"')], { object: pod() }, true],
  ['a user who is never excluded', [TEAM, settings('excludeUsernames: "*,!jane"')], { object: pod() }, false],
  ['an update under preconditions', [clusterPolicy(WRITER)], { object: pod(), oldObject: pod() }, false],
  [
    'the namespace of a workload',
    [document('policies.kyverno.io/v1', 'ValidatingPolicy', IN_SHOP)],
    { object: deployment('a: b') },
    true,
  ],
  ['an apiCall that finds nothing', [QUOTA], { object: pod() }, false],
  ['an apiCall that finds one', [QUOTA], { object: pod(), params: [{ metadata: pod().metadata }] }, true],
])('%s', (_, documents, situation, allowed) => {
  expect(engineFor(documents)('validate', situation).verdict.allowed).toBe(allowed);
});

it.each([
  ['imagePullPolicy: Always', 'IfNeeded'],
  ['image: "mirror/{{request.object.spec.containers[0].image}}"', 'Never'],
])('a patch of %s is reinvoked: %s', (fields, wanted) => {
  expect(entriesOf(merge(fields))[0].policies[0].policy.spec.reinvocationPolicy).toBe(wanted);
});

it('a rule that would find a default of the rule before is left out', () => {
  const rules = ['limits', 'requests'].flatMap((key) => merge(`resources: {${key}: {+(memory): 1Gi}}`).spec.rules);
  expect(entriesOf({ ...TEAM, spec: { rules } })[1].refusal.message).toContain('it reads `requests`');
});

it('a mutation of ReplicaSets gets a warning', () => {
  expect(String(entriesOf(merge('tty: true'), settings())[0].notes)).toContain('fights-controller');
  expect(String(entriesOf(merge('tty: true'))[0].notes)).not.toContain('fights-controller');
});

it('constants are folded', () => {
  const [{ policies }] = entriesOf(merge(`tty: "{{ contains(request.object.metadata.finalizers || '[]', 'a') }}"`));
  expect(policies[0].policy.spec.mutations[0].jsonPatch.expression).not.toContain('"[]"');
});
