/** Users' text stays text in a spreadsheet, wherever that splits a line. */
import { expect, it } from 'vitest';
import { csvText } from '#fleet/report/csv.ts';

it.each([
  ['=1', "'=1"],
  ['a;=1;+2', "a;'=1;'+2"],
  ['a; @b', "a;' @b"],
  ['a;"=1', `"a;'""=1"`],
  ['a\r-1', `"a\r'-1"`],
  ['a\t=1', "a\t'=1"],
  ['a; b=1', 'a; b=1'],
])('%j is written as %j', (cell, written) => {
  expect(csvText({ head: ['a'], rows: [[cell]] })).toBe(`a\n${written}\n`);
});
