import { expect, it } from 'vitest';
import { filterOf } from '#compiler/webhook/filter.ts';
import { has, is, NAME, rule, term } from './fixtures.ts';

const when = (expression) => ({ conditions: [{ name: expression, expression }] });
const [PODS, SECRETS] = [rule('pods'), rule('secrets')];
const isFor = (resource) => `request.resource.resource == '${resource}' && !has(request.subResource)`;
const anyMatches = (...texts) => [
  { name: 'some-policy-matches', expression: texts.map((text) => `(${text})`).join(' ||\n') },
];

it.each([
  ['none for rules alone', [term(PODS), term(SECRETS)], []],
  ['those that all terms have', [term(PODS, when('a')), term(SECRETS, when('a'))], when('a').conditions],
  [
    'none that a wider term makes needless',
    [term(PODS, when('a')), term(rule('pods secrets')), term(rule('nodes', { operations: ['UPDATE'] }))],
    [],
  ],
  ['one for two alternatives', [term(PODS, when('a')), term(PODS, when('b'))], anyMatches('a', 'b')],
  [
    'one that lets an unconditional rule through',
    [term(PODS, when('a')), term(SECRETS)],
    anyMatches(isFor('secrets'), `${isFor('pods')} && a`),
  ],
  [
    'a test of the operation and the group only where they differ',
    [term(PODS, when('a')), term(rule('pods', { operations: ['UPDATE'], apiGroups: ['apps'] }), when('b'))],
    anyMatches(
      "request.operation == 'CREATE' && request.resource.group == '' && a",
      "request.operation == 'UPDATE' && request.resource.group == 'apps' && b",
    ),
  ],
])('the conditions of a webhook are %s', (_, terms, conditions) => {
  expect(filterOf(terms).conditions).toEqual(conditions);
});

const SHOP = is(NAME, 'shop');
const APP = [has('app')];

it('what all terms require becomes a selector, and no condition', () => {
  const selected = { namespaces: [SHOP], objects: [APP] };

  expect(filterOf([term(PODS, selected), term(SECRETS, selected)])).toEqual({
    rules: [rule('pods secrets')],
    namespaces: [SHOP],
    object: APP,
    conditions: [],
  });
});

it('what only one term requires becomes a condition', () => {
  const { namespaces, object, conditions } = filterOf([
    term(PODS, { namespaces: [SHOP], objects: [APP] }),
    term(SECRETS, { namespaces: [is(NAME, 'tools')], objects: [[has('tier')]] }),
  ]);

  expect({ namespaces, object }).toEqual({ namespaces: [], object: [] });
  expect(conditions[0].expression).toMatch(/'pods'.*'shop'.*'app' in .*\n.*'secrets'.*'tools'.*'tier' in /);
});

it('a second selector for objects becomes a condition', () => {
  const { object, conditions } = filterOf([term(PODS, { objects: [APP, [has('tier')]] })]);

  expect(object).toEqual(APP);
  expect(conditions).toEqual([{ name: 'object-labels', expression: expect.stringMatching(/^(?!.*'app').*'tier' in/) }]);
});
