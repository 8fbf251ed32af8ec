import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { type JsonObject, objectsAt, stringifyJson } from '#engine/values';
import { WIDGETS } from '../../fuzz/kyverno-objects.ts';
import { askOpa, opaCommand } from '../../fuzz/opa.ts';
import { fuzzRego } from '../../fuzz/rego.ts';
import { deployment, pod, yaml } from '../documents.ts';
import { engineFor } from '../imported-engine.ts';
import { imported, messagesOf, regoDocuments } from '../rego-documents.ts';

it('the fuzzer calls each built-in function that the guide lists', () => {
  const [, table = ''] = readFileSync('docs/reference/import.md', 'utf8').split('| built-in functions |');
  const names = table.split('\n\n')[0].match(/(?<=`)[a-z][\w.]+(?=`)/g);
  const terms = readFileSync('test/fuzz/rego-terms.ts', 'utf8');
  expect(names.length).toBeGreaterThan(50);
  expect(names.filter((name) => !new RegExp(`[^\\w.]${name}[( ]`).test(terms))).toEqual([]);
});

it('random templates decide as in OPA', { timeout: 600_000 }, async ({ skip }) => {
  const opa = await opaCommand();
  const { findings, outcomes, verdicts, denials } = await fuzzRego(
    1,
    80,
    opa ?? skip('micromamba is needed for `opa`'),
  );
  expect(findings).toEqual([]);
  expect(outcomes['compared']).toBeGreaterThan(45);
  expect(denials).toBeGreaterThan(verdicts / 4);
  expect(denials).toBeLessThan((verdicts * 3) / 4);
});

const denying = (body: string): string => `violation[{"msg": "no"}] { spec := input.review.object.spec; ${body} }`;
const widget = (spec: string): JsonObject => ({
  ...pod(),
  apiVersion: 'example.com/v1',
  kind: 'Widget',
  spec: yaml(spec),
});
const onWidgets = (rules: string) => [...regoDocuments(rules, { kinds: ['example.com/Widget'] }), WIDGETS];

