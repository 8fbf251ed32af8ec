import { describe, expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { isList, isObject, type Json, type JsonObject } from '#engine/values';
import { translate } from '#importer/translate.ts';
import { apply, fuzzKyverno, kyvernoCommand } from '../../fuzz/kyverno.ts';
import { fuzzKyvernoCel } from '../../fuzz/kyverno-cel.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import {
  clusterPolicy,
  constraint,
  deployment,
  document,
  mutator,
  NEEDS_TEAM,
  pod,
  TEMPLATE,
  yaml,
} from '../documents.ts';
import { engineFor, type Situation } from '../imported-engine.ts';

const allows = (documents: readonly JsonObject[], situation: Situation) =>
  engineFor(documents)('validate', situation).verdict.allowed;
const entriesOf = (...documents: readonly JsonObject[]) =>
  translate(documents.flatMap((one) => manifestOf(one).documents));
const deny = (key: string, operator: string, value: string) =>
  `deny: {conditions: {all: [{key: "{{ ${key} }}", operator: ${operator}, value: ${value}}]}}`;
const labels = (pattern: string) => `validate: {pattern: {metadata: {labels: {${pattern}}}}}`;
const only = (resources: string) => `{any: [{resources: {kinds: [Pod], ${resources}}}]}`;
const [good, bad, host] = [pod('labels: {team: a}'), pod(), pod('', 'hostPID: true')];
const BASELINE = 'validate: {podSecurity: {level: baseline}}';
const PODS =
  'matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}';

it('random policies decide and patch as in Kyverno', { timeout: 600_000 }, async ({ skip }) => {
  const kyverno = await kyvernoCommand();
  const count = RUNS_ALL ? 150 : 45;
  const { findings, skipped } = await fuzzKyverno(1, count, kyverno ?? skip());
  expect(findings).toEqual([]);
  expect(skipped).toBeLessThan(count / 10);
});

it('random policies in CEL, and random rewrites of images, decide and patch as in Kyverno', async ({ skip }) => {
  const count = RUNS_ALL ? 40 : 15;
  expect(await fuzzKyvernoCel(1, count, (await kyvernoCommand()) ?? skip())).toEqual([]);
});

it.each([
  ['a.c', 'x', 'must begin with ^'],
  ['^a|b', 'x', 'must begin with ^'],
  ['(?m)^a$', 'x', 'have no flags'],
  ['^(a+)(b+)c', '$2', 'do not follow from the whole match'],
  ['^(a|b)+', '$1', 'do not follow from the whole match'],
  ['^(a', 'x', 'not a regular expression'],
])('a replacement of %s by %s is left out', (pattern, replacement, reason) => {
  const label = `"{{ regex_replace_all('${pattern}', request.namespace, '${replacement}') }}"`;
  const policy = clusterPolicy(`mutate: {patchStrategicMerge: {metadata: {labels: {a: ${label}}}}}`);

  expect(entriesOf(policy)[0]?.refusal?.message).toContain(reason);
});

it.each([
  [`validate: {${deny("request.object.spec.hostname || ''", 'Equals', 'a')}}`, true],
  [`validate: {allowExistingViolations: false, ${deny("request.object.spec.hostname || ''", 'Equals', 'a')}}`, true],
  ['validate: {deny: {}}', true],
  [`match: ${only('operations: [CREATE, UPDATE]')}, validate: {deny: {}}`, false],
  [`match: ${only('operations: [DELETE]')}, validate: {deny: {}}`, false],
  [`validate: {${deny('request.operation', 'Equals', 'DELETE')}}`, false],
  [NEEDS_TEAM, false],
])('the import of %s warns that it blocks deletion: %s', (rule, isWarned) => {
  expect(entriesOf(clusterPolicy(rule))[0]?.notes.some((note) => note.includes('[blocks-deletion]'))).toBe(isWarned);
});

const IS_ROOT = '{all: [{key: "{{ element.workingDir }}", operator: Equals, value: /root}]}';
const IN_BODY = `deny: {conditions: ${IS_ROOT}}`;
const IN_PRECONDITIONS = `preconditions: ${IS_ROOT}, deny: {}`;

