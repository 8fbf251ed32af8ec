import { expect, it } from 'vitest';
import { bindingTerms, namesOnlyExcluded } from '#compiler/webhook/terms.ts';
import { compile, mutation, policy } from '../../support/fixtures/manifests.ts';
import { has, is, isNot, lacks, mayDo, NAME, rule, term, where } from './fixtures.ts';

function termsOf(fields, make = policy, excluded = ['kube-system']) {
  const { validating, mutating } = compile(make('a', undefined, where(fields)));
  const [bound] = [...validating, ...mutating];
  return bindingTerms(bound, bound.bindings[0], excluded);
}

const ALL = { operations: ['*'] };

it.each([
  [
    'what policy and binding share',
    { rules: [rule('pods secrets', ALL)], bindingRules: [rule('pods')] },
    [term(rule('pods'))],
  ],
  ['nothing if they share nothing', { bindingRules: [rule('pods')] }, []],
  [
    'the selector of objects',
    { objects: [is('app', 'a')] },
    [term(rule('configmaps'), { objects: [[is('app', 'a')]] })],
  ],
  ['no other labels of the namespace than its name', { namespaces: [is('env', 'prod')] }, [term(rule('configmaps'))]],
  [
    'the namespaces that are not excluded',
    { namespaces: [is(NAME, 'kube-system', 'shop')] },
    [term(rule('configmaps'), { namespaces: [is(NAME, 'shop')] })],
  ],
  ['no second exclusion', { namespaces: [isNot(NAME, 'kube-system')] }, [term(rule('configmaps'))]],
  [
    'a requirement without values',
    { namespaces: [lacks(NAME)] },
    [term(rule('configmaps'), { namespaces: [lacks(NAME)] })],
  ],
  ['nothing in an excluded namespace', { namespaces: [is(NAME, 'kube-system')] }, []],
  [
    'the Nodes of such a binding',
    { rules: [rule('nodes')], namespaces: [is(NAME, 'kube-system')] },
    [term(rule('nodes', { scope: 'Cluster' }), { namespaces: [is(NAME, 'kube-system')] })],
  ],
])('the terms have %s', (_, fields, terms) => {
  expect(termsOf(fields)).toEqual(terms);
});

it.each([
  ['a validation', policy, ['*']],
  ['a mutation', mutation, ['CREATE', 'UPDATE', 'CONNECT']],
])('for all operations, %s gets %j', (_, make, operations) => {
  expect(termsOf({ rules: [rule('configmaps', ALL)] }, make)[0].rule.operations).toEqual(operations);
});

const without = (excluded, matchPolicy = 'Equivalent') => ({
  match: { excludeResourceRules: [excluded], matchPolicy },
});
const NAMED = { resourceNames: ['a'] };
const IS_A = "has(request.name) && request.name == 'a'";
const EVENTS = { rules: [rule('events')] };

it.each([
  ['a name', { rules: [rule('pods', NAMED)] }, { 'object-name': IS_A }],
  ['an exact version', { match: { matchPolicy: 'Exact' } }, { 'api-version': "request.resource.version == 'v1'" }],
  ['an exclusion, in each version', without(rule('configmaps', NAMED)), { 'not-excluded': `!(${IS_A})` }],
  ['an exclusion of other requests', without(rule('pods')), {}],
  [
    'an exclusion of a version that is not served',
    without(rule('configmaps', { ...NAMED, apiVersions: ['v1', 'v2'] })),
    { 'not-excluded': `!(request.resource.version in ['v1', 'v2'] && ${IS_A})` },
  ],
  [
    'an exclusion in a group that lacks the resource',
    without(rule('configmaps', { ...NAMED, apiGroups: ['', 'apps'] })),
    { 'not-excluded': `!(request.resource.version == 'v1' && ${IS_A})` },
  ],
  [
    'an exclusion of an unknown resource too',
    without(rule('configmaps widgets', NAMED)),
    { 'not-excluded': `!(request.resource.version == 'v1' && ${IS_A})` },
  ],
  [
    'an exact exclusion',
    without(rule('configmaps', NAMED), 'Exact'),
    {
      'api-version': "request.resource.version == 'v1'",
      'not-excluded': `!(request.resource.version == 'v1' && ${IS_A})`,
    },
  ],
  ['an exclusion of Events', { ...EVENTS, ...without(rule('events', NAMED)) }, { 'not-excluded': `!(${IS_A})` }],
  [
    'an exact exclusion of Events',
    { ...EVENTS, ...without(rule('events', NAMED), 'Exact') },
    {
      'api-version': "request.resource.version == 'v1'",
      'not-excluded': `!(request.resource.group == '' && request.resource.version == 'v1' && ${IS_A})`,
    },
  ],
  [
    'a match condition that cannot fail',
    { conditions: ['!request.dryRun', 'object.data.a == "b"'] },
    { c0: '!request.dryRun' },
  ],
  ['an access check, which the entry makes', { conditions: [mayDo('get')] }, {}],
  [
    'a policy whose missing param can deny',
    { conditions: ['!request.dryRun'], paramKind: { apiVersion: 'v1', kind: 'ConfigMap' } },
    {},
  ],
])('the conditions for %s', (_, fields, expected) => {
  const [{ conditions }] = termsOf(fields);

  expect(Object.fromEntries(conditions.map(({ name, expression }) => [name, expression]))).toEqual(expected);
});

it('a wildcard spares the traffic of the system, in any version', () => {
  const [{ conditions }] = termsOf({ rules: [rule('*', { apiGroups: ['*'], apiVersions: ['*'], ...ALL })] });

  expect(conditions).toEqual([
    { name: 'not-system-traffic', expression: expect.stringContaining("'leases'") },
    { name: 'not-a-joining-node', expression: expect.stringContaining("'csinodes'") },
  ]);
  expect(conditions[0].expression).not.toContain('version');
});

it.each([
  ['lists only excluded names', [has('env'), is(NAME, 'kube-system'), isNot(NAME, 'a')], true],
  ['lists another too', [is(NAME, 'kube-system', 'shop')], false],
  ['leaves them out', [isNot(NAME, 'kube-system')], false],
])('whether a binding that %s is only for excluded namespaces', (_, namespaces, expected) => {
  const [bound] = compile(policy('a', undefined, where({ namespaces }))).validating;

  expect(namesOnlyExcluded(bound, bound.bindings[0], ['kube-system'])).toBe(expected);
});

it('a match condition that does not compile stays out of the webhook, which the API server would refuse', () => {
  const [valid] = compile(policy('a')).validating;
  const matchConditions = [{ name: 'a', expression: { source: 'request.operation == 1', error: 'no overload' } }];

  expect(bindingTerms({ ...valid, matchConditions }, valid.bindings[0], [])[0].conditions).toEqual([]);
});