/** A body, the `spec` of a Widget, and whether that violates it. */
const BODIES: readonly (readonly [string, string, boolean])[] = [
  ['spec.a', 'a: null', true],
  ['spec.a', 'a: 0', true],
  ['spec.a', 'a: false', false],
  ['not spec.a', '', true],
  ['not spec.a == 1', '', true],
  ['not spec.a != 1', '', false],
  ['not is_string(spec.a)', '', false],
  ['not spec.m[spec.a]', 'm: {}', false],
  ['not startswith(spec.a, "x")', 'a: 1', true],
  ['spec.a < "0"', 'a: 5', true],
  ['spec.a > 5', 'a: "0"', true],
  ['spec.a[spec.k]', 'a: [x], k: 0', true],
  ['spec.a[spec.k]', 'a: [x], k: x', false],
  ['spec.a[spec.k]', 'a: {x: 1}, k: x', true],
  ['spec.a / 2 == 3.5', 'a: 7', true],
  ['spec.a / spec.b', 'a: 7, b: 0', false],
  ['spec.a * 1000000000000000000000 > 5', 'a: 1', true],
  ['count({x | x := spec.a[_]}) == 1', 'a: [x, x]', true],
  ['count([x | x := spec.a[_]]) == 1', 'a: [x, x]', false],
  ['concat(",", {x | x := spec.a[_]}) == "a,b"', 'a: [b, a, b]', true],
  ['every x in spec.a { x == 1 }', 'a: []', true],
  ['every x in spec.a { x == 1 }', 'a: x', false],
  ['[_, tag] := split(spec.a, ":"); tag == "c"', 'a: "a:c:c"', false],
  ['substring(spec.a, 5, 1) == ""', 'a: abc', true],
  ['units.parse_bytes(spec.a) > units.parse_bytes("1G")', 'a: 1Gi', true],
  ['units.parse(spec.a) < 1', 'a: 500m', true],
  ['glob.match("*.a", [], spec.a)', 'a: b.c.a', false],
  ['regex.find_all_string_submatch_n(`^v(.*?)\\.v\\d+$`, spec.a, 1)[0][1] == "a.v1"', 'a: va.v1.v22', true],
  ['regex.split(`\\s*,\\s*`, spec.a) == [" a", "b "]', 'a: " a , b "', true],
  ['regex.split(`[,;]+`, spec.a) == ["a", "b c"]', 'a: "a,;b c"', true],
  ['regex.split(`[,;]+`, spec.a) == ["", "a", ""]', 'a: ",a;;"', true],
  ['regex.split(`[,;]+`, spec.a) == ["", ""]', 'a: ","', true],
  ['regex.split(`[,;]+`, spec.a) == [""]', 'a: ""', true],
  ['regex.split(`[^\\w-]+`, spec.a) == ["a-b", "c"]', 'a: "a-b(/c"', true],
  ['regex.split(`\\s+`, spec.a) == ["a", "b", ""]', 'a: "a \\t b\\n"', true],
  ['object.get(input.review.object.metadata, "labels", false) == false', '', true],
  ['object.get(input.review.object.metadata, "labels", "none") == {}', '', false],
  ['spec.a; is_boolean(spec.a)', 'a: false', false],
  ['split(spec.a, "")[0] == ""', 'a: ""', false],
  ['split(spec.a, "-")[1] == ""', 'a: b', false],
  ['object.get(spec, "a", "none") == "none"', 'a: none', true],
  ['upper(input.review.object.kind) == "WIDGET"', '', true],
  ['contains(lower(spec.a), "password=")', 'a: "CAFÉ – menu"', false],
  ['contains(lower(spec.a), "password=")', 'a: "CAFÉ PassWord=1"', true],
  ['lower(spec.a) == "café"', 'a: CAFÉ', true],
  ['lower(spec.a) == "cafÉ"', 'a: CAFÉ', false],
  ['lower(spec.a) == "ki"', 'a: "\u212aİ"', true],
  ['upper(spec.a) == upper("sé")', 'a: ſé', true],
  ['upper(spec.a) == upper("ß")', 'a: ss', false],
  ['regex.match(`^k.$`, lower(spec.a))', 'a: "\u212aÉ"', true],
  ['x := lower(spec.a[_]); startswith(x, "é"); not endswith(x, "ü"); x != "é"; x != "éa"', 'a: [ÉÜ, É]', false],
  ['x := lower(spec.a[_]); startswith(x, "é"); not endswith(x, "ü"); x != "é"; x != "éa"', 'a: [ÉÖ]', true],
  ['words := ["ä", "ö", "ü", "ß"]; contains(lower(spec.a), words[_])', 'a: KÖLN', true],
  ['lower(spec.a) == lower(spec.b)', 'a: "Café –", b: "cAfé –"', true],
  ['net.cidr_contains("10.0.0.0/8", spec.a)', 'a: 10.1.2.3', true],
  ['net.cidr_contains("10.0.0.1/8", spec.a)', 'a: 10.1.0.0/16', true],
  ['net.cidr_contains("10.0.0.0/8", spec.a)', 'a: 10.0.0.0/7', false],
  ['net.cidr_contains("::/0", spec.a)', 'a: 10.0.0.1', false],
  ['net.cidr_contains(spec.a, "fd00::1") == false', 'a: "fe80::/10"', true],
  ['net.cidr_contains("10.0.0.0/8", spec.a) == false', 'a: web', false],
  ['semver.compare(spec.a, "1.10.0") < 0', 'a: v1.09.0', true],
  ['semver.compare(spec.a, "1.0.0") == -1', 'a: 1.0.0-rc.1+b', true],
  ['semver.compare(spec.a, "1.0.0") < 2', 'a: "1.0"', false],
  ['intersection({{x | x := spec.a[_]}, {"a", "b"}, {"b", "c"}}) == {"b"}', 'a: [a, b, c]', true],
  ['count(intersection(set())) == 0', '', true],
  ['object.subset(spec, {"a": {"b": 1}})', 'a: {b: 1, c: 2}', true],
  ['object.subset(spec, {"a": {"b": 1}})', 'a: {b: 2}', false],
  ['object.subset(spec.a, {"x", "y"})', 'a: [y, z, x]', true],
  ['object.subset(spec.a, {"x": 1}) == false', 'a: text', false],
];

it.each(BODIES)('%s with {%s}: %s', (body, spec, isViolated) => {
  const outcome = engineFor(onWidgets(denying(body)))('validate', { object: widget(spec) });
  expect(messagesOf(outcome)).toEqual(isViolated ? ['no'] : []);
});

