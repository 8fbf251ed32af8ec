import * as v from 'valibot';
import { expect, it } from 'vitest';
import { isDigest } from '#runtime/bundle/digest.ts';
import { isName, TIME } from '#runtime/bundle/fields.ts';

it.each([
  ['prod', true],
  ['eu-west-1.prod', true],
  ['a'.repeat(63), true],
  ['a'.repeat(64), false],
  ['', false],
  ['Prod', false],
  ['-a', false],
  ['a/b', false],
  ['..', false],
  [7, false],
])('%j as a name: %s', (text, expected) => {
  expect(isName(text)).toBe(expected);
});

it.each([
  { text: '2027-01-01T00:00:00Z', isTime: true },
  { text: 'tomorrow', isTime: false },
])('$text is a time: $isTime', ({ text, isTime }) => {
  expect(v.is(TIME, text)).toBe(isTime);
});

it('a list that reads like a digest is none', () => {
  const digest = `sha256-${'a'.repeat(64)}`;
  expect(isDigest(digest)).toBe(true);
  expect(isDigest([digest])).toBe(false);
});
