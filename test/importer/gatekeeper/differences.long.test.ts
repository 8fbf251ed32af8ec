/** Where a native policy would do something else than Gatekeeper. The expected results are model-labelled. */
import { describe, expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { translate } from '#importer/translate.ts';
import { constraint, document, mutator, pod, TEMPLATE, yaml } from '../documents.ts';
import { engineFor, normalised } from '../imported-engine.ts';
import { imported, regoDocuments } from '../rego-documents.ts';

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

  it.each([
    ['keeps the label, once', '', 'tenant: a', ['no']],
    ['drops it, but is excluded by name', 'excludedNamespaces: [shop]', '', []],
    ['drops it, but is excluded by a wildcard', 'excludedNamespaces: ["sh*"]', '', []],
    ['drops it, but is not namespaced', 'scope: Namespaced', '', []],
    ['drops it, but is not a Pod', 'kinds: [{apiGroups: [""], kinds: [Pod]}]', '', []],
  ])('judges a selected Namespace that %s', (_, match, after, messages) => {
    const [template, rules] = regoDocuments(DENIES, { kinds: ['/Namespace', '/Pod'] });
    Object.assign(rules.spec.match, yaml(`namespaceSelector: {matchLabels: {tenant: a}}, ${match}`));
    const [oldObject, object] = ['tenant: a', after].map((labels) =>
      yaml(
        `apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop, ${labels}}}`,
      ),
    );
    const { decisions } = engineFor([template, rules])('validate', { object, oldObject });
    expect(decisions.map(({ message }) => message)).toEqual(messages);
    expect(entriesOf([template, rules])[0].policies).toHaveLength(/scope|kinds/.test(match) ? 1 : 2);
  });

  it.each([
    ['/Service', 'input.review.object.status.loadBalancer', ['services', 'services/status']],
    ['/Service', 'true # status\n', ['services']],
    ['/Binding', 'true', ['bindings', 'pods/binding']],
    ['/NodeProxyOptions', 'input.review.kind.kind == "NodeProxyOptions"', ['nodes/proxy']],
  ])('for %s with `%s` matches %s', (kind, body, resources) => {
    const { spec, notes } = imported(regoDocuments(`violation[{"msg": "no"}] { ${body} }`, { kinds: [kind] }));
    expect(spec.matchConstraints.resourceRules.flatMap((rule) => rule.resources)).toEqual(resources);
    expect(notes.join()).not.toContain('finds no violation');
  });

  it('in CEL matches `pods/resize` if it reads resources', () => {
    const template = structuredClone(TEMPLATE);
    template.spec.targets[0].code[0].source.validations = [{ expression: 'has(object.spec.resources)' }];
    expect(JSON.stringify(imported([constraint(), template]).spec)).toContain('pods/resize');
  });

  it('in Rego is not enforced by the native policy that Gatekeeper makes of CEL', () => {
    const [template, rules] = regoDocuments(DENIES);
    const scoped = yaml(
      'enforcementAction: scoped, scopedEnforcementActions: [{action: deny, enforcementPoints: [{name: vap.k8s.io}]}]',
    );
    expect(imported([named('a', rules, scoped), template]).refusal).toContain('not enforced at admission');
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
    ['`every` uses', 'every c in input.review.object.spec.containers { data.lib.common.is_delete }', true],
    ['`some` uses', 'some flag in [data.lib.common.is_delete]; flag', true],
    ['a function uses', 'data.lib.common.deletes(input.review)', true],
  ])('matches DELETE only if it matters: a rule that %s', (_, test, matches) => {
    const libs = [
      'package lib.common\nis_delete { input.review.operation == "DELETE" }\ndeletes(review) { review.operation == "DELETE" }',
    ];
    const { spec } = imported(regoDocuments(`import future.keywords\nviolation[{"msg": "no"}] { ${test} }`, { libs }));
    expect(spec.matchConstraints.resourceRules[0].operations.includes('DELETE')).toBe(matches);
  });

  it.each([
    ['an array', '[1]', 'array.concat(@, @)'],
    ['nested arrays', '[1]', '[@, @]'],
    ['nested objects', '{}', '{"a": @, "b": @}'],
    ['nested sets', '{1}', '{@, [@]}'],
    ['the digits of a number', '99', '@ * @'],
    ['a string', '"a"', 'concat("", [@, @])'],
    ['a replaced string', '"a"', 'replace(@, "a", "aa")'],
  ])('that doubles %s in each line is left out', (_, first, step) => {
    const lines = Array.from({ length: 40 }, (_, at) => `a${at + 1} := ${step.replaceAll('@', `a${at}`)}`);
    const rules = `violation[{"msg": "no"}] {\na0 := ${first}\n${lines.join('\n')}\na40 == input.review.object.spec\n}`;
    expect(imported(regoDocuments(rules)).refusal).toContain('a constant would be too large');
  });

  it.each([
    ['a huge constant in one step', `replace("${'a'.repeat(100_000)}", "a", "${'b'.repeat(100_000)}")`],
    ['a billion solutions', 'r := numbers.range(1, 1000); x := r[_]; y := r[_]; z := r[_]; x + y + z == 0'],
    ['as many in one statement', 'r := numbers.range(1, 1000); count([r[_], r[_], r[_]]) == 0'],
    [
      'a huge expression in few steps',
      `a0 := count(input.review.name); ${Array.from({ length: 16 }, (_, at) => `a${at + 1} := a${at} * a${at}`).join('; ')}; a16 > 1`,
    ],
    [
      'a set of long strings',
      `a := replace("${'a'.repeat(800)}", "a", "${'b'.repeat(800)}"); s := {a} | {upper(a)}; s[input.review.name]`,
    ],
    ['too deep a recursion', `input.review.object${'.a'.repeat(50_000)}`],
  ])('with %s is left out, and the others are imported', (_, body) => {
    const documents = regoDocuments(`violation[{"msg": "no"}] { ${body} }`, { kinds: ['a.io/Gadget'] });
    const refusals = entriesOf([...documents, TEMPLATE, constraint()]).map(({ refusal }) => refusal?.message);
    expect(refusals).toEqual([expect.stringContaining('too large'), undefined]);
  });

  const config = (name) =>
    document(
      'config.gatekeeper.sh/v1alpha1',
      'Config',
      `match: [{excludedNamespaces: [${name}], processes: ["*"]}]`,
      'config',
    );

  const syncing = (kind) =>
    document('config.gatekeeper.sh/v1alpha1', 'Config', `sync: {syncOnly: [{version: v1, kind: ${kind}}]}`, 'config');

  it.each([
    [
      'two versions of its template',
      [regoDocuments(DENIES.replace('true', 'false'))[0]],
      expect.stringContaining('different versions of the ConstraintTemplate'),
    ],
    ['two copies of its template', [regoDocuments(DENIES)[0]], undefined],
    [
      'two versions of the Config',
      [config('a'), config('b')],
      expect.stringContaining('different versions of the Config'),
    ],
    ['Configs that differ only in what they sync', [config('a'), syncing('Pod'), syncing('Service')], undefined],
    ['two copies of the Config', [config('a'), config('a')], undefined],
  ])('is left out only if the files disagree: %s', (_, more, refusal) => {
    expect(imported([...regoDocuments(DENIES), ...more]).refusal).toEqual(refusal);
  });

  it('reads an array at a computed negative index as undefined', () => {
    const rules = 'violation[{"msg": "no"}] { spec := input.review.object.spec; spec.containers[spec.priority].name }';
    const allowed = (priority) =>
      engineFor(regoDocuments(rules))('validate', { object: pod('', `priority: ${priority}`) }).verdict.allowed;
    expect([-1, 0].map(allowed)).toEqual([true, false]);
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

it('the report does not name a namespace that Gatekeeper does not audit either', () => {
  const config = document(
    'config.gatekeeper.sh/v1alpha1',
    'Config',
    'match: [{excludedNamespaces: [old], processes: [webhook, audit]}]',
    'config',
  );
  expect(entriesOf([config])).toEqual([]);
});

it.each([
  ['{type: array, items: {type: string}}', '[a, 1]', ['parameters.a[1]']],
  ['{additionalProperties: {type: integer}}', '{b: c}', ['parameters.a.b']],
  ['{type: string}', 'null', []],
])('a parameter with the schema %s is checked: %s', (schema, value, paths) => {
  const [template, rules] = regoDocuments(DENIES, { parameters: yaml(`a: ${value}`) });
  template.spec.crd.spec.validation = yaml(`openAPIV3Schema: {properties: {a: ${schema}}}`);
  expect(
    imported([template, rules]).notes.flatMap((note) => /^`(.+)` is not of the type/.exec(note)?.[1] ?? []),
  ).toEqual(paths);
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

  const always = (name, path, value, more) =>
    named(name, mutator('Assign', `spec.containers[name:*].${path}`, `assign: {value: ${value}}`), more);
  const sidecar = (name, more) =>
    named(name, mutator('Assign', 'spec.containers[name:s]', 'assign: {value: {name: s, image: s}}'), more);

  it('that can change nothing get a note, and no policy', () => {
    const tests = 'pathTests: [{subPath: "spec.containers[name:*]", condition: MustNotExist}]';
    const [entry] = entriesOf([mutator('Assign', 'spec.containers[name:*].tty', `assign: {value: true}, ${tests}`)]);
    expect([entry.refusal, entry.policies, entry.notes]).toEqual([
      undefined,
      [],
      [expect.stringContaining('no effect')],
    ]);
  });

  const IMAGE = 'spec.containers[name:*].image';

  it.each([
    ['only an AssignMetadata', 'Assign', 'metadata.labels.a', 'assign: {value: a}'],
    ['only an AssignMetadata', 'ModifySet', 'metadata.finalizers', 'values: {fromList: [a]}'],
    ['one label or annotation', 'AssignMetadata', 'metadata.name', 'assign: {value: a}'],
    ['must be a string', 'AssignMetadata', 'metadata.labels.a', 'assign: {value: 1}'],
    ['selects the item', 'Assign', 'spec.containers[name:a].name', 'assign: {value: b}'],
    ['must not end with `*`', 'Assign', 'spec.containers[name:*]', 'assign: {value: {name: a}}'],
    ['whose `name` is a', 'Assign', 'spec.containers[name:a]', 'assign: {value: {name: b}}'],
    ['must end with a field', 'ModifySet', 'spec.containers[name:a]', 'values: {fromList: [a]}'],
    ['it has none of', 'AssignImage', IMAGE, ''],
    ['`assignDomain` must', 'AssignImage', IMAGE, 'assignDomain: registry'],
    ['`assignPath` must', 'AssignImage', IMAGE, 'assignPath: "app:1"'],
    ['`assignTag` must', 'AssignImage', IMAGE, 'assignTag: "@sha256:1"'],
    ['needs `assignDomain`', 'AssignImage', IMAGE, 'assignPath: lib.x/app'],
    [
      'both MustExist and',
      'Assign',
      'spec.priority',
      'assign: {value: 1}, pathTests: [{subPath: spec, condition: MustExist}, {subPath: spec, condition: MustNotExist}]',
    ],
  ])('that Gatekeeper refuses are left out: %s', (reason, ...parts) => {
    const { refusal } = imported([mutator(...parts)]);
    expect(refusal).toMatch(/^Gatekeeper refuses it/);
    expect(refusal).toContain(reason);
  });

  it.each([
    [63, undefined],
    [64, expect.stringContaining('its name has more than 63')],
  ])('with a name of %i characters', (length, refusal) => {
    expect(imported([always('a'.repeat(length), 'tty', true)]).refusal).toEqual(refusal);
  });

  it.each([
    ['spec.priorityClassName', '5', true],
    ['spec.containers[name:*].ports[containerPort:*].name', 'web', false],
  ])('get a note if their value has the wrong type: %s', (location, value, isWrong) => {
    const { notes } = imported([mutator('Assign', location, `assign: {value: ${value}}`)]);
    expect(notes.join().includes('refuses each object that gets its value')).toBe(isWrong);
  });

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
    [
      'would find the default of a container that a later one adds',
      [ifMissing('a', 'imagePullPolicy', 'Never'), sidecar('b')],
      [expect.stringContaining('it tests for `imagePullPolicy`'), undefined],
    ],
    [
      'would miss a zero value',
      [always('a', 'tty', false), ifMissing('b', 'tty', true)],
      [undefined, expect.stringContaining('zero value')],
    ],
    [
      'sees a false that is kept',
      [always('a', 'securityContext.privileged', false), ifMissing('b', 'securityContext.privileged', true)],
      [undefined, undefined],
    ],
    [
      'replaces a limit',
      [ifMissing('a', 'resources.limits.memory', '4Gi'), always('b', 'resources.limits.memory', '1Gi')],
      [undefined, expect.stringContaining('copied that to `requests`')],
    ],
    [
      'sets a limit elsewhere',
      ['a', 'b'].map((name, at) => always(name, 'resources.limits.cpu', at + 1, { match: { namespaces: [name] } })),
      [undefined, undefined],
    ],
    [
      'adds a container whose tag changes',
      [sidecar('a'), mutator('AssignImage', 'spec.containers[name:*].image', 'assignTag: ":1"')],
      [expect.stringContaining('whose `imagePullPolicy`'), undefined],
    ],
    [
      'selects a Namespace by a label that it gets',
      [
        mutator('AssignMetadata', 'metadata.labels.team', 'assign: {value: a}'),
        named('q', mutator('AssignMetadata', 'metadata.labels.b', 'assign: {value: b}'), {
          match: { namespaceSelector: { matchLabels: { team: 'a' } } },
        }),
      ],
      [undefined, expect.stringContaining('a native selector does not see that')],
    ],
    [
      'needs a third run',
      [
        always('a', 'tty', true),
        sidecar('b', { match: { labelSelector: { matchLabels: { mesh: 'on' } } } }),
        mutator('AssignMetadata', 'metadata.labels.mesh', 'assign: {value: "on"}'),
      ],
      [expect.stringContaining('run only twice'), undefined, undefined],
    ],
  ])('are left out only if they cannot be equal: one that %s', (_, documents, refusals) => {
    expect(entriesOf(documents).map(({ refusal }) => refusal?.message)).toEqual(refusals);
  });
});
