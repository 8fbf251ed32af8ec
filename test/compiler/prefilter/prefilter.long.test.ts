import { describe, expect, it } from 'vitest';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { wholeLanguage } from '#compiler/compile/versions/language-features.ts';
import { constantEvaluatorFor } from '#compiler/prefilter/constants.ts';
import { call, constant, ident, method, select } from '#compiler/prefilter/tree/node.ts';
import { configurationsOf, planRouting, uncoveredBindings } from '#compiler/webhook';
import { types } from '#engine/cel';
import { fuzzPrefilter } from '../../fuzz/prefilter.ts';
import { attestorOf } from '../../support/images/documents.ts';
import { newKey } from '../../support/images/signing.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { compile, judgeOf, policy, rule } from './judge.ts';

const pod = (spec = {}, metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', ...metadata },
  spec: { containers: [{ name: 'a', image: 'a' }], ...spec },
});
const create = (object) => buildRequest({ object }, clusterKindsFor({}));
const widget = (spec, version = 'v1') => ({
  uid: '1',
  operation: 'CREATE',
  namespace: 'default',
  userInfo: { username: 'a' },
  kind: { group: 'example.com', version, kind: 'Widget' },
  resource: { group: 'example.com', version, resource: 'widgets' },
  object: { apiVersion: `example.com/${version}`, kind: 'Widget', metadata: { name: 'a' }, spec },
});
const WIDGETS = { matchConstraints: { resourceRules: [rule('widgets', ['example.com'])] } };
const NO_HOST = '!object.spec.?hostNetwork.orValue(false)';
const [GOOD, BAD] = [pod(), pod({ hostNetwork: true })].map(create);
const WARN = { validationActions: ['Warn'] };

/** For each request: the fail mode of the webhook that gets it, or `-`. */
function calls(objects, requests, options = {}, phase = 'validate') {
  const judge = judgeOf(compile(objects), options);
  return requests
    .map((request) => {
      const sent = judge.sent(request, phase);
      expect(sent.errors).toEqual([]);
      return sent.calls.join('+') || '-';
    })
    .join(' ');
}

const withParam = (kind, data, expression, binding = {}) => [
  ...policy(
    'p',
    expression,
    { paramKind: { apiVersion: 'v1', kind } },
    { paramRef: { name: 'p', namespace: 'n', parameterNotFoundAction: 'Deny' }, ...binding },
  ),
  ...(data ? [{ apiVersion: 'v1', kind, metadata: { name: 'p', namespace: 'n' }, data }] : []),
];

it('random policies: an outage refuses the violators and no other request, no call is missed, and no filter fails', async () => {
  const { findings, pairs, skipped, refused, excepted } = await fuzzPrefilter(1, RUNS_ALL ? 8_000 : 3_000);
  expect(findings).toEqual([]);
  expect(skipped).toBeGreaterThan(pairs / 4);
  expect(Math.min(refused, excepted)).toBeGreaterThan(pairs / 20);
});

