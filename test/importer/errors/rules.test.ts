/** What the table has no row for: other namespaces, workloads, the order of a list, and native policies. */
import { expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { translate } from '#importer/translate.ts';
import { forTrial } from '#importer/trial.ts';
import { object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { clusterPolicy, deployment, document, pod } from '../documents.ts';
import { engineFor, engineOf } from '../imported-engine.ts';

const entriesOf = (objects) => translate(objects.flatMap((given) => manifestOf(given).documents));

it('a ConfigMap of the own namespace is needed only where the rule matches', () => {
  const engine = engineFor([
    clusterPolicy(`match: {any: [{resources: {kinds: [Pod], namespaces: [shop]}}]},
      context: [{name: c, configMap: {name: c, namespace: "{{request.namespace}}"}}],
      mutate: {patchStrategicMerge: {metadata: {labels: {id: "{{c.data.id}}"}}}}`),
  ]);
  const params = [object('ConfigMap', 'c', 'shop', { data: { id: 'a' } })];

  expect(engine('mutate', { object: pod('namespace: blog') }).verdict.allowed).toBe(true);
  expect(engine('mutate', { object: pod() }).verdict.allowed).toBe(false);
  expect(engine('mutate', { object: pod(), params }).object.metadata.labels).toEqual({ id: 'a' });
});

it.each([
  `context: [{name: c, configMap: {name: c, namespace: ops}}],
    validate: {deny: {conditions: [{key: "{{c.data.id}}", operator: NotEquals, value: a}]}}`,
  `validate: {cel: {paramKind: {apiVersion: v1, kind: ConfigMap}, expressions: [{expression: "params.data.id == 'a'"}],
    paramRef: {name: c, namespace: ops, parameterNotFoundAction: Deny}}}`,
])('a missing ConfigMap denies just where an enforced rule matches: %#', (rule) => {
  const engine = engineFor([clusterPolicy(`match: {any: [{resources: {kinds: [Pod], namespaces: [shop]}}]}, ${rule}`)]);
  const allows = (given, ...ids) => {
    const params = ids.map((id) => object('ConfigMap', 'c', 'ops', { data: { id } }));
    return engine('validate', { object: given, params }).verdict.allowed;
  };

  expect([allows(pod('namespace: blog')), allows(pod())]).toEqual([true, false]);
  expect([allows(pod(), 'a'), allows(pod(), 'b')]).toEqual([true, false]);
});

it.each(["params.data.id != 'off'", "params.data.id == 'off' ? false : true // a switch"])(
  'a missing ConfigMap denies before the precondition %s',
  (expression) => {
    const engine = engineFor([
      clusterPolicy(`match: {any: [{resources: {kinds: [Pod], namespaces: [shop, lab]}}]},
      celPreconditions: [{name: enabled, expression: "${expression}"}, {name: shop, expression: "request.namespace == 'shop'"}],
      validate: {cel: {paramKind: {apiVersion: v1, kind: ConfigMap}, expressions: [{expression: "params.data.id == 'a'"}],
        paramRef: {name: c, namespace: ops, parameterNotFoundAction: Deny}}}`),
    ]);
    const deniedWith = (...ids) => {
      const params = ids.map((id) => object('ConfigMap', 'c', 'ops', { data: { id } }));
      const allows = (name) => engine('validate', { object: pod(`namespace: ${name}`), params }).verdict.allowed;
      return ['shop', 'lab', 'blog'].filter((name) => !allows(name));
    };

    expect(deniedWith()).toEqual(['shop', 'lab']);
    expect([deniedWith('a'), deniedWith('b'), deniedWith('off')]).toEqual([[], ['shop'], []]);
  },
);

it('a pattern from such a ConfigMap is left out, because it can have operators', () => {
  const rule = `context: [{name: c, configMap: {name: c, namespace: "{{request.namespace}}"}}],
    validate: {pattern: {metadata: {name: "{{c.data.names}}"}}}`;

  expect(() => engineFor([clusterPolicy(rule)])).toThrow('a pattern from a ConfigMap');
});

const celPolicy = (kind, fields) =>
  document(
    'policies.kyverno.io/v1',
    kind,
    `matchConstraints: {namespaceSelector: {matchLabels: {a: b}},
      resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}, ${fields}`,
  );

it.each([
  [{ a: 'b' }, true],
  [{}, false],
])('autogen keeps a namespace selector: %o', (namespaceLabels, isSelected) => {
  const engine = engineFor([
    celPolicy('ValidatingPolicy', 'validations: [{expression: "false"}]'),
    celPolicy(
      'MutatingPolicy',
      'mutations: [{patchType: ApplyConfiguration, applyConfiguration: {expression: "Object{spec: Object.spec{hostPID: true}}"}}]',
    ),
  ]);
  const situation = { object: deployment('a: b'), namespaceLabels };

  expect(engine('validate', situation).verdict.allowed).toBe(!isSelected);
  expect(engine('mutate', situation).patch.length > 0).toBe(isSelected);
});

it('a mutation that is not CEL is left out', () => {
  const fields = `mutations: [{patchType: JSONPatch, jsonPatch: {expression: "[JSONPatch{op: 'add', "}}]`;

  expect(entriesOf([celPolicy('MutatingPolicy', fields)])[0].refusal.message).toContain('spec.mutations[0]');
});

it("the import names the version that it follows where Kyverno's differ", () => {
  const fields = `validations: [{expression: "resource.Get('v1', 'services', 'a', 'b') == null"}]`;

  expect(entriesOf([celPolicy('ValidatingPolicy', fields)])[0].notes.join()).toMatch(
    /1\.19, where `resource.Get`.*1\.19, whose autogen/,
  );
});

it('autogen for a custom resource is a difference', () => {
  const fields = 'autogen: {podControllers: {controllers: [jobs, rollouts]}}, validations: [{expression: "false"}]';

  expect(entriesOf([celPolicy('ValidatingPolicy', fields)])[0].differences).toEqual([
    { text: expect.stringContaining('rollouts') },
  ]);
});

it.each(['', 'A', 'XA', 'BXA', 'XCYBA', 'CX', 'XBY'])('merged variables keep their order beside "%s"', (names) => {
  const env = "[{name: A, value: a}, {name: B, value: '\\$(A)'}, {name: C, value: c}]";
  const engine = engineFor([
    clusterPolicy(`mutate: {patchStrategicMerge: {spec: {containers: [{(name): "*", env: ${env}}]}}}`),
  ]);
  const own = names && `env: [${[...names].map((name) => `{name: "${name}", value: old}`)}]`;

  const patched = engine('mutate', { object: pod('', `containers: [{name: a, image: a, ${own}}]`) }).object;

  const others = [...names.replace(/[ABC]/g, '')].map((name) => `${name}=old`);
  expect(patched.spec.containers[0].env.map(({ name, value }) => `${name}=${value}`)).toEqual([
    'A=a',
    'B=$(A)',
    'C=c',
    ...others,
  ]);
});

it.each(['19:30', '2027-01-02', '"{{ length(request.name) }}"'])(
  'the value %s of a JSON Patch is a string',
  (value) => {
    const rule = clusterPolicy(
      `mutate: {patchesJson6902: '- {op: add, path: /metadata/annotations/a, value: ${value} }'}`,
    );

    expect(engineFor([rule])('mutate', { object: pod() }).object.metadata.annotations.a).toBe(
      value.replace(/".*/, '1'),
    );
  },
);

const LIMITS = { name: 'limits', namespace: 'ops' };

it('a copied param keeps what any of its policies reads', () => {
  const param = {
    ...object('Service', 'limits', 'ops'),
    metadata: { ...LIMITS, uid: 'u', resourceVersion: '7' },
    status: { loadBalancer: {} },
  };
  const readers = ['has(params.status.loadBalancer)', "params.metadata.uid != ''"].flatMap((cel, index) =>
    policy(`p${index}`, cel, withParam(LIMITS, 'Service')),
  );

  const copy = { ...param, metadata: { ...LIMITS, uid: 'u' } };
  expect(entriesOf([param, ...readers]).flatMap(({ policies }) => policies[0].params)).toEqual([copy, copy]);
});

it('the trial of a native policy does not deny for its missing param', () => {
  const entries = entriesOf(policy('a', 'has(params.data)', withParam({ ...LIMITS, parameterNotFoundAction: 'Deny' })));
  const allows = (imported) =>
    engineOf(imported)('validate', { object: object('ConfigMap', 'a', 'shop') }).verdict.allowed;

  expect([allows(entries), allows(entries.map(forTrial))]).toEqual([false, true]);
});