it('OPA confirms these rows', { timeout: 600_000 }, async ({ skip }) => {
  const questions = BODIES.map(([body, spec]) => ({
    rules: `import future.keywords.every\n${denying(body)}`,
    inputs: [{ review: { object: widget(spec) } }],
  }));
  const answers = await askOpa((await opaCommand()) ?? skip('micromamba is needed for `opa`'), questions);
  expect(answers).toEqual(BODIES.map(([, , isViolated]) => [isViolated ? ['no'] : []]));
});

it.each([
  ['lower(spec.a) == lower(spec.b)', 'a: É, b: a', 'only for ASCII'],
  ['regex.match(`^\\p{Lu}`, lower(spec.a))', 'a: É', 'only for ASCII'],
  ['net.cidr_contains("10.0.0.0/8", spec.a)', 'a: "::ffff:10.0.0.1"', 'in IPv6 form'],
  ['semver.compare(spec.a, "1.0.0") < 0', 'a: 1.0.0-01', 'malformed suffix'],
])('%s cannot decide {%s}: it denies, and a note says so', (body, spec, note) => {
  const documents = onWidgets(denying(body));
  expect(imported(documents).notes.join()).toContain(note);
  expect(messagesOf(engineFor(documents)('validate', { object: widget(spec) }))).toEqual([
    expect.stringMatching(/^error/),
  ]);
});

it('`lower` of a kind that is not ASCII gets that note too', () => {
  const kinds = ['/Pod', 'example.com/\u212aite'];
  const { notes } = imported(regoDocuments(denying('lower(input.review.kind.kind) == input.review.name'), { kinds }));
  expect(notes.join()).toContain('only for ASCII');
});

describe('messages', () => {
  const messages = (body: string, object = pod()) =>
    messagesOf(engineFor(regoDocuments(`violation[{"msg": msg}] { ${body} }`))('validate', { object }));

  it('print values as OPA does', () => {
    const body = 'msg := sprintf("%v %v %v %v %q", [["a", 1], {"b", "a"}, set(), {"k": 1}, input.review.name])';
    expect(messages(body)).toEqual(['["a", 1] {"a", "b"} set() {"k": 1} "a"']);
  });

  it('survive a letter whose case CEL cannot change', () => {
    const object = pod('annotations: {a: ÉA}');
    expect(messages('msg := sprintf("<%v>", [lower(input.review.object.metadata.annotations.a)])', object)).toEqual([
      '<Éa>',
    ]);
  });

  it('cancel the violation if an argument is undefined', () => {
    expect(messages('msg := sprintf("%v", [input.review.object.spec.nodeName])')).toEqual([]);
  });

  it('lose their line breaks, for which the API server would replace them', () => {
    expect(messages('msg := sprintf("one\\n%v", [input.review.name])')).toEqual(['one a']);
  });
});

it('v1 with libs becomes CEL that keeps the names, and has no needless guard', () => {
  const lib = `package lib.images
    trusted(image) if startswith(image, input.parameters.registries[_])`;
  const rules = `import data.lib.images
    containers contains c if some c in input.review.object.spec.containers
    containers contains c if some c in input.review.object.spec.initContainers
    violation contains {"msg": sprintf("bad %v", [c.name])} if {
      some c in containers
      not images.trusted(c.image)
    }`;
  const parameters = { registries: ['a/', 'b/', 'c/', 'd/'] };
  const { spec } = imported(regoDocuments(rules, { version: 'v1', libs: [lib], parameters }));
  const variables = objectsAt(spec, 'variables').map(({ name, expression }) => [
    name,
    String(expression).replace(/\s*\n\s*/g, ' '),
  ]);
  expect(Object.fromEntries(variables)).toEqual({
    registries: '["a/", "b/", "c/", "d/"]',
    containers: 'object.spec.containers + object.spec.?initContainers.orValue([])',
    offending_containers:
      'variables.containers.filter(c, variables.registries.all(registry, !c.image.startsWith(registry)))',
  });
});

