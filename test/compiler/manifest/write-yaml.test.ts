import { expect, test } from 'vitest';
import { writeYaml } from '#compiler/manifest';

const OTHER_TYPES = 'yes No ON off y N true ~ null 0777 0o17 0X1F 0b11 1_000 1e3 .5 12:30 2027-01-01 .inf <<'.split(
  ' ',
);

test.each(OTHER_TYPES)('the string %s keeps its quotes as a key, a value and an item', (text) => {
  const written = writeYaml([{ object: { [text]: text, list: [text] }, comments: [] }]);
  expect(written).toBe(`"${text}": "${text}"\nlist: ["${text}"]\n`);
});

test('other strings have none', () => {
  expect(writeYaml([{ object: { a: ['v1', '100m', '1.2.3-a'] }, comments: [] }])).toBe('a: [v1, 100m, 1.2.3-a]\n');
});

test.each([
  [['--host', '::1'], 'a: [--host, "::1"]\n'],
  ['one\ntwo\u2028b: 1', 'a: "one\\ntwo\\u2028b: 1"\n'],
  ['one\n\ttwo\n', 'a: |\n  one\n  \ttwo\n'],
  ['-----BEGIN\nkey\n', 'a: |\n  -----BEGIN\n  key\n'],
  ['half of \ud83d', 'a: "half of \ufffd"\n'],
])('%j is written as %j', (a, expected) => {
  expect(writeYaml([{ object: { a }, comments: [] }])).toBe(expected);
});