it.each([
  ['a denial', policy('p', NO_HOST), '- fail', '- fail'],
  ['a warning', policy('p', NO_HOST, {}, WARN), '- ignore', '- ignore'],
  ['failurePolicy Ignore', policy('p', NO_HOST, { failurePolicy: 'Ignore' }), '- ignore', '- ignore'],
  [
    'a denial and a warning',
    [...policy('p', NO_HOST), ...policy('w', 'false', {}, WARN)],
    'ignore fail+ignore',
    'ignore fail+ignore',
  ],
  [
    'an annotation of each request',
    policy('p', NO_HOST, { auditAnnotations: [{ key: 'a', valueExpression: "'a'" }] }),
    'ignore fail+ignore',
    'ignore fail+ignore',
  ],
  [
    'an annotation that fails',
    policy(
      'p',
      'true',
      { auditAnnotations: [{ key: 'a', valueExpression: `${NO_HOST} ? '' : string(object.a)` }] },
      WARN,
    ),
    '- fail+ignore',
    '- fail+ignore',
  ],
  ['a fact', policy('p', 'has(namespaceObject.metadata.labels)'), 'ignore ignore', 'fail fail'],
  ['a fact behind a test', policy('p', `has(namespaceObject.metadata.labels) || ${NO_HOST}`), '- ignore', '- fail'],
  [
    'a fact and its negation',
    policy('p', "!('a' in ['a'].filter(a, has(namespaceObject.metadata.labels)))"),
    'ignore ignore',
    'fail fail',
  ],
  ['an expression that always fails', policy('p', 'object.nothing == 1'), 'fail fail', 'fail fail'],
  [
    'a condition that fails',
    policy('p', 'true', { matchConditions: [{ name: 'a', expression: 'object.spec.hostNetwork == true' }] }),
    'fail -',
    'fail -',
  ],
  ['a bundled param', withParam('ConfigMap', { a: 'no' }, `params.data.a == 'yes' || ${NO_HOST}`), '- fail', '- fail'],
  [
    'a Warn binding whose param can be missing',
    withParam('ConfigMap', undefined, NO_HOST, WARN),
    'ignore ignore',
    'ignore ignore',
  ],
])('%s: where a good and a bad Pod go, without and with failClosed', (_, objects, open, closed) => {
  expect([false, true].map((failClosed) => calls(objects, [GOOD, BAD], { failClosed }))).toEqual([open, closed]);
});

it.each([
  ['object.spec.a.b == 1', { a: { b: 1 } }, [{}, { a: null }, { a: [] }, { a: 'b' }]],
  ['!has(object.spec.a.b)', { a: 1 }, [{}, { a: [] }]],
  ['object.spec.a[1] > 0', { a: [0, 1] }, [{ a: [1] }, { a: {} }, { a: [0, 'a'] }]],
  ['int(object.spec.a) < 5', { a: '4' }, [{ a: 'x' }, { a: '9'.repeat(20) }, { a: 1e30 }]],
  ["object.spec.a.split('/')[0] != 'x'", { a: '' }, [{ a: 'x/y' }, { a: 1 }]],
  ["object.spec.a.split('/')[1] != 'x'", { a: '/' }, [{ a: '' }]],
  ["object.spec.a.split('')[0] != 'x'", { a: 'a' }, [{ a: '' }]],
  ["object.spec.a.split('/', 0)[0] != 'x' || object.spec.a == 'a'", { a: 'a' }, [{ a: 'b' }]],
  ['!object.spec.a[?0].hasValue()', { a: null }, [{ a: [1] }, {}]],
  [
    '!object.spec.a[?object.spec.b].hasValue()',
    { a: { c: 1 }, b: 1 },
    [
      { a: { c: 1 }, b: 'c' },
      { a: {}, b: null },
    ],
  ],
  [
    '!(object.spec.b in object.spec.a)',
    { a: { c: 1 }, b: null },
    [
      { a: { c: 1 }, b: 'c' },
      { a: 1, b: 1 },
    ],
  ],
  ['!(object.spec.a in object)', { a: {} }, [{ a: 'spec' }]],
  ['!(object.spec.b in []) && object.spec.a == 1', { a: 1 }, [{ a: 2 }]],
  ['!(object.spec.b in [1].filter(x, false))', { b: 1 }, [{}]],
  ['object.spec.a * 4 > 0', { a: 1 }, [{ a: 2n ** 62n }, { a: 0.5 }]],
  ['4 / object.spec.a > 0', { a: 1 }, [{ a: 0 }]],
  ["quantity(object.spec.a).isLessThan(quantity('1'))", { a: '5m' }, [{ a: 'x' }, { a: 0 }]],
  ["object.spec.a.substring(2) != 'x'", { a: 'ab' }, [{ a: 'a' }]],
  ["object.spec.a.join() != 'x'", { a: ['a'] }, [{ a: ['a', 1] }]],
  ['object.spec.a.exists(x, x.b)', { a: [{}, { b: true }] }, [{ a: [{}] }, { a: [{ b: 1 }] }]],
  ['size(object.spec.a.filter(x, x.b)) > 0', { a: [{ b: true }] }, [{ a: [{}, { b: true }] }]],
  ["'%s: %d'.format([string(object.spec.a.b), size(object.spec.a)]) != ''", { a: { b: 'x' }, c: 1 }, [{ a: {}, c: 1 }]],
  [
    "size(object.spec.a.map(x, '%s %d'.format([x.b, x.c]))) == 1",
    { a: [{ b: [], c: 1 }] },
    [{ a: [{ b: 1, c: '1' }] }],
  ],
  [
    'double(object.spec.a) * double(object.spec.b) * 2.0 > 1.0',
    { a: '1.5e3', b: 1 },
    [
      { a: '1e999', b: 1 },
      { a: '', b: 1 },
    ],
  ],
  [
    'object.spec.a.substring(size(object.spec.a) - 2) != object.spec.a.substring(size(object.spec.a) - 1)',
    { a: 'ab' },
    [{ a: 'a' }, { a: '' }],
  ],
  [
    'object.spec.a.all(i, x, i != size(object.spec.a) - 1 || x.b)',
    { a: [{}, { b: true }] },
    [{ a: [{ b: true }, {}] }, { a: '' }],
  ],
  ['object.spec.a.all(i, x, i != size(object.spec.a) - 1 || x.b)', { a: { key: 1 } }, [{ a: null }]],
  [
    'size(object.spec.a.map(x, x.b.filter(y, y > 0)).flatten()) == 2',
    { a: [{ b: [1, 0] }, { b: [2] }] },
    [{ a: [{ b: [1] }] }, { a: [{}] }],
  ],
  ["object.spec.a.split(',').indexOf('b') == 1", { a: 'a,b' }, [{ a: 'b' }, { a: 1 }]],
  [
    String.raw`!'get'.matches('(?s)^\\Q' + object.spec.a.replace('\\E', '\\E\\\\E\\Q').replace('*', '\\E.*\\Q').replace('?', '\\E.\\Q') + '\\E$')`,
    { a: String.raw`(\E[*\\` },
    [{ a: 'g?*' }, { a: 1 }],
  ],
  ['object.spec.a.map(x, x.b).all(x, true)', { a: [{ b: 1 }] }, [{ a: [{}] }]],
])('%s is sent where it fails', (expression, good, failing) => {
  expect(
    calls(
      policy('p', expression, WIDGETS),
      [good, ...failing].map((spec) => widget(spec)),
    ),
  ).toBe(`-${' fail'.repeat(failing.length)}`);
});