it.each([
  ['object.get(spec, "hostPID", "none") != "none"', '/Pod', '!has(object.spec.hostPID)'],
  ['not object.get(spec, "hostPID", "none") == "none"', '/Pod', '!has(object.spec.hostPID)'],
  [
    'startswith(object.get(input.review.object.metadata, "name", false), "a")',
    '/Pod',
    '!object.metadata.name.startsWith("a")',
  ],
  ['split(input.review.object.metadata.name, "-")[0] == "a"', '/Pod', 'object.metadata.name.split("-")[0] != "a"'],
  ['not spec.nodeName == "a"; spec.nodeName', '/Pod', '!has(object.spec.nodeName) || object.spec.nodeName == "a"'],
  [
    'spec; spec.a',
    'example.com/Gadget',
    '!has(object.spec) || type(object.spec) != map || !has(object.spec.a) || object.spec.a == false',
  ],
  [
    'count(spec.rules[0].http.paths) > 2',
    'networking.k8s.io/Ingress',
    'size(object.spec.?rules.orValue([])) == 0 || !has(object.spec.rules[0].http) || size(object.spec.rules[0].http.paths) <= 2',
  ],
])('%s needs no other guard', (body, kind, expected) => {
  const [validation] = objectsAt(imported(regoDocuments(denying(body), { kinds: [kind] })).spec, 'validations');
  expect(String(validation?.['expression']).replace(/\s*\n\s*/g, ' ')).toBe(expected);
});

it('bodies that read the same field share it', () => {
  const rules = `wanted = input.review.object.spec.replicas { input.review.kind.kind == "Deployment" }
    wanted = input.review.object.spec.replicas { input.review.kind.kind == "StatefulSet" }
    wanted = input.review.object.spec.parallelism { input.review.kind.kind == "Job" }
    ${denying('wanted > 5')}`;
  const { spec } = imported(regoDocuments(rules, { kinds: ['apps/Deployment', 'apps/StatefulSet', 'batch/Job'] }));
  expect(stringifyJson(spec).match(/\? object\.spec\.replicas/g)).toHaveLength(1);
});

it("a caller binds a rule's variables", () => {
  const rules = `violation[{"msg": msg}] { problem[{"field": "initContainers", "msg": msg}] }
    problem[{"field": field, "msg": name}] { name := input.review.object.spec[field][_].name }`;
  const object = pod('', 'initContainers: [{name: init, image: a}]');
  expect(messagesOf(engineFor(regoDocuments(rules))('validate', { object }))).toEqual(['init']);
});

it('one template judges several kinds', () => {
  const rules = `labels = input.review.object.metadata.labels { input.review.kind.kind == "Pod" }
    labels = input.review.object.spec.template.metadata.labels { input.review.kind.kind == "Deployment" }
    ${denying('not labels.team')}`;
  const documents = regoDocuments(rules, { kinds: ['/Pod', 'apps/Deployment'] });
  const objects = [pod(), pod('labels: {team: a}'), deployment('a: b'), deployment('team: b')];
  expect(objects.map((object) => engineFor(documents)('validate', { object }).verdict.allowed)).toEqual([
    false,
    true,
    false,
    true,
  ]);
  expect(imported(documents).notes.join()).not.toContain('two values');
});

