import { expect, it } from 'vitest';
import { planEntries } from '#compiler/webhook/entries.ts';
import { acceptsExpression, plainEntries } from '#compiler/webhook/plain-entry.ts';
import { mutation, policy } from '../../support/fixtures/manifests.ts';
import { boundOf, has, is, isNot, mayDo, NAME, NO_CHECKS, rule, SETTINGS, term, times, where } from './fixtures.ts';

const OPTIONS = { ...SETTINGS, timeoutSeconds: 7, kubernetes: undefined, customResources: [] };
const OUTSIDE = isNot(NAME, 'kube-system');
const planWith = (terms, more) => ({
  ...planEntries(boundOf(policy('a')))[0],
  bound: [{ ...boundOf(policy('a'))[0], terms }],
  ...more,
});
const webhookOf = (terms, options) =>
  plainEntries('validate', [planWith(terms)], { ...OPTIONS, ...options })[0].webhook;
const when = (...expressions) => expressions.map((expression) => ({ name: 'own', expression }));

it('a plain entry has these fields and no others, because its JSON gives the routing its id', () => {
  expect(JSON.stringify(plainEntries('validate', planEntries(boundOf(policy('a'))), OPTIONS))).toBe(
    JSON.stringify([
      {
        phase: 'validate',
        name: '',
        checks: NO_CHECKS,
        terms: [term(rule('configmaps'))],
        webhook: {
          name: 'validation.policy.admission.k8s.io',
          rules: [rule('configmaps', { scope: undefined })],
          matchPolicy: 'Equivalent',
          namespaceSelector: { matchExpressions: [OUTSIDE] },
          failurePolicy: 'Fail',
          timeoutSeconds: 7,
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
        },
      },
    ]),
  );
});

it('a mutating webhook has the selectors, access checks, scope and reinvocation of its policies', () => {
  const fields = {
    rules: [rule('pods', { scope: 'Namespaced' })],
    namespaces: [is('env', 'prod')],
    objects: [has('app')],
    conditions: ['!request.dryRun', mayDo('get')],
    reinvocationPolicy: 'IfNeeded',
  };
  const [{ webhook }] = plainEntries('mutate', planEntries(boundOf(mutation('a', undefined, where(fields)))), OPTIONS);

  expect(webhook).toMatchObject({
    rules: [{ scope: 'Namespaced' }],
    namespaceSelector: { matchExpressions: [OUTSIDE, is('env', 'prod')] },
    objectSelector: { matchExpressions: [has('app')] },
    matchConditions: [{ name: 'c1' }, { name: 'c0' }],
    reinvocationPolicy: 'IfNeeded',
  });
});

it.each([
  ['its own name', { scope: { only: 'x'.repeat(145) } }, `only-${'x'.repeat(145)}`],
  ['a number if that is too long', { scope: { only: 'x'.repeat(146) } }, 'webhook-2'],
  ['a number if others can have that too', { scope: { only: 'x' }, share: { call: 0 } }, 'webhook-2'],
])('a second webhook has %s', (_, fields, prefix) => {
  const plans = [planWith([term(rule('pods'))]), planWith([term(rule('pods'))], fields)];
  const [, second] = plainEntries('validate', plans, OPTIONS);

  expect(second.webhook.name).toBe(`${prefix}.validation.policy.admission.k8s.io`);
  expect(second.share).toEqual(fields.share);
});

it.each([
  ['8,000 characters', when('a'.repeat(4_000), 'b'.repeat(4_000)), {}, ['own', 'own-1']],
  ['one more', when('a'.repeat(4_000), 'b'.repeat(4_001)), {}, undefined],
  [
    'one more, of which one spares the system',
    [...when('a'.repeat(8_000)), { name: 'not-system-traffic', expression: 'b' }],
    {},
    ['not-system-traffic'],
  ],
  ['a function that the cluster lacks', when("isSemver('1')", 'true'), { kubernetes: '1.30' }, ['own']],
  ['a cluster that has no conditions', when('a'), { lacks: 'conditions' }, undefined],
])('the conditions that stay of %s', (_, conditions, options, names) => {
  const { matchConditions } = webhookOf([term(rule('pods'), { conditions })], options);

  expect(matchConditions?.map(({ name }) => name)).toEqual(names);
});

it.each([
  ['a shared selector stays', [[has('app')]]],
  ['no empty selector appears', []],
])('if the conditions are too long, %s in the terms', (_, objects) => {
  const plan = planWith([term(rule('pods'), { objects, conditions: when('a'.repeat(8_001)) })]);

  expect(plainEntries('validate', [plan], OPTIONS)[0].terms).toEqual([term(rule('pods'), { objects })]);
});

it('leaves room among the 64 conditions for one more, and for each carried check', () => {
  const terms = [term(rule('pods'), { conditions: when(...times(70, String)) })];
  const [asking] = boundOf(policy('a', mayDo('get')));
  const plan = planWith(terms, { scope: { asks: 'x' }, bound: [{ ...asking, terms }] });
  const [{ webhook, carried }] = plainEntries('validate', [plan], OPTIONS);

  expect(webhookOf(terms).matchConditions).toHaveLength(63);
  expect([webhook.matchConditions.length, carried.length]).toEqual([62, 1]);
});

it.each([
  [undefined, true],
  ['1.34', true],
  ['1.33', false],
])('whether Kubernetes %s takes a function that needs 1.34', (kubernetes, expected) => {
  expect(acceptsExpression(kubernetes, "isSemver('1')")).toBe(expected);
});

it('the name of an entry tells the function what the cluster cannot check', () => {
  expect(plainEntries('validate', [planWith([term(rule('pods'))])], { ...OPTIONS, lacks: 'selectors' })[0].name).toBe(
    'lacks-selectors',
  );
});