it.each([
  [IN_BODY, ['/a', '/a'], true],
  [IN_BODY, [undefined, '/a'], false],
  [IN_BODY, ['/a', undefined], false],
  ['pattern: {name: "!{{ element.workingDir }}"}', [undefined, '/a'], false],
  [`foreach: [{list: "[element]", ${IN_BODY}}]`, [undefined, '/a'], false],
  [IN_PRECONDITIONS, [undefined, '/a'], true],
  [IN_PRECONDITIONS, ['/a', undefined], false],
  [`foreach: [{list: "[element]", ${IN_PRECONDITIONS}}]`, [undefined, '/a'], true],
])('a `foreach` with %s admits the working directories %j: %s', (body, directories, isAllowed) => {
  const policy = clusterPolicy(`validate: {foreach: [{list: request.object.spec.containers, ${body}}]}`);
  const containers = directories.map((workingDir, index) => ({ name: `c${index}`, image: 'a:1', workingDir }));

  expect(allows([policy], { object: pod('', `containers: ${JSON.stringify(containers)}`) })).toBe(isAllowed);
});

it.each<[string, string, Situation, boolean]>([
  ['a bad workload', NEEDS_TEAM, { object: deployment('app: a') }, false],
  ['a good workload', NEEDS_TEAM, { object: deployment('team: a') }, true],
  ['names turn autogen off', `match: ${only('names: [a]')}, ${NEEDS_TEAM}`, { object: deployment('app: a') }, true],
  ...['Infinity', 'inf', '10.', '1E1'].map((text): [string, string, Situation, boolean] => [
    `the number ${text}`,
    `validate: {${deny('request.object.metadata.annotations.n', 'GreaterThan', '9')}}`,
    { object: pod(`annotations: {n: "${text}"}`) },
    false,
  ]),
  ['an existing violation', NEEDS_TEAM, { object: bad, oldObject: bad }, true],
  ['a new violation', NEEDS_TEAM, { object: bad, oldObject: good }, false],
  ['an existing violation of podSecurity', BASELINE, { object: host, oldObject: host }, true],
  ['a new violation of podSecurity', BASELINE, { object: host, oldObject: good }, false],
  [
    'allowExistingViolations: false',
    NEEDS_TEAM.replace('{', '{allowExistingViolations: false, '),
    { object: bad, oldObject: bad },
    false,
  ],
  [
    'an old object that did not match',
    `match: ${only('selector: {matchLabels: {a: b}}')}, ${NEEDS_TEAM}`,
    { object: pod('labels: {a: b}'), oldObject: bad },
    false,
  ],
  [
    'a rule only for updates',
    `match: ${only('operations: [UPDATE]')}, ${NEEDS_TEAM}`,
    { object: bad, oldObject: bad },
    false,
  ],
  [
    'a denied operation',
    `validate: {${deny('request.operation', 'AnyIn', '[CREATE, UPDATE]')}}`,
    { object: bad, oldObject: bad },
    false,
  ],
  [
    'an immutable label',
    `validate: {${deny('request.object.metadata.labels.team', 'NotEquals', '"{{ request.oldObject.metadata.labels.team }}"')}}`,
    { object: pod('labels: {team: b}'), oldObject: good },
    false,
  ],
  ['a pattern ignores DELETE', NEEDS_TEAM, { object: bad, operation: 'DELETE' }, true],
  [
    'deny reads the deleted object',
    `validate: {${deny('request.object.metadata.labels.team', 'Equals', 'a')}}`,
    { object: good, operation: 'DELETE' },
    false,
  ],
  [
    'a missing field is an error',
    `validate: {${deny('request.object.metadata.labels.team', 'Equals', 'a')}}`,
    { object: bad },
    false,
  ],
  [
    'the service account',
    `validate: {${deny('serviceAccountName', 'Equals', 'ci')}}`,
    { object: bad, username: 'system:serviceaccount:a:ci' },
    false,
  ],
  ['a reference', labels('a: "?*", b: "!$(./../a)"'), { object: pod('labels: {a: x, b: x}') }, false],
  [
    'a variable in a key',
    labels('"X(no-{{request.namespace}})": "null"'),
    { object: pod('labels: {no-shop: x}') },
    false,
  ],
  ['a wildcard in a key', labels('"X(no-*)": "null"'), { object: pod('labels: {no-shop: x}') }, false],
  ['a duration', labels('ttl: "<=30m"'), { object: pod('labels: {ttl: 90s}') }, true],
  [
    'an excluded namespace label',
    `exclude: ${only('namespaceSelector: {matchLabels: {a: b}}')}, ${NEEDS_TEAM}`,
    { object: bad, namespaceLabels: { a: 'b' } },
    true,
  ],
  [
    'another namespace label',
    `exclude: ${only('namespaceSelector: {matchLabels: {a: b}}')}, ${NEEDS_TEAM}`,
    { object: bad },
    false,
  ],
  [
    'a kind without its definition',
    `match: {resources: {kinds: [example.com/v1/Gadget]}}, ${NEEDS_TEAM}`,
    { object: { ...bad, apiVersion: 'example.com/v1', kind: 'Gadget' } },
    false,
  ],
  [
    'another kind of that group',
    `match: {resources: {kinds: [example.com/v1/Gadget]}}, ${NEEDS_TEAM}`,
    { object: { ...bad, apiVersion: 'example.com/v1', kind: 'Other' } },
    true,
  ],
])('%s', (_, rule, situation, isAllowed) => {
  expect(allows([clusterPolicy(rule)], situation)).toBe(isAllowed);
});

