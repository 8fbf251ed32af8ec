import { expect, it } from 'vitest';
import { sortEntries } from '#compiler/webhook/order/sort-entries.ts';
import { add, patching } from '../../../support/fixtures/manifests.ts';
import { boundOf, has, namesIn, rule, where } from '../fixtures.ts';

const writing = (name, path = '/data/pool', fields = {}) => patching(name, add(path, "'x'"), where(fields));
const LABEL = '/metadata/labels/app';
const SELECTS = { objects: [has('app')] };

/** Sorts entries such as `a c | b`, and writes the result in the same way, with the range of each entry that is split. */
function sorted(entries, manifests, { maySplit = true, scope = {} } = {}) {
  const all = boundOf(manifests);
  const plans = entries
    .split(' | ')
    .map((names) => ({ scope, bound: all.filter(({ binding }) => names.split(' ').includes(binding.name)) }));
  const describeRange = (range) => (range ? ` (${range.from ?? ''}..${range.before ?? ''})` : '');
  return sortEntries(plans, [], maySplit)
    .map((plan) => namesIn(plan) + describeRange(plan.scope.range))
    .join(' | ');
}

const ABC = [...'abc'].map((name) => writing(name));

it.each([
  ['independent entries keep their order', 'b | a', [writing('a'), writing('b', '/data/disk')], 'b | a'],
  ['dependent ones go by name', 'c | b | a', ABC, 'a | b | c'],
  ['neighbours stay together', 'c | a b', ABC, 'a b | c'],
  ['an entry is split around another', 'a c | b', ABC, 'a (..c) | b | c (c..)'],
  [
    'a middle range has both ends',
    'a c e | b d',
    [...'abcde'].map((name) => writing(name)),
    'a (..c) | b (..d) | c (c..e) | d (d..) | e (e..)',
  ],
  [
    'a range ends at the shortest prefix',
    'pool-1-a pool-3-c | pool-2',
    ['pool-1-a', 'pool-2', 'pool-3-c'].map((name) => writing(name)),
    'pool-1-a (..pool-3) | pool-2 | pool-3-c (pool-3..)',
  ],
  [
    'which is above the last name, and ends in no dash',
    'a p p-cd | p-b',
    ['a', 'p', 'p-b', 'p-cd'].map((name) => writing(name)),
    'a p (..p-c) | p-b | p-cd (p-c..)',
  ],
  [
    'a selector comes before the writer of its label',
    'a | b',
    [writing('a', LABEL), writing('b', '/data/pool', SELECTS)],
    'b | a',
  ],
  ['also if it has the earlier name', 'b | a', [writing('a', '/data/pool', SELECTS), writing('b', LABEL)], 'a | b'],
  ['unless it depends on the writer', 'b | a', [writing('a', LABEL), writing('b', LABEL, SELECTS)], 'a | b'],
  [
    'a selector stays with the writer in its own entry',
    'a b | c',
    [writing('a', LABEL), writing('b', '/data/pool', SELECTS), writing('c', '/data/disk')],
    'a b | c',
  ],
  [
    'a selector leaves an entry that must follow the writer',
    'a | b c',
    [
      writing('a', LABEL),
      writing('b', LABEL, { rules: [rule('configmaps', { operations: ['CREATE', 'UPDATE'] })] }),
      writing('c', '/data/pool', SELECTS),
    ],
    'c (c..) | a | b (..c)',
  ],
])('%s', (_, entries, manifests, expected) => {
  expect(sorted(entries, manifests)).toBe(expected);
});

it.each([
  ['the function knows no ranges', { maySplit: false }, 'a c | b'],
  ['a name would have 151 characters', { scope: { only: 'x'.repeat(137) } }, 'a c | b'],
  ['it would have 150', { scope: { only: 'x'.repeat(136) } }, 'a (..c) | b | c (c..)'],
])('an entry that needs a split, if %s', (_, options, expected) => {
  expect(sorted('a c | b', ABC, options)).toBe(expected);
});
