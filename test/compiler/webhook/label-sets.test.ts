import { expect, it } from 'vitest';
import { isCoveredBySelectors, isSatisfiable, subtractSelector } from '#compiler/webhook/label-sets.ts';
import { has, is, isNot, lacks } from './fixtures.ts';

it.each([
  ['two values of one label', [is('a', 'x'), is('a', 'y')], false],
  ['the same beside another label', [has('b'), has('a'), lacks('a')], false],
  ['a common value', [is('a', 'x', 'y'), is('a', 'y')], true],
  ['any other value', [has('a'), isNot('a', 'x')], true],
  ['no label', [lacks('a'), isNot('a', 'x')], true],
])('whether labels can meet %s', (_, requirements, expected) => {
  expect(isSatisfiable(requirements)).toBe(expected);
});

it.each([
  ['two requirements from everything', [], [has('a'), is('b', 'x')], [[lacks('a')], [has('a'), isNot('b', 'x')]]],
  ['a disjoint selector', [is('a', 'x')], [is('a', 'y')], [[is('a', 'x')]]],
  ['a wider selector', [is('a', 'x')], [has('a')], []],
])('subtracts %s', (_, whole, removed, left) => {
  expect(subtractSelector(whole, removed)).toEqual(left);
});

it.each([
  ['two halves', [], [[has('a')], [lacks('a')]], true],
  ['one half', [], [[has('a')]], false],
  ['nothing, if it selects nothing', [has('a'), lacks('a')], [], true],
])('whether a selector is covered by %s', (_, wanted, selectors, expected) => {
  expect(isCoveredBySelectors(wanted, selectors)).toBe(expected);
});