it('overrides with wildcards only relax their namespaces', () => {
  const policy = clusterPolicy(NEEDS_TEAM, 'validationFailureActionOverrides: [{action: Audit, namespaces: ["sh*"]}]');
  expect([bad, pod('namespace: prod')].map((object) => allows([policy], { object }))).toEqual([true, false]);
});

it('a Policy stays in its namespace, and needs one', () => {
  const policy = { ...clusterPolicy(`match: {resources: {kinds: ["*"]}}, ${NEEDS_TEAM}`), kind: 'Policy' };
  expect(entriesOf(policy)[0]?.refusal?.message).toContain('metadata.namespace');
  const objects = [bad, pod('namespace: prod'), yaml('apiVersion: v1, kind: Node, metadata: {name: a}')];
  expect(
    objects.map((object) => allows([{ ...policy, metadata: yaml('name: p, namespace: shop') }], { object })),
  ).toEqual([false, true, true]);
});

it('a message names the element that fails', () => {
  const policy = clusterPolicy(
    `validate: {message: "{{ element.name }} in\\n{{ request.namespace }}", foreach: [{list: request.object.spec.containers, ${deny('element.image', 'Equals', 'x')}}]}`,
  );
  const object = pod('', 'containers: [{name: a, image: a}, {name: b, image: x}]');
  expect(JSON.stringify(engineFor([policy])('validate', { object }).verdict)).toContain('denied request: b in shop');
});

it.each([
  ['Fail', false],
  ['Ignore', true],
])('a failing precondition of a mutation with %s', (failurePolicy, allowed) => {
  const rule =
    'preconditions: [{key: "{{ request.object.spec.priority }}", operator: Equals, value: 1}], mutate: {patchStrategicMerge: {spec: {hostPID: true}}}';
  expect(engineFor([clusterPolicy(rule, `failurePolicy: ${failurePolicy}`)])('mutate', { object: bad })).toMatchObject({
    verdict: { allowed },
    patch: [],
  });
});

it('an item that one turn of foreach inserts does not shift the item that another turn updates', () => {
  const policy = clusterPolicy(
    'mutate: {foreach: [{list: request.object.spec.containers, patchStrategicMerge: {spec: {volumes: [{name: "{{element.name}}", hostPath: {path: "/{{element.name}}"}}]}}}]}',
  );
  const object = pod('', 'containers: [{name: a}, {name: b}], volumes: [{name: a, hostPath: {path: /old}}]');
  expect(engineFor([policy])('mutate', { object }).object).toMatchObject(
    yaml('spec: {volumes: [{name: b, hostPath: {path: /b}}, {name: a, hostPath: {path: /a}}]}'),
  );
});

