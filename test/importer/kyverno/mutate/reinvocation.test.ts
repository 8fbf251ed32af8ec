/** `import` says where a mutation meets other sidecars than its original did. */
import { expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { translate } from '#importer/translate.ts';
import { clusterPolicy, document, mutator } from '../../documents.ts';

const RUNS_ONCE = document(
  'policies.kyverno.io/v1',
  'MutatingPolicy',
  `reinvocationPolicy: Never, matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]},
  mutations: [{patchType: ApplyConfiguration, applyConfiguration: {expression: "Object{spec: Object.spec{hostname: 'a'}}"}}]`,
);

it.each([
  ['an Assign', mutator('Assign', 'spec.containers[name: *].tty', 'assign: {value: true}'), [/^unlike Gatekeeper/]],
  ['an AssignMetadata', mutator('AssignMetadata', 'metadata.labels.a', 'assign: {value: b}'), []],
  [
    'a rule that appends',
    clusterPolicy(`mutate: {patchesJson6902: '[{op: add, path: /spec/tolerations/-, value: {key: a}}]'}`),
    [/runs once.*sidecars that Kyverno saw/],
  ],
  ['a MutatingPolicy with Never', RUNS_ONCE, [/gets `reinvocationPolicy: IfNeeded`/]],
])('%s', (_, original, expected) => {
  const notes = translate(manifestOf(original).documents).flatMap((entry) => entry.notes);
  expect(notes.filter((note) => note.includes('sidecars'))).toEqual(
    expected.map((pattern) => expect.stringMatching(pattern)),
  );
});