it.each(['has(variables.a) && variables.a != 2', 'variables.?a.orValue(2) != 2'])(
  '%s fails with its variable',
  (expression) => {
    const objects = policy('p', expression, { ...WIDGETS, variables: [{ name: 'a', expression: 'object.spec.a' }] });
    expect(
      calls(
        objects,
        [{ a: 1 }, { a: 2 }, {}].map((spec) => widget(spec)),
      ),
    ).toBe('- fail fail');
  },
);

describe('the cost limit', () => {
  const strings = (count) => Array.from({ length: count }, (_, index) => `${index}`);
  const PATTERN = `^(${strings(100).join('|')}|a)*$`;

  it.each([
    ['a long list', "object.spec.a.all(x, x != 'bad')", (size) => strings(size)],
    [
      'a list that only the policy builds',
      "size(object.spec.a.map(x, {'a': x})) >= 0 || true",
      (size) => strings(size),
    ],
    ['pairs', 'object.spec.a.all(x, object.spec.a.exists_one(y, x == y))', (size) => strings(size / 200)],
    [
      'nested lists',
      'object.spec.a.all(x, x.all(y, y != 1))',
      (size) => Array(40).fill(Array(Math.ceil(size / 40)).fill(0)),
    ],
    ['a long string', `object.spec.a.matches('${PATTERN}')`, (size) => 'a'.repeat(size)],
    [
      'the values of a map',
      `object.spec.a.all(k, object.spec.a[k].matches('${PATTERN}'))`,
      (size) => ({ b: 'a'.repeat(size) }),
    ],
    ['the parts of a string', "object.spec.a.split(',').all(x, x != 'bad')", (size) => ','.repeat(size)],
  ])('%s gets no violator past either webhook', (_, expression, ofSize) => {
    const validations = [expression, "object.metadata.name != 'bad'"];
    const [closed, open] = ['Fail', 'Ignore'].map((failurePolicy) =>
      judgeOf(compile(policy('p', validations, { ...WIDGETS, failurePolicy }))),
    );
    for (const size of [256, 4096, 65_536, 262_144]) {
      const good = widget({ a: ofSize(size) });
      const bad = { ...good, object: { ...good.object, metadata: { name: 'bad' } } };
      // An overrun skips the open webhook, so it must never get that far. In the closed one, it refuses the request.
      expect([open.sent(bad), open.sent(good).errors]).toEqual([{ calls: ['ignore'], errors: [] }, []]);
      expect(Object.values(closed.sent(bad)).flat()).toHaveLength(1);
      if (size === 256) for (const judge of [closed, open]) expect(judge.sent(good)).toEqual({ calls: [], errors: [] });
    }
  });

  it('a long list in a match condition gets no violator past the open webhook', () => {
    const matchConditions = [{ name: 'c', expression: "object.spec.a.all(x, x != 'bad')" }];
    const judge = judgeOf(compile(policy('p', 'false', { ...WIDGETS, matchConditions, failurePolicy: 'Ignore' })));
    expect(judge.sent(widget({ a: ['bad'] }))).toEqual({ calls: [], errors: [] });
    expect(judge.sent(widget({ a: strings(262_144) }))).toEqual({ calls: ['ignore'], errors: [] });
  });

  it('a long value that each policy can read, and the filter of all cannot, goes to the function', () => {
    const objects = ['a', 'b', 'c'].flatMap((name) =>
      policy(name, `object.spec.a.all(k, !object.spec.a[k].matches('${name}${PATTERN}'))`, WIDGETS),
    );
    const [judge, request] = [judgeOf(compile(objects)), widget({ a: { file: 'z'.repeat(80_000) } })];
    expect([judge.sent(request), judge.decided(request).isDenied]).toEqual([{ calls: ['fail'], errors: [] }, false]);
  });
});

