/** Mutations of both failure policies share a call, and an outage refuses only what those with `Fail` need. */
import { describe, expect, it } from 'vitest';
import { configurationsOf, hasGuards, planRouting, uncoveredBindings } from '#compiler/webhook';
import { parseCaller } from '#engine/webhook';
import { compile, inEnv, mutation, object, requestOf, withParam } from '../../support/fixtures/manifests.ts';
import { judgeOf } from '../prefilter/judge.ts';
import { rule } from './fixtures.ts';

const OPTIONS = { failClosed: true, prefilter: true, mutateFirst: true, kubernetes: '1.34' };

/** Sets the annotation `name` where it is missing. */
function marking(name, failurePolicy, { value = "'x'", spec, ...more } = {}) {
  const matchConditions = [{ name: 'needed', expression: `!object.metadata.?annotations[?'${name}'].hasValue()` }];
  return mutation(name, value, {
    ...more,
    spec: { failurePolicy, reinvocationPolicy: 'IfNeeded', matchConditions, ...spec },
  });
}
const around = (middle) => [marking('a', 'Fail'), marking('b', 'Ignore', middle), marking('c', 'Fail')];

function having(names, namespace = 'shop') {
  const annotations = Object.fromEntries([...names].map((name) => [name, 'x']));
  return requestOf(object('ConfigMap', 'map', namespace, { annotations }));
}

describe('the calls for a ConfigMap', () => {
  const mixed = judgeOf(compile(around()), OPTIONS);
  const failing = judgeOf(compile([marking('a', 'Fail')]), OPTIONS);

  // These are the calls in an outage, sorted by name. After a call that succeeds, the guard sees the patched object.
  it.each([
    ['that needs all patches', mixed, having(''), ['fail', 'ignore']],
    ['that needs only a patch that may fail', mixed, having('ac'), ['ignore']],
    ['that needs only a patch that must not fail', mixed, having('ab'), ['fail', 'ignore']],
    ['that needs none', mixed, having('abc'), []],
    ["in postern's namespace that needs patches", mixed, having('b', 'postern'), ['ignore']],
    ["in postern's namespace that needs none", mixed, having('abc', 'postern'), []],
    ["in postern's namespace that needs the only patch", failing, having('', 'postern'), ['ignore']],
    ["in postern's namespace that has the only patch", failing, having('a', 'postern'), []],
    ['elsewhere that needs the only patch', failing, having(''), ['fail']],
  ])('%s', (_, judge, request, calls) => {
    for (const phase of ['mutate', 'late']) expect(judge.sent(request, phase)).toEqual({ calls, errors: [] });
  });

  it('go first to all policies, and then to those with `Fail`', () => {
    for (const webhooks of [mixed.webhooks.mutate, mixed.webhooks.late])
      expect(webhooks.map(({ clientConfig }) => clientConfig.url)).toEqual([
        'https://postern.test/mutate',
        'https://postern.test/mutate/guard.fail',
      ]);
  });

  it('agree with what `status` says of an outage', () => {
    expect(mixed.outage).toEqual({ refusesViolators: [], refusesAll: ['a', 'c'], skips: ['b'] });
  });
});

const SETTINGS = { name: 'settings', namespace: 'shop' };
const NEVER = { spec: { reinvocationPolicy: 'Never' } };
const READS_NAMESPACE = { value: 'namespaceObject.metadata.name' };
const WIDGETS = { matchConstraints: { resourceRules: [rule('widgets', { apiGroups: ['example.com'] })] } };

it.each([
  ['needs only the request', around(), {}, true],
  ['has its params in the bundle', [...around(withParam(SETTINGS)), object('ConfigMap', 'settings', 'shop')], {}, true],
  ['shares a selector', [marking('a', 'Fail', inEnv('prod')), marking('b', 'Ignore', inEnv('prod'))], {}, true],
  ['has another selector', around(inEnv('prod')), {}, true],
  ['must not run twice', around(NEVER), {}, false],
  ['reads its namespace', around(READS_NAMESPACE), {}, true],
  ['asks for rights', around({ value: "string(authorizer.path('/').check('get').allowed())" }), {}, true],
  ['asks a registry', around({ value: "images.digest('nginx')" }), {}, true],
  ['has its params in the cluster', around(withParam(SETTINGS)), {}, true],
  ['is for a custom kind', [...around(), marking('d', 'Ignore', { spec: WIDGETS })], {}, true],
  ['has no prefilter', around(), { prefilter: false }, true],
  ['is answered by an older function', around(), { lacksGuards: true }, false],
  ['runs after the webhooks of others', around(), { mutateFirst: false }, false],
  ['is in a cluster without match conditions', around(), { kubernetes: '1.26' }, false],
  [
    'is for another kind than those with `Fail`',
    [marking('a', 'Fail'), marking('d', 'Ignore', { spec: WIDGETS })],
    {},
    false,
  ],
])('whether an `Ignore` mutation that %s shares the call', (_, manifests, options, isMixed) => {
  const compiled = compile(manifests);
  const { routing } = planRouting([compiled], { ...OPTIONS, ...options });

  expect(routing.entries.some((entry) => entry.isMixed)).toBe(isMixed);
  expect(hasGuards(routing.entries)).toBe(isMixed);
  expect(uncoveredBindings(routing, compiled)).toEqual([]);
});

it('a mutation that must not run twice stays out of a mixed entry', () => {
  const compiled = compile([...around(), marking('d', 'Fail', NEVER)]);
  const { routing } = planRouting([compiled], OPTIONS);

  expect(routing.entries.map(({ name }) => name)).toEqual(['never', 'ifneeded']);
  expect(uncoveredBindings(routing, compiled)).toEqual([]);
});

it('a mixed entry covers an `Ignore` mutation that has begun to read facts', () => {
  const { routing } = planRouting([compile(around())], OPTIONS);

  expect(uncoveredBindings(routing, compile(around(READS_NAMESPACE)))).toEqual([]);
});

it.each([true, false])('the URLs say which call a guard follows, with prefilter: %s', (prefilter) => {
  const { routing } = planRouting([compile([...around(), marking('d', 'Fail', NEVER)])], { ...OPTIONS, prefilter });
  const [{ object: first }] = configurationsOf(routing, { url: 'https://postern.test', routing: 'abc' });
  const callers = first.webhooks.map(({ clientConfig }) => parseCaller(clientConfig.url.split('/').at(-1)));

  expect(callers.filter(({ entry }) => entry.includes('ifneeded'))).toEqual([
    { routing: 'abc', failsOpen: true, isGuarded: true, entry: 'ifneeded' },
    { routing: 'abc', failsOpen: false, entry: 'guard.fail.ifneeded' },
  ]);
  expect(callers.filter(({ isGuarded }) => isGuarded)).toHaveLength(1);
});

it.each([
  ['Ignore', []],
  ['Fail', ['fail']],
])('with %s, a `posternNeedsPatch` that reads the namespace makes the late calls %j', (failurePolicy, late) => {
  const expression = "'team' in namespaceObject.metadata.labels && !has(object.metadata.labels)";
  const spec = {
    failurePolicy,
    reinvocationPolicy: 'IfNeeded',
    variables: [{ name: 'posternNeedsPatch', expression }],
  };
  const judge = judgeOf(compile([mutation('team', "'x'", { spec })]), OPTIONS);

  expect(judge.sent(having(''), 'mutate').calls).toEqual([failurePolicy.toLowerCase()]);
  expect(judge.webhooks.late.length > 0 ? judge.sent(having(''), 'late').calls : []).toEqual(late);
});
