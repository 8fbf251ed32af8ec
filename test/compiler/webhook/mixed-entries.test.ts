/** Mutations of both failure policies share a call, and an outage refuses only what those with `Fail` need. */
import { describe, expect, it } from 'vitest';
import { planRouting, uncoveredBindings } from '#compiler/webhook';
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

  it.each([
    ['that needs all patches', mixed, having(''), ['fail']],
    ['that needs only a patch that may fail', mixed, having('ac'), ['ignore']],
    ['that needs only a patch that must not fail', mixed, having('ab'), ['fail']],
    ['that needs none', mixed, having('abc'), []],
    ["in postern's namespace that needs patches", mixed, having('b', 'postern'), ['ignore']],
    ["in postern's namespace that needs none", mixed, having('abc', 'postern'), []],
    ["in postern's namespace that needs the only patch", failing, having('', 'postern'), ['ignore']],
    ["in postern's namespace that has the only patch", failing, having('a', 'postern'), []],
    ['elsewhere that needs the only patch', failing, having(''), ['fail']],
  ])('%s', (_, judge, request, calls) => {
    for (const phase of ['mutate', 'late']) expect(judge.sent(request, phase)).toEqual({ calls, errors: [] });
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
  ['reads its namespace', around(READS_NAMESPACE), {}, false],
  ['asks for rights', around({ value: "string(authorizer.path('/').check('get').allowed())" }), {}, false],
  ['asks a registry', around({ value: "images.digest('nginx')" }), {}, false],
  ['has its params in the cluster', around(withParam(SETTINGS)), {}, false],
  ['is for a custom kind', [...around(), marking('d', 'Ignore', { spec: WIDGETS })], {}, false],
  ['has no prefilter', around(), { prefilter: false }, false],
])('whether an `Ignore` mutation that %s shares the call', (_, manifests, options, isMixed) => {
  const compiled = compile(manifests);
  const { routing } = planRouting([compiled], { ...OPTIONS, ...options });

  expect(routing.entries.some((entry) => entry.isMixed)).toBe(isMixed);
  expect(uncoveredBindings(routing, compiled)).toEqual([]);
});

it('a mutation that must not run twice stays out of a mixed entry', () => {
  const compiled = compile([...around(), marking('d', 'Fail', NEVER)]);
  const { routing } = planRouting([compiled], OPTIONS);

  expect(routing.entries.map(({ name }) => name)).toEqual(['never', 'ifneeded']);
  expect(uncoveredBindings(routing, compiled)).toEqual([]);
});

it('a mixed entry does not cover an `Ignore` mutation that has begun to read facts', () => {
  const { routing } = planRouting([compile(around())], OPTIONS);

  expect(uncoveredBindings(routing, compile(around(READS_NAMESPACE)))).toEqual(['b']);
});