it.each([
  [
    'patchStrategicMerge: {spec: {containers: [{(name): "a*", env: [{name: A}]}, {(image): "a*", env: [{name: B}]}]}}',
    'two items',
  ],
  [
    'foreach: [{list: request.object.spec.containers, patchStrategicMerge: {spec: {+(hostname): "{{element.name}}"}}}]',
    'same field',
  ],
  [
    'foreach: [{list: request.object.spec.containers, patchStrategicMerge: {spec: {containers: [{(name): "*", image: "{{element.name}}"}]}}}]',
    'all items',
  ],
])('a patch whose parts depend on each other is left out: %s', (mutate, reason) => {
  expect(entriesOf(clusterPolicy(`mutate: {${mutate}}`))[0]?.refusal?.message).toContain(reason);
});

const exception = (rest: string) =>
  document(
    'kyverno.io/v2',
    'PolicyException',
    `exceptions: [{policyName: p, ruleNames: [r]}], match: ${only('namespaces: ["sh*"]')}, ${rest}`,
  );

it('an exception counts for what it matches', () => {
  const objects = [bad, pod('namespace: prod'), deployment('a: b')];
  expect(objects.map((object) => allows([clusterPolicy(NEEDS_TEAM), exception('')], { object }))).toEqual([
    true,
    false,
    false,
  ]);
});

it('an exception does not cover a precondition that fails', () => {
  const policy = clusterPolicy(
    `preconditions: [{key: "{{ request.object.spec.priority }}", operator: Equals, value: 1}], ${NEEDS_TEAM}`,
  );
  expect([bad, pod('', 'priority: 1')].map((object) => allows([policy, exception('')], { object }))).toEqual([
    false,
    true,
  ]);
});

it('an exception for one control leaves the others', () => {
  const documents = [clusterPolicy(BASELINE), exception('podSecurity: [{controlName: Host Namespaces}]')];
  const objects = [host, pod('namespace: prod', 'hostPID: true'), pod('', 'volumes: [{name: a, hostPath: {path: /}}]')];
  expect(objects.map((object) => allows(documents, { object }))).toEqual([true, false, false]);
});

describe('policies in CEL', () => {
  const celPolicy = (kind: string, spec: string) => document('policies.kyverno.io/v1', kind, `${PODS}, ${spec}`);

  it('judge workloads, and have exceptions', () => {
    const documents = [
      celPolicy('ValidatingPolicy', 'validations: [{expression: "object.metadata.?labels.team.hasValue()"}]'),
      document(
        'policies.kyverno.io/v1',
        'PolicyException',
        `policyRefs: [{name: p, kind: ValidatingPolicy}], matchConditions: [{name: a, expression: "object.metadata.name == 'free'"}]`,
      ),
    ];
    const objects = [deployment('team: a'), deployment('a: b'), pod('name: free')];
    expect(objects.map((object) => allows(documents, { object }))).toEqual([true, false, true]);
  });

  it('deny where a condition on the namespace fails, also if the validation passes', () => {
    const condition = `matchConditions: [{name: a, expression: "namespaceObject.metadata.labels.env == 'prod'"}]`;
    const policy = celPolicy('ValidatingPolicy', `${condition}, validations: [{expression: "object != null"}]`);

    expect([{ env: 'dev' }, {}].map((namespaceLabels) => allows([policy], { object: bad, namespaceLabels }))).toEqual([
      true,
      false,
    ]);
  });

  it('read a ConfigMap as params', () => {
    const policy = celPolicy(
      'ValidatingPolicy',
      `validations: [{expression: "resource.Get('v1', 'configmaps', 'ops', 'c').data.user == parseServiceAccount(request.userInfo.username).Name"}]`,
    );
    const params = [yaml('apiVersion: v1, kind: ConfigMap, metadata: {name: c, namespace: ops}, data: {user: ci}')];
    expect(
      ['system:serviceaccount:a:ci', 'ci'].map((username) => allows([policy], { object: bad, params, username })),
    ).toEqual([true, false]);
  });

  it('keep an empty parent for the next mutation', () => {
    const patch = (cel: string) => `{patchType: JSONPatch, jsonPatch: {expression: '${cel}'}}`;
    const mutations = [
      'has(object.metadata.labels) ? [] : [JSONPatch{op: "add", path: "/metadata/labels", value: {}}]',
      '[JSONPatch{op: "add", path: "/metadata/labels/a", value: "b"}]',
    ];
    const { object } = engineFor([celPolicy('MutatingPolicy', `mutations: [${mutations.map(patch)}]`)])('mutate', {
      object: bad,
    });
    expect(object).toMatchObject(yaml('metadata: {labels: {a: b}}'));
  });
});

