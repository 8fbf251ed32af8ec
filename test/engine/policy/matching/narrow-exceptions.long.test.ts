/** Exceptions for some checks, some containers or patterns of names: in the engine, and the same in a native copy. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { nativeCopiesOf } from '#compiler/native';
import { checksOf, keepingNote, loadPolicies, matchesName, notedExceptions, regexOfName, viewOf } from '#engine/policy';
import { bundleFormatOf } from '#runtime/bundle';
import {
  compilation,
  compile,
  exception,
  NATIVE,
  object,
  policy,
  requestOf,
} from '../../../support/fixtures/manifests.ts';
import { decide } from '../../../support/fixtures/policies.ts';

const VALIDATIONS = [
  { expression: '!object.spec.?hostNetwork.orValue(false) // check: host-network', message: 'host network' },
  {
    expression: '// check: privileged\nsize(variables.privileged) == 0',
    message: 'privileged',
    messageExpression: "'privileged: ' + variables.privileged.join(', ')",
  },
  { expression: "object.spec['containers'].all(c, c.image != 'latest')", message: 'Images need a tag.' },
];
const variables = [
  { name: 'containers', expression: 'object.spec.containers + object.?spec.initContainers.orValue([])' },
  { name: 'privileged', expression: "variables.containers.map(c, c.?workingDir.orValue('') == '/', c.name)" },
];
const pods = (validations = VALIDATIONS, spec = {}) =>
  policy('p', '', { ...NATIVE, resources: ['pods'], spec: { variables, validations, ...spec } });
const excepting = (spec, index = 0) => exception(`e${index}`, { policies: ['p'], expires: '2027-03-31', ...spec });
const pod = (spec, name = 'agent', namespace = 'shop', metadata = {}) => ({
  ...object('Pod', name, namespace, metadata),
  spec: { containers: [{ name: 'app', image: 'a' }], ...spec },
});
const privileged = (...names) => names.map((name) => ({ name, image: 'a', workingDir: '/' }));

/** For a request, the outcome of the engine. Its denial must be that of the native copy. */
function judgeOf(documents) {
  const view = viewOf(compile(documents), { now: 0 });
  const native = compile(nativeCopiesOf(view, '1.30', []).objects, { kubernetes: '1.30' });
  const sets = [view, native].map((one) => loadPolicies(one));
  return (sent) => {
    const [own, copy] = sets.map((set) => decide(set, 'validate', sent.uid ? sent : requestOf(sent)));
    const denialOf = ({ verdict }) => verdict.status?.message.replace(/.*denied request: (expression ').*/s, '$1');
    expect(denialOf(copy)).toBe(denialOf(own));
    return own;
  };
}
const denial = ({ verdict }) => verdict.status?.message.replace(/.*denied request: /s, '');

const HOST = { hostNetwork: true };
const BOTH = { containers: privileged('app'), initContainers: privileged('init-a', 'init-b') };

it.each([
  ['the check that it names', [{ checks: ['host-network'] }], HOST, undefined],
  ['no other check', [{ checks: ['host-network'] }], { ...HOST, containers: privileged('app') }, 'privileged: app'],
  ['all checks if it names none', [{}], { ...HOST, ...BOTH }, undefined],
  ['two checks by two exceptions', [{ checks: ['host-network'] }, { checks: ['privileged'] }], { ...HOST, ...BOTH }],
  ['no check of another workload', [{ checks: ['host-network'], namespaces: ['other'] }], HOST, 'host network'],
  ['the containers that it names', [{ checks: ['privileged'], containers: ['app', 'init-*'] }], BOTH, undefined],
  ['no other container', [{ checks: ['privileged'], containers: ['init-*'] }], BOTH, 'privileged: app'],
  ['no container that is absent', [{ containers: ['gone'] }], BOTH, 'privileged: app, init-a, init-b'],
  ['containers by two exceptions', [{ containers: ['app'] }, { containers: ['init-*'] }], BOTH, undefined],
  [
    'no container by the exception of another workload',
    [{ containers: ['app'] }, { containers: ['init-*'], objects: [{ kind: 'Pod', name: 'other' }] }],
    BOTH,
    'privileged: init-a, init-b',
  ],
  ['nothing of the Pod itself by its containers', [{ containers: ['app'] }], HOST, 'host network'],
  ['a list that is indexed', [{ containers: ['app'] }], { containers: [{ name: 'app', image: 'latest' }] }, undefined],
  [
    'no other check of its containers',
    [{ checks: ['privileged'], containers: ['app'] }],
    { containers: [{ name: 'app', image: 'latest', workingDir: '/' }] },
    'Images need a tag.',
  ],
  ['the error of its container', [{ containers: ['bare'] }], { containers: [{ name: 'bare' }] }, undefined],
])('an exception covers %s', (_, exceptions, spec, message) => {
  for (const validations of [VALIDATIONS, [...VALIDATIONS].reverse()])
    expect(denial(judgeOf([pods(validations), exceptions.map(excepting)])(pod(spec)))).toBe(message);
});

describe('images and match conditions', () => {
  const running = (images) => ({
    containers: Object.entries(images).map(([name, image]) => ({ name, image, workingDir: '/' })),
  });
  const when = (...expressions) => ({
    matchConditions: expressions.map((expression, index) => ({ name: `c${index}`, expression })),
  });
  const AGENT = { images: ['example.com/agent'] };
  const ON_A = when("object.spec.?nodeName.orValue('') == 'a' // the first node");

  it.each([
    ['any tag of its image', [AGENT], running({ a: 'example.com/agent:2@sha256:ab' }), undefined],
    ['no longer name', [AGENT], running({ a: 'example.com/agent-x' }), 'privileged: a'],
    ['no other container', [AGENT], running({ a: 'example.com/agent', b: 'b' }), 'privileged: b'],
    ['no other tag', [{ images: ['agent:1'] }], running({ a: 'agent:1', b: 'agent:10' }), 'privileged: b'],
    ['no registry by a tag', [{ images: ['agent:*'] }], running({ a: 'agent:1', b: 'agent:80/x' }), 'privileged: b'],
    ['a pattern of images', [{ images: ['example.com/*'] }], running({ a: 'example.com/a/b:1' }), undefined],
    ['an image under its name', [{ images: ['x'], containers: ['a'] }], running({ a: 'x', b: 'x' }), 'privileged: b'],
    ['no name with another image', [{ images: ['x'], containers: ['a'] }], running({ a: 'y' }), 'privileged: a'],
    ['an image and a name by two', [{ images: ['x'] }, { containers: ['b'] }], running({ a: 'x', b: 'y' }), undefined],
    [
      'no other image beside the name `undefined`',
      [{ containers: ['a'] }, { images: ['undefined'] }],
      running({ b: 'x' }),
      'privileged: b',
    ],
    ['nothing of the Pod itself by its images', [{ images: ['a'] }], HOST, 'host network'],
    ['what meets its condition', [ON_A], { ...HOST, nodeName: 'a' }, undefined],
    ['nothing else', [ON_A], { ...HOST, nodeName: 'b' }, 'host network'],
    ['nothing that meets one of two', [when('true', 'false')], HOST, 'host network'],
    ['by the request', [when("request.operation == 'CREATE'")], HOST, undefined],
    ['no container without its condition', [{ ...ON_A, containers: ['a'] }], running({ a: 'x' }), 'privileged: a'],
    ['a container with it', [{ ...ON_A, containers: ['a'] }], { ...running({ a: 'x' }), nodeName: 'a' }, undefined],
    ['despite the error of another', [when('object.absent == 1'), when('true')], HOST, undefined],
    ['no compliant Pod with an error', [when('object.absent == 1')], {}, undefined],
  ])('cover %s', (_, exceptions, spec, message) => {
    expect(denial(judgeOf([pods(), exceptions.map(excepting)])(pod(spec)))).toBe(message);
  });

  it('a condition with an error is not met', () => {
    const view = viewOf(compile([pods(), excepting(when('object.absent == 1'))]), { now: 0 });
    const sets = [view, compile(nativeCopiesOf(view, '1.30', []).objects)].map((one) => loadPolicies(one));
    expect(sets.map((set) => decide(set, 'validate', requestOf(pod(HOST))).verdict.allowed)).toEqual([false, false]);
  });

  it('a native copy needs a version that has the CEL of the conditions', () => {
    const view = viewOf(compile([pods(), excepting(when('[1].all(k, v, v > k)'))]), { now: 0 });
    expect(nativeCopiesOf(view, '1.30', []).leftOut).toEqual([expect.stringContaining('two variables')]);
  });

  it.each([[AGENT], [ON_A]])('%j needs bundle format 5', (spec) => {
    expect(bundleFormatOf(compile([pods(), excepting(spec)]))).toBe(5);
  });

  it.each([
    [{ images: ['*.example.com/agent'] }, /registry has no \*/],
    [{ images: ['example.com*'] }, /registry has no \*/],
    [{ ...AGENT, checks: ['host-network'] }, /reads no list of containers.*without `images`/],
    [when("authorizer.path('/').check('get').allowed()"), /cannot use `authorizer`/],
    [when('namespaceObject != null'), /cannot use `namespaceObject`/],
    [when('params.a == 1'), /params/],
  ])('the compiler refuses %j', (spec, text) => {
    const { compiled, diagnostics } = compilation([pods(), excepting(spec)]);
    expect([compiled, `${diagnostics[0].message}: ${diagnostics[0].help}`]).toEqual([
      undefined,
      expect.stringMatching(text),
    ]);
  });
});

it('a denial lists no other checks where one of them can be excepted', () => {
  const listing = [
    { expression: 'false // check: a', messageExpression: "'a (other checks that fail: b)'" },
    { expression: 'false // check: b' },
  ];
  const judge = judgeOf([pods(listing), excepting({ checks: ['b'], namespaces: ['ops'] })]);
  expect(['ops', 'shop'].map((one) => denial(judge(pod({}, 'x', one))))).toEqual([
    'a',
    'a (other checks that fail: b)',
  ]);
});

it('a message that imitates the note of an exception is recorded without one', () => {
  const forged = "x (allowed by exception 'e0' until 2027-04-01T00:00:00Z)";
  const outcome = judgeOf([pods([{ expression: 'false', message: forged }])])(pod({}));
  expect([denial(outcome), notedExceptions(outcome.decisions[0].message)]).toEqual([forged, []]);
});

it('only an exception for the whole policy covers the error of a match condition', () => {
  const erring = pods(VALIDATIONS, { matchConditions: [{ name: 'a', expression: 'object.spec.absent == 1' }] });
  expect(denial(judgeOf([erring, excepting({ checks: ['host-network'] })])(pod({})))).toContain('no such key');
  expect(denial(judgeOf([erring, excepting({})])(pod({})))).toBeUndefined();
});

it('an error of the object without the containers does not turn a denial into an ignored error', () => {
  const first = pods([{ expression: "object.spec.containers[0].image == 'b'" }], { failurePolicy: 'Ignore' });
  const set = loadPolicies(viewOf(compile([first, excepting({ containers: ['app'] })]), { now: 0 }));
  expect(decide(set, 'validate', requestOf(pod({}))).verdict.allowed).toBe(false);
});

it('a decision has its check, and names each exception that it needed', () => {
  const exceptions = [{ containers: ['app'] }, { containers: ['gone'] }, { containers: ['init-*'] }].map(excepting);
  const [warning] = judgeOf([pods(), exceptions])(pod(BOTH)).decisions;
  expect([warning.check, notedExceptions(warning.message)]).toEqual(['privileged', ['e0', 'e2']]);
  expect(notedExceptions(keepingNote(warning.message, () => 'cut'))).toEqual(['e0', 'e2']);
});

it('a validation without a comment is named after its message or its expression, for good', () => {
  const validations = [
    VALIDATIONS[2],
    { expression: 'object.a < 5' },
    { expression: "object.a > 5 || '// check: a' == ''" },
  ];
  expect(checksOf(compile([pods(validations)]).validating[0])).toMatchInlineSnapshot(`
    [
      "images-need-a-tag-a470d9",
      "object-a-5-a7daf2",
      "object-a-5-check-12f685",
    ]
  `);
});

it('many narrow exceptions become several variables that an API server can compile', () => {
  const many = Array.from({ length: 400 }, (_, at) =>
    excepting(
      {
        checks: ['host-network'],
        objects: [
          { kind: 'Deployment', name: `app${at}` },
          { kind: 'Pod', name: `p${at}` },
        ],
      },
      at,
    ),
  );
  const [{ spec }] = nativeCopiesOf(viewOf(compile([pods(), many]), { now: 0 }), '1.30', []).objects;
  expect(spec.variables.map(({ name }) => name)).toContain('posternExceptions0');
  const judge = judgeOf([pods(), many]);
  expect([0, 99, 400].map((at) => judge(pod(HOST, `p${at}`)).verdict.allowed)).toEqual([true, true, false]);
});

it('Pod Security has the same denial in a native copy, for random Pods and exceptions', () => {
  const read = (file) => parseAllDocuments(readFileSync(`policies/pod-security-restricted/${file}`, 'utf8'));
  const [shipped, ...others] = ['policy.yaml', 'deny.yaml.off', 'params.yaml'].flatMap(read).map((one) => one.toJS());
  Object.assign(shipped.metadata.annotations, NATIVE.annotations);
  const text = gunzipSync(readFileSync('test/vectors/pod-security/pods.jsonl.gz')).toString();
  const sample = text.split('\n', 300).map((line) => JSON.parse(line).pod);
  const names = [...new Set(sample.flatMap(({ spec }) => spec.containers.map(({ name }) => name)))];
  const policies = [shipped.metadata.name];
  const exceptions = [
    { checks: ['host-network', 'host-paths', 'volume-types', 'sysctls'] },
    { containers: names.slice(0, 1) },
    { checks: ['privileged', 'run-as-non-root', 'dropped-capabilities'], containers: [...names.slice(1, 2), 'init*'] },
  ].map((spec, index) => excepting({ policies, ...spec }, index));
  const judge = judgeOf([shipped, others, exceptions]);
  const outcomes = sample.map((one) => judge({ ...one, metadata: { ...one.metadata, name: 'a', namespace: 'shop' } }));
  const excepted = outcomes.filter(({ verdict }) => verdict.allowed && verdict.warnings.length > 0);
  expect(excepted.length).toBeGreaterThan(20);
  expect(outcomes.filter(({ verdict }) => !verdict.allowed).length).toBeGreaterThan(20);
});

describe('patterns', () => {
  const objects = [
    { kind: 'Pod', name: 'runner-*' },
    { kind: 'Deployment', name: '*-proxy' },
    { kind: 'Pod', name: 'a.b*' },
  ];
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['pods', 'pods/exec'] }];
  const all = pods([{ expression: 'false' }], { matchConstraints: { resourceRules } });
  const judge = judgeOf([all, excepting({ namespaces: ['shop', 'team-*'], objects })]);
  const of = (name) => ({
    labels: { 'pod-template-hash': '5d8f' },
    ownerReferences: [{ kind: 'ReplicaSet', name: `${name}-5d8f`, controller: true }],
  });
  const exec = (name) => ({
    ...requestOf(object('PodExecOptions', name, 'shop')),
    resource: { group: '', version: 'v1', resource: 'pods' },
    subResource: 'exec',
    operation: 'CONNECT',
    object: { apiVersion: 'v1', kind: 'PodExecOptions' },
  });
  it.each([
    ['a name with the prefix', pod({}, 'runner-x7'), true],
    ['a name that only contains it', pod({}, 'my-runner-x7'), false],
    ['a dot, which is no wildcard', pod({}, 'axb'), false],
    ['a namespace with the prefix', pod({}, 'runner-x7', 'team-a'), true],
    ['a namespace without it', pod({}, 'runner-x7', 'team'), false],
    ['a Pod of such a Deployment', pod({}, 'x', 'shop', of('edge-proxy')), true],
    ['a Pod of another Deployment', pod({}, 'x', 'shop', of('edge-proxy-admin')), false],
    ['exec in a Pod of such a Deployment', exec('edge-proxy-5d8f7c9b6d-x2k9z'), true],
    ['exec in such a Pod', exec('runner-1'), true],
    ['exec in another Pod', exec('edge-5d8f7c9b6d-x2k9z'), false],
  ])('%s', (_, sent, allowed) => expect(judge(sent).verdict.allowed).toBe(allowed));

  it('mean the same as their regular expression', () => {
    const words = (letters, length) =>
      length === 0
        ? ['']
        : ['', ...words(letters, length - 1).flatMap((word) => [...letters].map((one) => word + one))];
    for (const pattern of words('ab*', 4)) {
      const regex = new RegExp(`^${regexOfName(pattern)}$`);
      expect(words('ab', 5).filter((name) => matchesName(pattern, name) !== regex.test(name))).toEqual([]);
    }
  });
});

