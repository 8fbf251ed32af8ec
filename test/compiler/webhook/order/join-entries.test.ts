import { expect, it } from 'vitest';
import { planEntries } from '#compiler/webhook/entries.ts';
import { joinEntries } from '#compiler/webhook/order/join-entries.ts';
import { digestOfChecks, entryName } from '#engine/webhook';
import { add, mutation, patching } from '../../../support/fixtures/manifests.ts';
import { boundOf, has, mayDo, namesIn, rule, where, withBinding } from '../fixtures.ts';

const on = (name, fields) => mutation(name, undefined, where(fields));
const labelled = (name, fields) => on(name, { namespaces: [has(name)], ...fields });
const AGAIN = { reinvocationPolicy: 'IfNeeded' };
const IGNORING = { failurePolicy: 'Ignore' };

/** Like `not-b: all a, by a`: the name of each entry, its bindings, and the labels by which its requests will be split. */
function joined(manifests, mostWebhooks = 16) {
  const bound = boundOf(manifests);
  const labels = new Map(bound.map(({ checks, binding }) => [digestOfChecks(checks), binding.name]));

  return joinEntries(planEntries(bound), { mostWebhooks, exceptions: [] }).map((plan) => {
    const name = entryName(plan.scope).replace(/(?<=-)\w+/g, (digest) => labels.get(digest));
    const split = plan.splitBy
      ? `, by ${plan.splitBy
          .map(({ namespace }) => namespace[0].key)
          .sort()
          .join(' ')}`
      : '';
    return `${name}: ${namesIn(plan).split(' ').sort().join(' ')}${split}`;
  });
}

it.each([
  ['one entry stays', [labelled('a')], ['checked-a: a']],
  ['selectors and reinvocations are joined', [on('all'), labelled('a'), labelled('b', AGAIN)], [': a all b, by a b']],
  [
    'failure policies are not',
    [on('all'), labelled('a'), labelled('b', IGNORING)],
    ['fail: a all, by a', 'ignore.checked-b: b'],
  ],
  [
    'nor is a selector of Namespaces',
    [on('all'), labelled('a', { rules: [rule('pods'), rule('namespaces')] })],
    ['not-a: all, by ', 'never.only-a: a'],
  ],
  [
    'nor an access check',
    [on('all'), labelled('a', { conditions: [mayDo('get')] })],
    ['not-a: all, by ', 'never.only-a: a'],
  ],
  [
    'what stays apart keeps its reinvocation, and leaves no empty entry',
    [labelled('a', { rules: [rule('namespaces')] }), labelled('b', { rules: [rule('namespaces')], ...AGAIN })],
    ['never.only-a: a', 'ifneeded.only-b: b'],
  ],
  [
    'nor a selector of a policy that also has a binding without one',
    [withBinding(labelled('a'), 'all', where())],
    ['not-a: all, by ', 'never.only-a: a'],
  ],
])('%s', (_, manifests, expected) => {
  expect(joined(manifests)).toEqual(expected);
});

it.each([
  ['a', 'm'],
  ['z', 'm'],
  ['m', 'a'],
])('with room for one selector, that of %s is joined, whose order with %s matters', (dependent, other) => {
  const writing = (name, fields) => patching(name, add('/data/pool', "'x'"), where(fields));
  const others = [...'bcd'].map((name) => labelled(name));
  const [first] = joined([writing(other), writing(dependent, { namespaces: [has(dependent)] }), ...others], 2);

  expect(first.split(', by ')[1]).toBe(dependent);
});