/** Copies of a value, each with an unknown field in another map. Maps of free form are passed over. */
function withUnknownField(value: Json): readonly Json[] {
  if (isList(value)) return value.flatMap((item, index) => withUnknownField(item).map((one) => value.with(index, one)));
  if (!isObject(value)) return [];
  const inner = Object.entries(value).filter(([key]) => !/^(metadata|pattern|crd)$/.test(key));
  return [
    { ...value, later: 1 },
    ...inner.flatMap(([key, item]) => withUnknownField(item).map((one) => ({ ...value, [key]: one }))),
  ];
}

it.each<[string, readonly JsonObject[]]>([
  [
    'a ClusterPolicy with an exception',
    [
      clusterPolicy(
        `context: [{name: v, variable: {value: 1}}], exclude: ${only('selector: {matchExpressions: [{key: a, operator: Exists}]}')}, validate: {foreach: [{list: request.object.spec.containers, ${deny('v', 'Equals', '1')}}]}`,
      ),
      exception(''),
    ],
  ],
  [
    'a ValidatingPolicy',
    [
      document(
        'policies.kyverno.io/v1',
        'ValidatingPolicy',
        `${PODS}, evaluation: {admission: {}}, validations: [{expression: "true"}]`,
      ),
    ],
  ],
  ['a constraint', [TEMPLATE, constraint('labelSelector: {}, namespaceSelector: {}', '')]],
  [
    'a mutator',
    [mutator('Assign', 'spec.priority', 'assign: {value: 1}, pathTests: [{subPath: spec, condition: MustExist}]')],
  ],
])('an unknown field anywhere in %s leaves it out', (_, documents) => {
  // An exception is left out without its policy.
  const isImported = (all: Json) => {
    const entries = entriesOf(...(all as readonly JsonObject[]));
    const lacksException = entries.some(({ source, refusal }) => refusal && source.manifest.kind === 'PolicyException');
    return entries.some(({ policies }) => policies.length > 0) && !lacksException;
  };
  expect(isImported(documents)).toBe(true);
  expect(withUnknownField(documents).filter(isImported)).toEqual([]);
});

const validating = (variables, expression) => {
  const empty = document('policies.kyverno.io/v1', 'ValidatingPolicy', PODS);
  const declared = Object.entries(variables).map(([name, value]) => ({ name, expression: value }));
  return { ...empty, spec: { ...empty.spec, variables: declared, validations: [{ expression }] } };
};
const IN_TEAMS = "object.metadata.?labels.team.orValue('') in";

it.each([
  [
    'a context entry with a reserved name',
    clusterPolicy(`context: [{name: namespace, variable: {jmesPath: "request.object.metadata.labels.team || ''"}}],
      validate: {${deny('namespace', 'Equals', '""')}}`),
  ],
  ['a variable with a reserved name', validating({ namespace: 'object.metadata' }, 'has(variables.namespace.labels)')],
  ['yaml.parse of a literal', validating({}, `${IN_TEAMS} yaml.parse('teams:\\n- a\\n- 1:30').teams`)],
  [
    'yaml.parse of a variable',
    validating(
      { text: "'''\nteams: [a]\nmost: 1\n'''", read: 'yaml.parse(variables.text)' },
      `${IN_TEAMS} variables.read.teams && variables.read.most + 0.5 > 1.0`,
    ),
  ],
  ['json.unmarshal', validating({}, `${IN_TEAMS} json.unmarshal('["a"]')`)],
  [
    'parse_yaml',
    clusterPolicy(
      `validate: {${deny("request.object.metadata.labels.team || ''", 'AnyNotIn', `"{{ parse_yaml('[a, b]') }}"`)}}`,
    ),
  ],
])('%s', (_, source) => {
  expect([good, bad].map((object) => allows([source], { object }))).toEqual([true, false]);
});