it('a look-up is named as the reason, also if its arguments cannot be filtered', () => {
  const hosts = 'object.metadata.labels.transformMapEntry(k, v, {v: k}).map(k, k)';
  const expression = `size(resource.ListBy('v1', 'services', '', 'metadata.name', ${hosts}).items) == 0`;
  const [{ prefilter }] = judgeOf(compile(policy('p', expression))).routing.entries;
  expect(Object.values(prefilter.unfiltered)).toEqual(['it calls `resource.ListBy`']);
});

it.each(['!(object.spec.priority in dyn(params.data))', '!dyn(params.data)[?object.spec.priority].hasValue()'])(
  '%s is sent on 1.37, where a number as a key fails',
  (expression) => {
    const compiled = compile(withParam('ConfigMap', { a: 'b' }, expression), { kubernetes: '1.37' });
    expect(judgeOf(compiled, { kubernetes: '1.37' }).sent(create(pod({ priority: 1 }))).calls).toEqual(['fail']);
  },
);

it('on 1.38, a filter does not slice a list of objects, whose items it could not read', () => {
  const compiled = compile(policy('p', "object.spec.containers.slice(0, 1).all(c, c.name != 'bad')"));
  const slices = (kubernetes) => JSON.stringify(judgeOf(compiled, { kubernetes }).routing).includes('.slice(');
  expect([slices('1.37'), slices('1.38')]).toEqual([true, false]);
});

it('a Secret stays out of the filter', () => {
  const judge = judgeOf(compile(withParam('Secret', { a: 'c2VjcmV0' }, 'object.metadata.name != params.data.a')));
  expect(JSON.stringify(judge.routing)).not.toContain('c2VjcmV0');
  expect(judge.sent(GOOD).calls).toEqual(['ignore']);
});

