/** If js-yaml rewords one of these messages, a row fails. */
import { expect, it } from 'vitest';
import { openConstructOf, tryParse } from '#compiler/manifest/yaml-faults.ts';

it.each([
  ['underIndented', 'a:\n  b: [1,\n2]\n'],
  ['unknownEscape', 'a: "it\\\'s"\n'],
  ['singleQuote', "a: 'b"],
  ['doubleQuote', 'a: "b'],
  ['other', 'a: b: c\n'],
])('a fault of the kind %s is recognized in %j', (kind, text) => {
  expect(tryParse(text).fault.kind).toBe(kind);
});

it.each([
  ['singleQuote', "a: ['b\n  "],
  ['doubleQuote', 'a: ["b\n  '],
  ['bracket', 'a: ["b",\n  '],
])('a %s is open at the end of %j', (construct, text) => {
  expect(openConstructOf(text)).toBe(construct);
});