it.each([
  [validating({}, 'yaml.parse(object.metadata.name) == 1'), 'CEL cannot parse or write YAML'],
  [validating({}, "yaml.parse('a: [') == 1"), 'a constant cannot be parsed'],
  [
    clusterPolicy(`validate: {${deny('request.object.spec.containers[::2].name', 'AnyIn', '[a]')}}`),
    'a slice with a step',
  ],
])('what has no exact translation is left out %#', (source, reason) => {
  expect(entriesOf(source)[0].refusal.message).toContain(reason);
});

it('a rule for unique hosts looks them up by value', () => {
  const context =
    '[{name: used, apiCall: {urlPath: /apis/networking.k8s.io/v1/ingresses, jmesPath: "items[].spec.rules[].host"}}]';
  const source =
    clusterPolicy(`match: {any: [{resources: {kinds: [Ingress], operations: [CREATE]}}]}, context: ${context},
    validate: {${deny('request.object.spec.rules[].host', 'AnyIn', '"{{ used }}"')}}`);
  const text = JSON.stringify(entriesOf(source)[0].policies[0].policy);
  expect(text.match(/resource\.List\w*/g)).toEqual(['resource.ListByHost']);
});

it('exceptions by image and by value decide as in Kyverno', async ({ skip }) => {
  const own = (kind, spec, name) => document('policies.kyverno.io/v1', kind, spec, name);
  const rules = {
    images: "object.spec.containers.all(c, c.image == 'good' || string(c.image) in exceptions.allowedImages)",
    values: 'object.spec.containers.all(c, string(c.name) in exceptions.allowedValues)',
    neither: "object.spec.containers.all(c, c.image == 'good')",
  };
  const policies = Object.entries(rules).map(([name, expression]) =>
    own('ValidatingPolicy', `${PODS}, validationActions: [Deny], validations: [{expression: "${expression}"}]`, name),
  );
  const references = `policyRefs: [${Object.keys(rules).map((name) => `{name: ${name}, kind: ValidatingPolicy}`)}]`;
  const exceptions = [
    ['shop', 'images: [old]'],
    ['shop', 'images: ["b*", other], allowedValues: [old]'],
    ['free', ''],
  ].map(([prefix, lists], index) =>
    own(
      'PolicyException',
      `${references}, matchConditions: [{name: a, expression: "object.metadata.name.startsWith('${prefix}')"}], ${lists}`,
      `e${index}`,
    ),
  );
  const objects = ['shop', 'blog', 'free'].flatMap((prefix) =>
    [['good'], ['old'], ['old', 'other'], ['old', 'bad']].flatMap((images, index) => {
      const one = pod(
        `name: ${prefix}${index}`,
        `containers: [${images.map((name) => `{name: ${name}, image: ${name}}`)}]`,
      );
      const workload = { ...deployment('a: b'), metadata: { ...one.metadata, name: `${prefix}${index}-workload` } };
      workload.spec.template.spec = one.spec;
      return [one, workload];
    }),
  );
  const kyverno = (await kyvernoCommand()) ?? skip('Kyverno needs micromamba');
  const { denied } = await apply(kyverno, [...policies, ...exceptions], objects);
  const engine = engineFor([...policies, ...exceptions]);
  const found = objects.flatMap((object) =>
    engine('validate', { object }).decisions.map(({ policy }) => `${policy} ${object.metadata.name}`),
  );
  expect(found.sort()).toEqual([...denied].sort());
  expect(['shop2', 'shop3', 'blog2'].map((name) => denied.has(`images ${name}`))).toEqual([false, true, true]);
});

it.each([
  [validating({}, "object.metadata.name != 'a'"), ['metadata.name']],
  [validating({ account: 'object.spec.serviceAccountName' }, "variables.account != 'a'"), ['spec.serviceAccountName']],
  [validating({}, '!has(object.metadata.name) || object.metadata.name != object.metadata.namespace'), []],
  [clusterPolicy(`validate: {${deny('request.object.metadata.name', 'Equals', 'a')}}`), ['metadata.name']],
  [clusterPolicy(`validate: {${deny("request.object.metadata.name || ''", 'Equals', 'b')}}`), []],
])('the report names the field for which a compliant workload fails %#', (source, fields) => {
  const named = entriesOf(source)[0].notes.flatMap((note) => /`(.*)`, which the Pod template/.exec(note)?.[1] ?? []);
  expect([named, allows([source], { object: deployment('a: b') })]).toEqual([fields, fields.length === 0]);
});