describe('a library that finds the Pod of any workload, also outside Gatekeeper', () => {
  const documents = regoDocuments(
    `in_cluster { object.get(input.review, "object", "none") != "none" }
    subject := input.review.object { in_cluster }
    subject := input { not in_cluster }
    default template := false
    template := subject { lower(subject.kind) == "pod" }
    template := subject.spec.template { lower(subject.kind) == "deployment"; lower(subject.apiVersion) == "apps/v1" }
    violation[{"msg": "no"}] { template.metadata.labels.team == "" }`,
    { kinds: ['/Pod', 'apps/Deployment'] },
  );

  it('judges each kind', () => {
    const objects = [pod('labels: {team: ""}'), pod(), deployment('team: ""'), deployment('team: b')];
    const engine = engineFor(documents);
    expect(objects.map((object) => messagesOf(engine('validate', { object })))).toEqual([['no'], [], ['no'], []]);
  });

  it('keeps the types of the kinds, and drops the tests that they decide', () => {
    const { spec, notes } = imported(documents);
    expect(stringifyJson(spec)).not.toMatch(/none|type\(|dyn\(|ascii:|kind\.lowerAscii/);
    expect(notes.join()).not.toContain('ASCII');
  });
});

describe('requests', () => {
  const rulesFor = (body: string, kinds = ['/Pod']): string =>
    stringifyJson(
      imported(regoDocuments(`violation[{"msg": "no"}] { ${body} }`, { kinds })).spec?.['matchConstraints'],
    );

  it('DELETE is matched if the Rego names it, and `object` is then the old one', () => {
    const documents = regoDocuments(denying('input.review.operation == "DELETE"; spec.containers[0].name == "a"'));
    expect(messagesOf(engineFor(documents)('validate', { object: pod(), operation: 'DELETE' }))).toEqual(['no']);
    expect(rulesFor('true')).not.toContain('DELETE');
  });

  it.each([
    ['true', '/PodExecOptions', '"operations":["CONNECT"],"resources":["pods/exec"]'],
    ['true', 'autoscaling/Scale', 'deployments/scale'],
    ['input.review.object.spec.containers[_].resources.limits', '/Pod', 'pods/resize'],
  ])('%s for %s matches %s', (body, kind, wanted) => {
    expect(rulesFor(body, [kind])).toContain(wanted);
  });

  it('a Namespace has no `review.namespace`', () => {
    const documents = regoDocuments('violation[{"msg": "no"}] { not input.review.namespace }', {
      kinds: ['/Namespace'],
    });
    const object = yaml('apiVersion: v1, kind: Namespace, metadata: {name: shop, namespace: shop}');
    expect(messagesOf(engineFor(documents)('validate', { object }))).toEqual(['no']);
  });
});

it('bodies that may overlap get a note', () => {
  const rules = `size = 1 { input.review.object.spec.hostPID }
    size = 2 { input.review.object.spec.hostIPC }
    ${denying('size == 1')}`;
  expect(imported(regoDocuments(rules)).notes.join()).toContain('if `size` has two values');
});

it('a key that may get two values gets a note', () => {
  const rules = denying('byImage := {c.image: c.name | c := spec.containers[_]}; byImage.a == "a"');
  expect(imported(regoDocuments(rules)).notes.join()).toContain('two values for one key');
});

describe('what has no exact translation', () => {
  const doubling = Array.from(
    { length: 16 },
    (_, n) => `f${n + 1}(x) { f${n}(trim_space(x)); not f${n}(trim(x, "a")) }`,
  );
  const many = Array.from({ length: 300 }, (_, n) =>
    denying(`spec.containers[${n}].securityContext.runAsUser == ${n}`),
  );

  it.each([
    [denying('http.send({"url": spec.nodeName})'), 'line 2: `http.send` asks another service'],
    [`\n${denying('time.now_ns() > 0')}`, 'line 3: `time.now_ns` reads the clock'],
    [denying('rand.intn("a", 2) == 1'), '`rand.intn` is random'],
    [denying('walk(spec, [path, value])'), '`walk` goes to any depth'],
    [denying('spec.hostPID with input as {}'), '`with` has no translation'],
    [denying('json.unmarshal(spec.nodeName)'), 'CEL cannot parse JSON'],
    [denying('crypto.md5(spec.nodeName) == ""'), '`crypto.md5` has no exact translation'],
    [denying('sprintf("%v", [spec.nodeSelector]) == "{}"'), 'the verdict depends on a text'],
    [denying('regex.find_all_string_submatch_n(`^(a*)(a*)`, spec.nodeName, 1)[0][1]'), 'CEL finds no groups'],
    [denying('regex.split(`[,;]*`, spec.nodeName)[0]'), 'CEL cannot split'],
    [denying('object.subset(spec.containers, spec.initContainers)'), 'may compare two arrays'],
    [denying('x == 1'), 'nothing binds the variable `x`'],
    [denying('input.review.uid'), 'CEL does not see `review.uid`'],
    [`a = 1\na = 2\n${denying('a == 1')}`, '`a` always has two values'],
    [`a { b }\nb { a }\n${denying('a')}`, '`a` uses itself'],
    [`a[k] = 1 { k := "x" }\na.y = 2\n${denying('a.y')}`, 'heads of different lengths'],
    ['violation[{"msg": input.review.object.spec.priority}] { true }', 'no string as `msg`'],
    ['deny { true }', '`violation` must be a rule'],
    [`f0(x) { x == "a" }\n${doubling.join('\n')}\n${denying('f16(spec.nodeName)')}`, 'too large'],
    [many.join('\n'), 'more than 20000'],
  ])('is left out: %#', (rules, reason) => {
    const { refusal, spec } = imported(
      regoDocuments(`${rules}\n${rules.includes('deny {') ? '' : denying('spec.hostPID')}`),
    );
    expect(refusal).toMatch(/^Rego: /);
    expect(refusal).toContain(reason);
    expect(spec).toBeUndefined();
  });

  it('does no harm where no violation reaches it', () => {
    const rules = `test_it { violation with input as {} }
      ${denying('input.parameters.online; http.send({})')}
      ${denying('spec.hostPID')}`;
    expect(objectsAt(imported(regoDocuments(rules)).spec, 'validations')).toHaveLength(1);
  });
});