it('text of a param stays text, also for a tool that substitutes variables', () => {
  const note = `'\\"\n«1»¿ $$ $\{a} x0 😀`;
  const objects = withParam(
    'ConfigMap',
    { note },
    'object.metadata.annotations.all(k, object.metadata.annotations[k] != params.data.note)',
  );
  expect(
    calls(
      objects,
      ['a', note].map((a) => create(pod({}, { annotations: { a } }))),
    ),
  ).toBe('- fail');
  expect(JSON.stringify(judgeOf(compile(objects)).webhooks)).not.toMatch(/\$[${]|[^ -~]/);
});

it('a field that the known versions lack can exist', () => {
  const newer = { ...GOOD, object: { ...GOOD.object, spec: { ...GOOD.object.spec, future: true } } };
  expect(calls(policy('p', '!has(object.spec.future)'), [GOOD, newer])).toBe('- fail');
});

it('an object in another version than its types is sent', () => {
  const [kind, resource] = [GOOD.kind, GOOD.resource].map((one) => ({ ...one, version: 'v2' }));
  const other = { ...GOOD, kind, resource, requestKind: kind, requestResource: resource };
  const matchConstraints = { resourceRules: [rule('pods', [''], ['CREATE'], ['*'])] };
  expect(calls(policy('p', NO_HOST, { matchConstraints }), [GOOD, other])).toBe('- fail');
});

it('a function that the cluster lacks stays in the function, and an old cluster is told', () => {
  const objects = policy('p', 'size(object.spec.containers.map(c, c.name).distinct()) == 1');
  expect(['1.36', '1.31'].map((kubernetes) => calls(objects, [GOOD], { kubernetes }))).toEqual(['-', 'ignore']);
  const [old, plain] = [true, false].map((prefilter) =>
    planRouting([compile(objects)], { prefilter, kubernetes: '1.29' }),
  );
  expect([old.routing, old.diagnostics]).toMatchObject([plain.routing, [{ code: 'no-prefilter' }]]);
  expect(old.routing.entries[0].prefilter).toBeUndefined();
});

it.each([{}, { a: 'text' }, { a: [1, 1] }])('`||` in a filter absorbs an error of `distinct`: %j', (object) => {
  const isOne = call('_==_', call('size', method('distinct', select(ident('object'), 'a'))), constant(1));
  const env = { ...wholeLanguage(), variables: new Map([['object', types.DYN]]) };
  const tree = call('_||_', isOne, constant(!Array.isArray(object.a)));
  expect(constantEvaluatorFor('1.36').evaluate(tree, env, { object }).value).toBe(true);
});

it.each([
  ['size(object.spec.tags.distinct()) == 1 || object.spec.skip', 'ignore - -'],
  ['size(object.spec.tags.sort()) == 1 || object.spec.skip', 'ignore ignore ignore'],
  ['[0, 1].exists(at, at == 1 ? true : size(object.spec.tags.distinct()) == 1)', 'ignore - -'],
  ['object.spec.skip || size(object.spec.tags.distinct()) == 1', '- - -'],
])('a panic of the cost tracker is not absorbed: %s', (expression, expected) => {
  const specs = [{ skip: true }, { skip: true, tags: ['a'] }, { skip: false, tags: ['a', 'a'] }];
  expect(
    calls(
      policy('p', expression, WIDGETS),
      specs.map((spec) => widget(spec)),
    ),
  ).toBe(expected);
});

it('a mutating webhook does not repeat the conditions of a later one', () => {
  const mutating = (name, expression, failurePolicy) =>
    policy(name, [], { failurePolicy, matchConditions: [{ name, expression }] }).map(
      ({ kind, spec: { validations, validationActions: _, ...spec }, ...rest }) => ({
        ...rest,
        kind: kind.replace('Validating', 'Mutating'),
        spec: {
          ...spec,
          ...(validations && {
            reinvocationPolicy: 'IfNeeded',
            mutations: [
              {
                patchType: 'JSONPatch',
                jsonPatch: { expression: "[JSONPatch{op: 'add', path: '/spec/hostPID', value: true}]" },
              },
            ],
          }),
        },
      }),
    );
  const objects = [
    ...mutating('a', 'has(object.spec.hostPID)', 'Fail'),
    ...mutating('b', 'has(object.spec.hostNetwork)', 'Ignore'),
  ];
  expect(calls(objects, [GOOD, BAD], { failClosed: true }, 'mutate')).toBe('- ignore');
});

describe('a routing covers', () => {
  const limit = (max, binding) =>
    withParam('ConfigMap', { max }, 'size(object.spec.containers) < int(params.data.max)', binding);
  const { routing } = planRouting([compile(limit('2')), compile(policy('p', NO_HOST))], { prefilter: true });

  it.each([
    ['its policies', limit('2'), []],
    ['the previous ones', policy('p', NO_HOST), []],
    ['other actions', limit('2', WARN), []],
    ['another message', policy('p', [], { validations: [{ expression: NO_HOST, message: 'no' }] }), []],
    ['not another param', limit('1'), ['p']],
    ['not another expression', policy('p', 'false'), ['p']],
    [
      'not another annotation',
      policy('p', NO_HOST, { auditAnnotations: [{ key: 'a', valueExpression: "'a'" }] }),
      ['p'],
    ],
  ])('%s', (_, objects, uncovered) => {
    expect(uncoveredBindings(routing, compile(objects))).toEqual(uncovered);
  });

  it('not an attestor for more images, since the filter has its patterns', () => {
    const { pem } = newKey();
    const forImages = (...images) =>
      compile([
        attestorOf({ images, key: pem }, 'a'),
        ...policy(
          'p',
          "object.spec.containers.all(c, !images.inScope(c.image, 'a') || images.verify(c.image, 'a').verified)",
        ),
      ]);
    const narrow = planRouting([forImages('ghcr.io/shop/*')], { prefilter: true }).routing;
    expect(uncoveredBindings(narrow, forImages('ghcr.io/shop/*'))).toEqual([]);
    expect(uncoveredBindings(narrow, forImages('ghcr.io/shop/*', 'ghcr.io/blog/*'))).toEqual(['p']);
  });
});

it('what does not fit into `kubectl apply` runs unfiltered, warnings first', () => {
  const objects = Array.from({ length: 80 }, (_, index) =>
    policy(`p${index}`, `object.metadata.name != '${index}${'a'.repeat(2_000)}'`, {}, index < 60 ? WARN : {}),
  );
  const judge = judgeOf(compile(objects.flat()));
  const [, { object }] = configurationsOf(judge.routing, { url: 'https://postern.test' });
  expect(JSON.stringify(object).length).toBeLessThan(2 ** 18);
  expect(new Set(judge.obstacles)).toEqual(new Set(['the webhook configuration has no room left']));
  expect(judge.routing.entries[0].prefilter.closing).toHaveLength(20);
  expect(judge.sent(GOOD)).toEqual({ calls: ['ignore'], errors: [] });
});

it('a rule with wildcards holds in each condition of a filter that is split by resource', () => {
  const long = Array.from(
    { length: 500 },
    (_, index) => `object.metadata.name != 'name-${index}'.lowerAscii() + request.name`,
  );
  const of = (...args) => ({ matchConstraints: { resourceRules: [rule(...args)] } });
  const objects = [
    ...policy('pods', long.slice(0, 250).join(' && ')),
    ...policy('widgets', long.slice(250).join(' && '), WIDGETS),
    ...policy('others', '!has(object.spec.c)', of(['as', 'bs', 'cs', 'ds', 'es'], ['other.example.com'])),
    ...policy('own-group', '!has(object.spec.a)', of('*', ['example.com'])),
    ...policy('other-group', '!has(object.spec.b)', of('*', ['other.example.com'])),
  ];
  const inOtherGroup = (request) => {
    const group = 'other.example.com';
    const object = { ...request.object, apiVersion: `${group}/v1` };
    return { ...request, kind: { ...request.kind, group }, resource: { ...request.resource, group }, object };
  };
  const widgets = [{}, { a: 1 }, { b: 1 }].map((spec) => ({ ...widget(spec), name: 'a' }));
  const [, { object }] = configurationsOf(judgeOf(compile(objects)).routing, { url: 'https://postern.test' });
  const forWidgets = object.webhooks.find(({ rules }) =>
    rules.some(({ apiGroups }) => apiGroups.includes('example.com')),
  );
  expect(forWidgets.matchConditions.map(({ name }) => name)).toContain('postern/prefilter-2');
  expect(calls(objects, [...widgets, ...widgets.map(inOtherGroup)])).toBe('- fail - - - fail');
});