it('a wrapper of Open Cluster Management is named if it holds a policy', () => {
  const wrapping = (objectDefinition) => ({
    ...document('policy.open-cluster-management.io/v1', 'ConfigurationPolicy', ''),
    spec: { 'object-templates': [{ objectDefinition }] },
  });
  expect(entriesOf(wrapping(TEMPLATE), wrapping(pod())).map(({ refusal }) => refusal.message)).toEqual([
    expect.stringContaining('ConfigurationPolicy of Open Cluster Management'),
  ]);
});

const ZONES = 'context: [{name: lists, configMap: {name: lists, namespace: ops}}';
const TEAM = "request.object.metadata.labels.team || ''";
const listing = (teams) => [
  { ...yaml('apiVersion: v1, kind: ConfigMap, metadata: {name: lists, namespace: ops}'), data: { teams } },
];

it.each([
  `${ZONES}], validate: {${deny(TEAM, 'AnyNotIn', '"{{ lists.data.teams | parse_json(@) }}"')}}`,
  `${ZONES}], validate: {${deny(TEAM, 'NotIn', '"{{ parse_json(lists.data.teams) }}"')}}`,
  `${ZONES}], validate: {${deny(`contains(parse_json(lists.data.teams), ${TEAM})`, 'Equals', 'false')}}`,
  `${ZONES}, {name: teams, variable: {value: "{{ lists.data.teams }}", jmesPath: parse_json(@)}}],
    validate: {${deny(TEAM, 'AllNotIn', '"{{ teams }}"')}}`,
])('a list in a ConfigMap is parsed: %s', (rule) => {
  const texts = ['["b", "a"]', ' [\n"x, y", 7, "a"\n]\n', '["b"]', '[]', '["a"', '{"a": "a"}', 'a'];

  expect(texts.map((teams) => allows([clusterPolicy(rule)], { object: good, params: listing(teams) }))).toEqual(
    texts.map((_, index) => index < 2),
  );
  expect(entriesOf(clusterPolicy(rule))[0].notes).toContainEqual(
    expect.stringContaining('`parse_json` now reads only'),
  );
});

it('a list of numbers in a ConfigMap is parsed', () => {
  const rule = `${ZONES}], validate: {${deny('request.object.spec.priority', 'AnyNotIn', '"{{ parse_json(lists.data.teams) }}"')}}`;
  const isAllowed = (priority) =>
    allows([clusterPolicy(rule)], { object: pod('', `priority: ${priority}`), params: listing('[0, -5, 100]') });

  expect([0, -5, 100, 5, 10].filter(isAllowed)).toEqual([0, -5, 100]);
});

it.each([
  `validate: {${deny('parse_json(lists.data.teams).shop', 'AnyIn', '[a]')}}`,
  `validate: {${deny('parse_json(lists.data.teams)[].name', 'AnyIn', '[a]')}}`,
  `validate: {${deny('parse_json(lists.data.teams).*', 'AnyIn', '[a]')}}`,
  `validate: {${deny('parse_json(lists.data.teams)', 'Equals', 'true')}}`,
  'mutate: {patchStrategicMerge: {spec: {nodeSelector: "{{ parse_json(lists.data.teams) }}"}}}',
])('other JSON than a flat list is left out: %s', (rule) => {
  expect(entriesOf(clusterPolicy(`${ZONES}], ${rule}`))[0].refusal.message).toContain('only as a list of strings');
});

it('look-ups in lower case are those with a capital', () => {
  const lookUps = (get, list) =>
    `resource.${get}('v1', 'services', request.namespace, 'a') in resource.${list}('v1', 'services', 'ops').items && 'resource.get(' != ''`;
  const [lower, upper] = [lookUps('get', 'list'), lookUps('Get', 'List')].map(
    (cel) => entriesOf(validating({}, cel))[0],
  );

  expect([lower.refusal, lower.policies]).toEqual([undefined, upper.policies]);
  expect(JSON.stringify(lower.policies)).toContain("'resource.get('");
});

