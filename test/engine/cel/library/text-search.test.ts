import { expect, it } from 'vitest';
import { finder, findLast } from '#engine/cel/library/text-search.ts';
import { someWork } from '../../../support/rows.ts';

/** Texts of two letters, in which long needles nearly match at many places. */
const TEXTS = [
  'ab'.repeat(400),
  `${'a'.repeat(300)}b${'a'.repeat(300)}b`,
  `${'aab'.repeat(150)}${'aabb'.repeat(100)}`,
  'a'.repeat(700),
];
const NEEDLES = TEXTS.flatMap((text) =>
  [1, 9, 251, 300, 399].flatMap((size) => [text.slice(0, size), text.slice(-size)]),
);

it.each(TEXTS)('long needles are found where JavaScript finds them (%#)', (text) => {
  for (const needle of [...NEEDLES, `${text}a`, '']) {
    const find = finder(needle, someWork());
    for (const from of [0, 1, 150, text.length]) {
      expect(find(text, from)).toBe(text.indexOf(needle, from));
      expect(findLast(text, needle, from, someWork())).toBe(text.lastIndexOf(needle, from));
    }
  }
});
