import { describe, expect, it } from 'vitest';
import { uncoveredBindings } from '#compiler/webhook/covers.ts';
import { planRouting } from '#compiler/webhook/routing.ts';
import { digestOfChecks } from '#engine/webhook';
import { compile, mutation, policy } from '../../support/fixtures/manifests.ts';
import { boundOf, entry, has, is, lacks, NAME, rule, SETTINGS, term, where } from './fixtures.ts';

const on = (fields, expression) => policy('a', expression, where(fields));
const PROD = { namespaces: [is('env', 'prod')] };
const SHOP = { namespaces: [is(NAME, 'shop')] };
const APP = { objects: [has('app')] };
const REAL = { conditions: ['!request.dryRun'] };
const UPDATES = { operations: ['UPDATE'] };

function uncovered(before, after, options = {}) {
  const { routing } = planRouting([compile(before)], { failClosed: true, ...options });
  return uncoveredBindings(routing, compile(after));
}

it.each([
  ['another expression', on(), on({}, 'false')],
  ['fewer resources', on({ rules: [rule('configmaps pods')] }), on()],
  [
    'one rule for two',
    on({ rules: [rule('pods'), rule('secrets'), rule('nodes', UPDATES)] }),
    on({ rules: [rule('pods secrets')] }),
  ],
  ['a selector for namespaces', on(), on(PROD)],
  ['the same selector', on(PROD), on(PROD, 'false')],
  ['a named namespace', on(), on(SHOP)],
  [
    'a further selector and condition',
    on({ ...SHOP, ...REAL }),
    on({ ...SHOP, ...APP, conditions: ['!request.dryRun', 'has(request.name)'] }),
  ],
  ['a binding that matches nothing', mutation('b'), on({ bindingRules: [rule('pods')] })],
])('the webhooks serve a revision with %s', (_, before, after) => {
  expect(uncovered(before, after)).toEqual([]);
});

it.each([
  ['a further rule', on(), on({ rules: [rule('configmaps'), rule('pods')] })],
  ['a version in place of all', on({ rules: [rule('configmaps', { apiVersions: ['*'] })] }), on()],
  ['another selector for namespaces', on(PROD), on({ namespaces: [is('env', 'test')] })],
  ['no named namespace', on(SHOP), on()],
  ['no selector for objects', on(APP), on()],
  ['only one of two conditions', on({ conditions: ['!request.dryRun', 'has(request.name)'] }), on(REAL)],
  ['another condition', on(REAL), on({ conditions: ['has(request.name)'] })],
  ['another failure policy', on(), on({ failurePolicy: 'Ignore' })],
  ['another reinvocation policy', mutation('a'), mutation('a', undefined, where({ reinvocationPolicy: 'IfNeeded' }))],
  ['a first validation', mutation('a'), on()],
  ['another expression than the filter has', on(), on({}, 'has(object.data)'), { prefilter: true }],
])('a revision with %s needs a sync', (_, before, after, options = {}) => {
  expect(uncovered(before, after, options)).toEqual(['a']);
});

it('a filter serves the bindings that it was made for', () => {
  expect(uncovered([on(), policy('b', 'false')], on(), { prefilter: true })).toEqual([]);
});

it('a binding that two calls would evaluate is not covered', () => {
  const compiled = compile(on());
  const { routing } = planRouting([compiled], {});

  expect(uncoveredBindings({ ...routing, entries: [...routing.entries, ...routing.entries] }, compiled)).toEqual(['a']);
});

describe('entries that share a call', () => {
  const share = (more, { namespaces = [], rules = [rule('configmaps')], name = '', ...webhook } = {}) =>
    entry({
      phase: 'mutate',
      name,
      share: { call: 0, ...more },
      checks: { namespace: namespaces, access: [] },
      terms: rules.map((one) => term(one)),
      webhook,
    });
  const half = (requirement, more, webhook) =>
    share({ scope: 'Namespaced', ...more }, { namespaces: [requirement], ...webhook });
  const HALVES = [half(has('env')), half(lacks('env'))];
  const AGAIN = { reinvocationPolicy: 'IfNeeded' };
  const NODES = { rules: [rule('nodes', { scope: 'Cluster' })] };

  it.each([
    ['have all namespaces', HALVES, {}, true],
    ['lack some', [HALVES[0]], {}, false],
    ['have those of the binding', [HALVES[0]], PROD, true],
    ['are two calls', [HALVES[0], half(lacks('env'), { call: 1 })], {}, false],
    ['have two failure policies', [HALVES[0], half(lacks('env'), {}, { failurePolicy: 'Ignore' })], {}, false],
    ['lack a rule in one half', [HALVES[0], half(lacks('env'), {}, { rules: [rule('pods')] })], {}, false],
    ['are not reinvoked, although the policy is', HALVES, AGAIN, false],
    ['repeat such a policy', [...HALVES, share({ repeats: true }, AGAIN)], AGAIN, true],
    ['repeat another one', [...HALVES, share({ repeats: true }, AGAIN)], {}, false],
    ['only repeat it', [share({ repeats: true }, AGAIN)], AGAIN, false],
    ['lack the objects without a namespace', HALVES, NODES, false],
    ['have only those', [share({ scope: 'Cluster' }, NODES)], NODES, true],
  ])('that %s', (_, entries, fields, isCovered) => {
    const compiled = compile(mutation('a', undefined, where(fields)));

    expect(uncoveredBindings({ ...SETTINGS, entries }, compiled)).toEqual(isCovered ? [] : ['a']);
  });

  it.each([
    ['Nodes', ['nodes'], true, true],
    ['Namespaces', ['nodes', 'namespaces'], true, false],
    ['Namespaces, whose labels the function matches', ['nodes', 'namespaces'], false, true],
  ])('that take a selector as matched for %s', (_, resources, isChecked, isCovered) => {
    const rules = resources.map((resource) => rule(resource, { scope: 'Cluster' }));
    const manifests = mutation('a', undefined, where({ rules, ...PROD }));
    const name = isChecked ? `checked-${digestOfChecks(boundOf(manifests)[0].checks)}` : '';
    const entries = [share({ scope: 'Cluster' }, { rules, name })];

    expect(uncoveredBindings({ ...SETTINGS, entries }, compile(manifests))).toEqual(isCovered ? [] : ['a']);
  });
});
