/** Where a native policy would do something else than Gatekeeper. The expected results are model-labelled. */
import { describe, expect, it } from 'vitest';
import { translate } from '#authoring/migrate/translate.ts';
import { manifestOf } from '#compiler/manifest';
import { constraint, document, mutator, pod, TEMPLATE, yaml } from './documents.ts';
import { engineFor, normalised } from './imported-engine.ts';
import { imported, regoDocuments } from './rego-documents.ts';

const entriesOf = (documents) => translate(documents.flatMap((one) => manifestOf(one).documents));
const named = (name, one, more = {}) => ({ ...one, metadata: { name }, spec: { ...one.spec, ...more } });
const DENIES = 'violation[{"msg": "no"}] { true }';

describe('a constraint', () => {
  it.each([
    ['drops the selected label', 'tenant: a', '', false],
    ['gets it', '', 'tenant: a', false],
    ['never has it', '', 'other: a', true],
  ])('judges the update of a Namespace that %s', (_, before, after, allowed) => {
    const [template, rules] = regoDocuments(DENIES, { kinds: ['/Namespace'] });
    rules.spec.match.namespaceSelector = { matchLabels: { tenant: 'a' } };
    const [oldObject, object] = [before, after].map((labels) =>
      yaml(`apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {${labels}}}`),
    );
    expect(engineFor([template, rules])('validate', { object, oldObject }).verdict.allowed).toBe(allowed);
  });

  it('without parameters has null for them in CEL', () => {
    const template = structuredClone(TEMPLATE);
    template.spec.targets[0].code[0].source.validations = [{ expression: 'variables.params == null' }];
    expect(
      engineFor([template, constraint('', 'enforcementAction: deny')])('validate', { object: pod() }).verdict.allowed,
    ).toBe(true);
  });

  it.each([
    ['no rule uses', 'true', false],
    ['a rule uses', 'not data.lib.common.is_delete', true],
    ['a comprehension uses', 'count([1 | data.lib.common.is_delete]) == 0', true],
  ])('matches DELETE only if it matters: a rule that %s', (_, test, matches) => {
    const libs = ['package lib.common\nis_delete { input.review.operation == "DELETE" }'];
    const { spec } = imported(regoDocuments(`violation[{"msg": "no"}] { ${test} }`, { libs }));
    expect(spec.matchConstraints.resourceRules[0].operations.includes('DELETE')).toBe(matches);
  });

  it.each([
    ['an array', '[1]', 'array.concat(@, @)'],
    ['nested arrays', '[1]', '[@, @]'],
    ['nested objects', '{}', '{"a": @, "b": @}'],
    ['a string', '"a"', 'concat("", [@, @])'],
    ['a replaced string', '"a"', 'replace(@, "a", "aa")'],
  ])('that doubles %s in each line is left out', (_, first, step) => {
    const lines = Array.from({ length: 40 }, (_, at) => `a${at + 1} := ${step.replaceAll('@', `a${at}`)}`);
    const rules = `violation[{"msg": "no"}] {\na0 := ${first}\n${lines.join('\n')}\na40 == input.review.object.spec\n}`;
    expect(imported(regoDocuments(rules)).refusal).toContain('a constant would be too large');
  });

  it('reads an array at a negative index as undefined', () => {
    const rules = 'violation[{"msg": "no"}] { not input.review.object.spec.containers[-1] }';
    expect(engineFor(regoDocuments(rules))('validate', { object: pod() }).verdict.status.message).toMatch(/: no$/);
    const reading = 'violation[{"msg": "no"}] { input.review.object.spec.containers[-1].name }';
    expect(imported(regoDocuments(reading)).notes.join()).toContain('finds no violation');
  });
});

it.each([
  ['kube-system', [TEMPLATE, constraint('namespaces: ["kube-s*", shop]')], 'it is for kube-system, which'],
  [
    'a namespace that only Gatekeeper audits',
    [
      TEMPLATE,
      constraint(),
      document(
        'config.gatekeeper.sh/v1alpha1',
        'Config',
        'match: [{excludedNamespaces: [old], processes: [webhook]}]',
        'config',
      ),
    ],
    'still audits old',
  ],
  [
    'a parameter of the wrong type',
    [
      JSON.parse(JSON.stringify(TEMPLATE).replace('"default":true', '"type":"array"')),
      constraint('', 'parameters: {strict: true}'),
    ],
    '`parameters.strict` is not of the type array',
  ],
])('the report names %s', (_, documents, note) => {
  expect(
    entriesOf(documents)
      .flatMap(({ notes }) => notes)
      .join(),
  ).toContain(note);
});

describe('mutators', () => {
  const mutated = (documents, object) => engineFor(documents)('mutate', { object: normalised(object) }).object;
  const ifMissing = (name, path, value) => {
    const location = `spec.containers[name:*].${path}`;
    return named(
      name,
      mutator(
        'Assign',
        location,
        `assign: {value: ${value}}, pathTests: [{subPath: "${location}", condition: MustNotExist}]`,
      ),
    );
  };

  it('add an item once, although it gets a default', () => {
    const adds = [mutator('ModifySet', 'spec.volumes', 'values: {fromList: [{name: ca, configMap: {name: ca}}]}')];
    expect(mutated(adds, mutated(adds, pod())).spec.volumes).toEqual([
      { name: 'ca', configMap: { name: 'ca', defaultMode: 420 } },
    ]);
  });

  it('select by a label that a later one adds', () => {
    const match = { labelSelector: { matchLabels: { trust: 'low' } } };
    const assign = named('a', mutator('Assign', 'spec.automountServiceAccountToken', 'assign: {value: false}'), {
      match,
    });
    const label = (value) => mutator('AssignMetadata', 'metadata.labels.trust', `assign: {value: ${value}}`);
    expect(
      ['low', 'high'].map((value) => mutated([assign, label(value)], pod()).spec.automountServiceAccountToken),
    ).toEqual([false, undefined]);
  });

  it.each([
    [
      'sets a field that the kind lacks',
      [ifMissing('a', 'securityContext.fsGroup', 1)],
      [expect.stringContaining('unknown field')],
    ],
    [
      'would find a default',
      [ifMissing('a', 'resources.limits.memory', '4Gi'), ifMissing('b', 'resources.requests.memory', '64Mi')],
      [undefined, expect.stringContaining('a name that sorts before')],
    ],
    [
      'comes before that default',
      [ifMissing('b', 'resources.limits.memory', '4Gi'), ifMissing('a', 'resources.requests.memory', '64Mi')],
      [undefined, undefined],
    ],
  ])('are left out only if they cannot be equal: one that %s', (_, documents, refusals) => {
    expect(entriesOf(documents).map(({ refusal }) => refusal?.message)).toEqual(refusals);
  });
});
