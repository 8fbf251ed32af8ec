import { describe, expect, it } from 'vitest';
import { strings } from '#engine/cel/library/strings.ts';
import { Duration, Optional, Timestamp, Uint } from '#engine/cel/runtime.ts';
import { error, rows } from '../../../support/rows.ts';

const run = rows(strings);
const outOfRange = (index: number) => error(`index out of range: ${index}`);

type Row = readonly [rule: string, id: string, args: readonly unknown[], result: unknown];

const TABLE: readonly Row[] = [
  ['charAt counts code points', 'string_char_at_int', ['a😀b', 2], 'b'],
  ['charAt the end is an empty string', 'string_char_at_int', ['abc', 3], ''],
  ['charAt refuses an index after the end', 'string_char_at_int', ['abc', 4], outOfRange(4)],
  ['charAt refuses a negative index', 'string_char_at_int', ['abc', -1], outOfRange(-1)],

  ['indexOf finds the first match', 'string_index_of_string', ['😀b b', 'b'], 1],
  ['indexOf is -1 without a match', 'string_index_of_string', ['abc', 'd'], -1],
  ['indexOf finds "" at every offset', 'string_index_of_string_int', ['abc', '', 20], 20],
  ['also at a negative offset', 'string_index_of_string_int', ['abc', '', -1], -1],
  ['indexOf refuses a negative offset', 'string_index_of_string_int', ['abc', 'a', -1], outOfRange(-1)],
  ['indexOf finds nothing from the end', 'string_index_of_string_int', ['abc', 'a', 3], -1],

  ['lastIndexOf finds the last match', 'string_last_index_of_string', ['hello mellow', 'ello'], 7],
  ['lastIndexOf finds "" at the end', 'string_last_index_of_string', ['a😀', ''], 2],
  [
    'lastIndexOf finds a match that starts at or before the offset',
    'string_last_index_of_string_int',
    ['hello mellow', 'ello', 6],
    1,
  ],
  ['lastIndexOf finds nothing from after the end', 'string_last_index_of_string_int', ['hello mellow', 'ello', 12], -1],
  ['lastIndexOf finds "" at the offset', 'string_last_index_of_string_int', ['abc', '', 100], 100],

  ['lowerAscii only changes ASCII', 'string_lower_ascii', ['TacoCÆt'], 'tacocÆt'],
  ['upperAscii only changes ASCII', 'string_upper_ascii', ['tacoCæt'], 'TACOCæT'],

  ['replace replaces all matches', 'string_replace_string_string', ['hello', 'l', 'L'], 'heLLo'],
  ['replace has no special characters', 'string_replace_string_string', ['abc', 'b', '$&'], 'a$&c'],
  ['replace finds "" at every boundary', 'string_replace_string_string', ['h😀', '', '_'], '_h_😀_'],
  ['replace stops at the limit', 'string_replace_string_string_int', ['aaa', 'a', 'b', 2], 'bba'],
  ['replace with the limit 0 replaces nothing', 'string_replace_string_string_int', ['aaa', 'a', 'b', 0], 'aaa'],
  [
    'replace with a negative limit replaces all matches',
    'string_replace_string_string_int',
    ['aaa', 'a', 'b', -1],
    'bbb',
  ],
  ['the limit also counts boundaries', 'string_replace_string_string_int', ['ab', '', '_', 2], '_a_b'],

  ['split by "" returns the code points', 'string_split_string', ['a😀', ''], ['a', '😀']],
  ['split of "" by "" has no parts', 'string_split_string', ['', ''], []],
  ['split of "" has one empty part', 'string_split_string', ['', ','], ['']],
  ['the last part of a limited split is the rest', 'string_split_string_int', ['a,b,c', ',', 2], ['a', 'b,c']],
  ['split with the limit 0 has no parts', 'string_split_string_int', ['a,b', ',', 0], []],
  ['split with a negative limit has all parts', 'string_split_string_int', ['a,b', ',', -1], ['a', 'b']],

  ['substring without an end goes to the end', 'string_substring_int', ['a😀b', 1], '😀b'],
  ['substring from the end is empty', 'string_substring_int', ['abc', 3], ''],
  ['substring refuses a start after the end', 'string_substring_int', ['abc', 4], outOfRange(4)],
  ['substring counts code points', 'string_substring_int_int', ['a😀bc', 1, 3], '😀b'],
  [
    'substring refuses a start after the end first',
    'string_substring_int_int',
    ['abc', 5, 4],
    error('invalid substring range. start: 5, end: 4'),
  ],
  ['then a start outside the text', 'string_substring_int_int', ['abc', -1, 9], outOfRange(-1)],
  ['then an end outside the text', 'string_substring_int_int', ['abc', 0, 9], outOfRange(9)],

  ['trim removes Unicode white space', 'string_trim', ['\u0085\u00a0\u2003 x\t\u3000'], 'x'],
  ['trim keeps the byte order mark and the zero width space', 'string_trim', ['\ufeffx\u200b'], '\ufeffx\u200b'],
  ['trim of white space is empty', 'string_trim', [' \n '], ''],

  ['join joins strings', 'list_join_string', [['a', 'b'], ', '], 'a, b'],
  ['join refuses an int', 'list_join', [['a', 1]], error('join: invalid input: 1')],
  ['join refuses a uint', 'list_join', [['a', new Uint(7n)]], error('join: invalid input: 7')],
  ['join refuses null, which it prints as 0', 'list_join', [['a', null]], error('join: invalid input: 0')],
  ['join refuses bytes', 'list_join', [['a', Uint8Array.from([97, 98])]], error('join: invalid input: [97 98]')],
  ['join refuses a map', 'list_join', [['a', { a: ['x'] }]], error('join: invalid input: {a: [x]}')],
  ['join refuses an optional', 'list_join', [['a', new Optional(1)]], error('join: invalid input: optional(1)')],
  [
    'join refuses a duration',
    'list_join',
    [['a', new Duration(90_500_000_000n)]],
    error('join: invalid input: 1m30.5s'),
  ],
  [
    'join refuses a timestamp',
    'list_join',
    [['a', new Timestamp(0n, 3600)]],
    error('join: invalid input: 1970-01-01 01:00:00 +0100 +0100'),
  ],

  [
    'quote only escapes characters that have a short escape',
    'strings_quote',
    ['a"\\\n\u0007\u0001\u007fé'],
    '"a\\"\\\\\\n\\a\u0001\u007fé"',
  ],
];

describe('strings', () => {
  it.each(TABLE)('%s (%s)', (_rule, id, args, result) => {
    expect(run(id, ...args)).toEqual(result);
  });
});
