import { expect, it } from 'vitest';
import { namespaceSets, splitRequests, termsOfShare } from '#compiler/webhook/order/split-requests.ts';
import { digestOfChecks, entryName } from '#engine/webhook';
import { mutation } from '../../../support/fixtures/manifests.ts';
import { boundOf, has, is, NO_CHECKS, namesIn, rule, term, where } from '../fixtures.ts';

const checks = (...namespace) => ({ namespace, access: [] });

it.each([
  ['independent labels', [checks(has('a')), checks(has('b'))], [2, 1, 1, 0]],
  ['values of one label', [checks(is('a', 'x')), checks(is('a', 'y'))], [1, 1, 0]],
])('%s divide the namespaces into sets in which so many selectors hold', (_, selectors, counts) => {
  expect(namespaceSets(selectors).map(({ holding }) => holding.length)).toEqual(counts);
});

const on = (name, fields) => mutation(name, undefined, where(fields));
const PROD = { namespaces: [is('env', 'prod')] };
const AGAIN = { reinvocationPolicy: 'IfNeeded' };

/** Joins the mutations, and describes each entry as `<name> <selector> <scope> <reinvocation>: <bindings>`. */
function split(manifests) {
  const selector = checks(is('env', 'prod'));
  const plan = {
    scope: {},
    reinvocationPolicy: 'Never',
    checks: NO_CHECKS,
    bound: boundOf(manifests),
    splitBy: [selector],
  };

  return splitRequests([plan]).map((one) => {
    const { scope, repeats } = one.share;
    const words = [
      entryName(one.scope).replace(digestOfChecks(selector), 'env'),
      one.checks.namespace[0]?.operator,
      scope,
      one.reinvocationPolicy,
      repeats && 'repeats',
    ];
    return `${words.filter(Boolean).join(' ')}: ${namesIn(one)}`;
  });
}

it.each([
  ['without a selector', [on('a')], ['Never: a']],
  ['that are all reinvoked', [on('a', AGAIN)], ['IfNeeded: a']],
  [
    'with a selector, of which one is reinvoked',
    [on('a'), on('b', PROD), on('c', AGAIN)],
    ['checked-env In Namespaced Never: a b c', 'not-env NotIn Namespaced Never: a c', 'ifneeded IfNeeded repeats: c'],
  ],
  [
    'for objects without a namespace',
    [on('a', PROD), on('b', { rules: [rule('nodes', { scope: 'Cluster' })] })],
    ['checked-env In Namespaced Never: a', 'checked-env Cluster Never: b'],
  ],
])('the webhooks of joined mutations %s', (_, manifests, expected) => {
  expect(split(manifests)).toEqual(expected);
});

it('an entry that is not joined stays, and counts as a call', () => {
  const plan = { scope: {}, checks: NO_CHECKS, bound: boundOf(on('a')) };

  expect(splitRequests([plan, { ...plan, splitBy: [] }]).map(({ share }) => share)).toEqual([undefined, { call: 1 }]);
});

it.each([
  { given: rule('pods'), scope: undefined, scopes: ['*'] },
  { given: rule('*'), scope: undefined, scopes: ['*'] },
  { given: rule('pods'), scope: 'Namespaced', scopes: ['*'] },
  { given: rule('pods'), scope: 'Cluster', scopes: [] },
  { given: rule('*'), scope: 'Cluster', scopes: ['Cluster'] },
  { given: rule('*', { scope: 'Cluster' }), scope: 'Cluster', scopes: ['Cluster'] },
  { given: rule('*', { scope: 'Cluster' }), scope: 'Namespaced', scopes: [] },
])('a share for $scope gets $given.resources of the scope $given.scope as $scopes', ({ given, scope, scopes }) => {
  expect(termsOfShare([term(given)], { scope }).map((one) => one.rule.scope)).toEqual(scopes);
});

it.each([
  ['the first call tests the object', undefined, ['object', 'request']],
  ['its repetition does not', true, ['request']],
])('%s', (_, repeats, names) => {
  const conditions = ['object', 'request'].map((name) => ({ name, expression: `has(${name}.kind)` }));

  expect(termsOfShare([term(rule('pods'), { conditions })], { repeats })[0].conditions.map(({ name }) => name)).toEqual(
    names,
  );
});