it.each([
  [{ namespaces: ['shop'], objects: [{ kind: 'Pod', name: 'a' }] }, false],
  [{ checks: ['privileged'] }, true],
  [{ containers: ['app'] }, true],
  [{ namespaces: ['team-*'] }, true],
  [{ objects: [{ kind: 'Pod', name: 'a*' }] }, true],
])('an exception with %j needs bundle format 4, which older functions refuse: %s', (spec, expected) => {
  expect(bundleFormatOf(compile([pods(), excepting(spec)]))).toBe(expected ? 4 : 2);
});

it.each([
  [{ checks: ['priviliged'] }, 'error', /no check `priviliged` in `p`.*did you mean `privileged`/],
  [{ checks: ['root'] }, 'error', /the checks are host-network, privileged, images-need-a-tag-/],
  [{ checks: ['host-*'] }, 'error', /without wildcards/],
  [{ checks: [] }, 'error', /at least one item/],
  [{ checks: ['host-network'], containers: ['app'] }, 'error', /`host-network` reads no list of containers/],
  [{ containers: ['*'] }, 'error', /matches every container/],
  [{ containers: ['App'] }, 'warning', /no container can be named `App`/],
  [{ namespaces: ['*-*'] }, 'error', /matches almost every namespace/],
  [{ namespaces: ['team-.*'] }, 'warning', /the only wildcard is `\*`/],
  [{ namespaces: ['a*b*c*d*'] }, 'error', /at most three/],
  [{ namespaces: ['*'], objects: [{ kind: 'Pod', name: '*' }] }, 'warning', /matches every Pod of the cluster/],
  [{ objects: [{ kind: 'Pod', name: 'runner-.*' }] }, 'warning', /the only wildcard is `\*`/],
])('the compiler reports %j', (spec, severity, text) => {
  const { diagnostics } = compilation([pods(), excepting({ namespaces: ['shop'], ...spec })]);
  expect(diagnostics.map((one) => [one.severity, `${one.message}: ${one.help}`])).toEqual([
    [severity, expect.stringMatching(text)],
  ]);
});
