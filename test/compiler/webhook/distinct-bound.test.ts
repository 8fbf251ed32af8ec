import { expect, it } from 'vitest';
import { distinctBound } from '#compiler/webhook/distinct-bound.ts';
import { add, patching, policy } from '../../support/fixtures/manifests.ts';
import { boundOf, namesIn, rule, where } from './fixtures.ts';

const writing = (field) => patching('a', add(`/data/${field}`, "'x'"));

it.each([
  ['another expression', policy('a', 'true'), policy('a', 'false'), false, 1],
  ['another rule', policy('a'), policy('a', undefined, where({ rules: [rule('pods')] })), false, 2],
  [
    'another version in a rule that it leaves out',
    policy('a'),
    policy(
      'a',
      undefined,
      where({ rules: [rule('configmaps'), rule('pods', { apiVersions: ['*'] })], bindingRules: [rule('configmaps')] }),
    ),
    false,
    2,
  ],
  ['another patched field', writing('x'), writing('y'), false, 1],
  ['another patched field, if the order is kept', writing('x'), writing('y'), true, 2],
])('the copies of a binding in a revision with %s', (_, before, after, isOrdered, count) => {
  const [first, second] = [...boundOf(before), ...boundOf(after)];
  const kept = distinctBound([first, second], isOrdered);

  expect(kept).toHaveLength(count);
  expect(kept).toContain(second);
});

it('sorts by name', () => {
  const bound = distinctBound(
    ['b', 'c', 'a'].flatMap((name) => boundOf(policy(name))),
    false,
  );

  expect(namesIn({ bound })).toBe('a b c');
});
