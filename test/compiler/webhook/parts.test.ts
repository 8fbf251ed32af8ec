import { expect, it } from 'vitest';
import { filteredParts, keptConditions } from '#compiler/webhook/parts.ts';
import { NOT_EXCLUDED } from '#engine/webhook';
import { entry, rule } from './fixtures.ts';

const USUAL = 'validation.policy.admission.k8s.io';
const shard = (texts, more) => ({ conditions: texts.map((text) => ({ text })), ...more });
const BOTH = { closed: [shard(['a'])], open: [shard(['b'])] };
const namesOf = (conditions) => conditions.map(({ name }) => name);

it.each([
  ['an exact filter', 'validate', true, [`Fail postern-object-violates-a-policy.${USUAL}`, `Ignore ${USUAL}`]],
  [
    'another filter',
    'validate',
    false,
    [`Fail postern-object-violates-a-policy-or-needs-a-check.${USUAL}`, `Ignore ${USUAL}`],
  ],
  [
    'a mutation, whose open webhook comes first',
    'mutate',
    true,
    [`Ignore ${USUAL}`, `Ignore own-namespace.${USUAL}`, `Fail postern-object-needs-a-patch.${USUAL}`],
  ],
])('the webhooks of %s', (_, phase, isExact, expected) => {
  expect(
    filteredParts(entry({ phase }), BOTH, isExact, []).map(({ name, failurePolicy }) => `${failurePolicy} ${name}`),
  ).toEqual(expected);
});

it('a shard has its own name and rules, and one without conditions has no webhook', () => {
  const open = [shard(['a', 'b'], { name: 'pods', rules: [rule('pods')] }), shard([])];

  expect(filteredParts(entry(), { closed: [], open }, true, [])).toStrictEqual([
    {
      name: `for-pods.${USUAL}`,
      failurePolicy: 'Ignore',
      rules: [rule('pods')],
      matchConditions: [
        { name: 'postern/prefilter', expression: 'a' },
        { name: 'postern/prefilter-2', expression: 'b' },
      ],
    },
  ]);
});

it('a filter keeps the conditions that the function does not test again', () => {
  const matchConditions = [
    { name: NOT_EXCLUDED, expression: 'a' },
    { name: 'access', expression: 'b' },
    { name: 'other', expression: 'c' },
  ];

  expect(namesOf(keptConditions(entry({ webhook: { matchConditions }, checks: { access: ['b'] } })))).toEqual([
    NOT_EXCLUDED,
    'access',
  ]);
});