it.each([
  ["resource.post('v1', 'pods', 'a', {}) != null", "look-up: of Kyverno's `resource`, only `Get` and `List`"],
  ["globalContext.get('a', '') != null", 'look-up: a GlobalContextEntry has no translation'],
  ["hash.md5('a') != ''", "does not have Kyverno's library `hash`"],
  ["[parseImageReference('a')].all(i, i.containsDigest())", 'only `image(…).registry()`'],
  ['has(request.object.spec)', 'write `object` for `request.object`'],
  ['misspelt', 'unknown name `misspelt`'],
])('the refusal of %s names its cause', (expression, cause) => {
  expect(entriesOf(validating({}, expression))[0].refusal.message).toContain(cause);
});

it.each([
  ['a pattern', [clusterPolicy(NEEDS_TEAM)], 403],
  ['a missing field', [clusterPolicy(`validate: {${deny('request.object.spec.priority', 'Equals', '1')}}`)], 403],
  ['podSecurity', [clusterPolicy(BASELINE)], 403],
  ['CEL', [validating({}, 'false')], 403],
  [
    'CEL that names Invalid',
    [clusterPolicy('validate: {cel: {expressions: [{expression: "false", reason: Invalid}]}}')],
    403,
  ],
  ['a constraint', [TEMPLATE, constraint()], 403],
  ['an error in CEL', [validating({}, 'object.spec.priority == 1')], 422],
])('the status of a denial by %s', (_, documents, code) => {
  expect(engineFor(documents)('validate', { object: host }).verdict.status.code).toBe(code);
});

it('a JSON Patch can remove items from the last to the first, but not in the other order', () => {
  const removing = (...indexes) => {
    const operations = indexes.map((index) => ({ op: 'remove', path: `/spec/volumes/${index}` }));
    return clusterPolicy(`mutate: {patchesJson6902: '${JSON.stringify(operations)}'}`);
  };
  const left = (names) => {
    const object = pod('', `volumes: [${names.map((name) => `{name: ${name}, emptyDir: {}}`)}]`);
    return engineFor([removing(2, 0)])('mutate', { object }).object.spec.volumes.map(({ name }) => name);
  };

  expect([left(['a', 'b', 'c', 'd']), left(['a', 'b'])]).toEqual([['b', 'd'], ['b']]);
  expect(entriesOf(removing(0, 2))[0].refusal.message).toContain('depends on the result of an earlier one');
});

it.each([
  ['targetMatchConditions: [{name: a, expression: "true"}]', 'mutate existing'],
  ['auditAnnotations: [{key: a, valueExpression: "1"}]', 'has no audit annotations'],
])('the refusal of a MutatingPolicy with %s names its cause', (field, cause) => {
  const source = document('policies.kyverno.io/v1', 'MutatingPolicy', `${PODS}, ${field}`);

  expect(entriesOf(source)[0].refusal.message).toContain(cause);
});

it('a match condition can test a variable with `has`', () => {
  const source = validating({ team: "object.metadata.?labels.team.orValue('')" }, 'false');
  const matchConditions = [{ name: 'no-team', expression: "has(variables.team) && variables.team == ''" }];
  const documents = [{ ...source, spec: { ...source.spec, matchConditions } }];

  expect([good, bad].map((object) => allows(documents, { object }))).toEqual([true, false]);
});

it('the scale of a kind without its definition is recognised by its plural', () => {
  const policy = clusterPolicy('match: {resources: {kinds: [example.com/v1/Proxy/scale]}}, validate: {deny: {}}');
  const scale = yaml('apiVersion: autoscaling/v1, kind: Scale, metadata: {name: a, namespace: shop}');
  const isAllowed = (resource) => {
    const fields = { resource: { group: 'example.com', version: 'v1', resource }, subResource: 'scale' };
    return allows([policy], { object: scale, oldObject: scale, fields });
  };

  expect(['proxies', 'proxysets'].map(isAllowed)).toEqual([false, true]);
});
