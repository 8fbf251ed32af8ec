import { expect, it } from 'vitest';
import { compileTime } from '#compiler/prefilter';
import { stallWarnings } from '#compiler/webhook/stall-warning.ts';
import { compile, policy } from '../../support/fixtures/manifests.ts';
import { entry, rule, times, where } from './fixtures.ts';

const SLOW = times(300, (index) => `object.data.k${index} == 'a'`).join(' || ');

/** A filtered entry whose conditions take at least so many milliseconds to compile, and at most one condition more. */
function taking(milliseconds, { rules = [rule('configmaps')], ...more } = {}) {
  const matchConditions = times(Math.ceil(milliseconds / compileTime(SLOW)), () => ({ expression: SLOW }));
  return entry({ webhook: { rules, matchConditions }, prefilter: {}, ...more });
}

const warningOf = (entries, manifests = [policy('a')]) =>
  stallWarnings({ entries, excluded: [] }, compile(manifests), undefined)[0]?.message;

it.each([
  ['a short wait', () => [taking(300)], undefined],
  ['a long one', () => [taking(2_000)], /^a request to CREATE configmaps waits about 2 s/],
  ['two that add up', () => [taking(300), taking(300)], /waits about 0\.\d s/],
  ['two for different resources', () => [taking(300), taking(300, { rules: [rule('pods')] })], undefined],
  ['a webhook that is installed four times', () => [taking(1_000, { carried: ['a', 'b'] })], /about 4 s/],
  ['an entry without a filter', () => [taking(2_000, { prefilter: undefined })], undefined],
])('the warning for %s', (_, entries, pattern) => {
  expect(warningOf(entries())).toEqual(pattern && expect.stringMatching(pattern));
});

const ofLength = (name, length, resource = 'configmaps') =>
  policy(name, `object.metadata.name != '${'x'.repeat(length)}'`, where({ rules: [rule(resource)] }));

it.each([
  [
    'the three longest filters',
    [ofLength('a', 10), ofLength('b', 300), ofLength('c', 100), ofLength('d', 200), ofLength('e', 900, 'pods')],
    'the costliest bindings are b, d, c',
  ],
  [
    'another revision, if this one has no filter for the resource',
    [ofLength('a', 10, 'pods')],
    'another revision causes that',
  ],
])('the cause is %s', (_, manifests, cause) => {
  const entries = [taking(100, { rules: [rule('configmaps pods')] }), taking(1_000)];

  expect(warningOf(entries, manifests).split('; ')[1]).toBe(cause);
});
