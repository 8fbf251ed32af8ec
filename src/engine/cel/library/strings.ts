/** cel-go's string extension, version 2. All positions and lengths count code points. */
import { goTrim, type Int, SHORT_ESCAPES, type Work } from '#engine/values';
import { formatValue } from '../values/format-value.ts';
import { checkValueSize, codePoints, traversal } from '../values/size.ts';
import { CelError, TextList, type Value } from '../values/values.ts';
import type { Library, Overload } from './library.ts';
import { formatString } from './string-format.ts';
import { finder, findLast } from './text-search.ts';

function indexOutOfRange(index: Int): CelError {
  return new CelError(`index out of range: ${index}`);
}

/** The number of code points. Counting them takes longer in a text that has some of two UTF-16 units. */
function lengthOf(text: string, work: Work): number {
  const length = codePoints(text);
  if (length < text.length) work.spend(text.length >> 2);
  return length;
}

/** The UTF-16 offset of a position in a text of that length. */
function utf16Offset(text: string, length: number, position: number, work: Work): number {
  if (length === text.length) return position;
  work.spend(position >> 2);
  let offset = 0;
  for (let left = position; left > 0; left--) offset += (text.codePointAt(offset) ?? 0) > 0xffff ? 2 : 1;
  return offset;
}

/** The position of a UTF-16 offset; -1 stays -1. */
function positionOf(text: string, offset: number, work: Work): number {
  return offset < 0 ? -1 : lengthOf(text.slice(0, offset), work);
}

function charAt(this: Work, text: string, index: Int): string | CelError {
  const length = lengthOf(text, this);
  if (index < 0 || index > length) return indexOutOfRange(index);
  const offset = utf16Offset(text, length, Number(index), this);
  return text.slice(offset, offset + ((text.codePointAt(offset) ?? 0) > 0xffff ? 2 : 1));
}

function indexOf(this: Work, text: string, needle: string): number {
  return positionOf(text, finder(needle, this)(text, 0), this);
}

/** An empty needle is found at every offset, also outside the text. */
function indexOfFrom(this: Work, text: string, needle: string, offset: Int): Int | CelError {
  if (needle === '') return offset;
  if (offset < 0) return indexOutOfRange(offset);
  const length = lengthOf(text, this);
  if (offset >= length) return -1;
  const start = utf16Offset(text, length, Number(offset), this);
  return positionOf(text, finder(needle, this)(text, start), this);
}

function lastIndexOf(this: Work, text: string, needle: string): number {
  return positionOf(text, findLast(text, needle, text.length, this), this);
}

function lastIndexOfFrom(this: Work, text: string, needle: string, offset: Int): Int | CelError {
  if (needle === '') return offset;
  if (offset < 0) return indexOutOfRange(offset);
  const length = lengthOf(text, this);
  if (offset >= length) return -1;
  const start = utf16Offset(text, length, Number(offset), this);
  return positionOf(text, findLast(text, needle, start, this), this);
}

type Search = (this: Work, text: string, needle: string, offset: Int) => Int | CelError;

/** A search that finds an empty needle only inside the text, or at its end. */
function bounded(search: Search): Search {
  return function (text, needle, offset) {
    if (needle !== '') return search.call(this, text, needle, offset);
    if (offset < 0) return indexOutOfRange(offset);
    const length = lengthOf(text, this);
    return Math.min(Number(offset), length);
  };
}

/** A search that must start at a character. Without an offset it starts at the first one. */
function insideText(search: Search): Search {
  return function (text, needle, offset = 0) {
    return needle !== '' && offset >= lengthOf(text, this)
      ? indexOutOfRange(offset)
      : search.call(this, text, needle, offset);
  };
}

function lastIndexInText(this: Work, text: string, needle: string): number | CelError {
  return text === '' && needle !== '' ? indexOutOfRange(-1) : lastIndexOf.call(this, text, needle);
}

function lowerAscii(this: Work, text: string): string {
  return replaceRuns(text, /[A-Z]+/g, (letters) => letters.toLowerCase(), this);
}

function upperAscii(this: Work, text: string): string {
  return replaceRuns(text, /[a-z]+/g, (letters) => letters.toUpperCase(), this);
}

/** Replaces each match of a pattern, which takes much longer than to find it. */
function replaceRuns(text: string, runs: RegExp, change: (run: string) => string, work: Work): string {
  return text.replace(runs, (run) => {
    work.spend(10);
    return change(run);
  });
}

/**
 * Go's `strings.Replace`: a negative limit means no limit; an empty needle matches before each code point and at the
 * end.
 */
function replace(this: Work, text: string, needle: string, replacement: string, limit: Int = -1): string {
  let left = limit < 0 ? Number.POSITIVE_INFINITY : Number(limit);
  if (needle === '') {
    this.spend(text.length * 10);
    checkValueSize(text.length + Math.min(left, text.length + 1) * replacement.length);
    let result = '';
    for (const character of text) result += left-- > 0 ? replacement + character : character;
    return left > 0 ? result + replacement : result;
  }
  const find = finder(needle, this);
  let result = '';
  let position = 0;
  for (; left > 0; left--) {
    const found = find(text, position);
    if (found < 0) break;
    this.spend(10);
    result += text.slice(position, found) + replacement;
    checkValueSize(result.length);
    position = found + needle.length;
  }
  return result + text.slice(position);
}

/** Go's `strings.SplitN`: with a limit the last part contains the rest of the text; no separator means each code point. */
function split(this: Work, text: string, separator: string, limit: Int = -1): TextList {
  if (limit === 0 || (text === '' && separator === '')) return TextList.holding([]);
  const find = separator === '' ? nextCharacter : finder(separator, this);
  const parts: string[] = [];
  let position = 0;
  for (let left = limit < 0 ? Number.POSITIVE_INFINITY : Number(limit) - 1; left > 0; left--) {
    const found = find(text, position);
    if (found < 0) break;
    this.spend(10);
    parts.push(text.slice(position, found));
    position = found + separator.length;
  }
  parts.push(text.slice(position));
  return TextList.holding(parts);
}

/** The offset after a code point, or -1 when it is the last one. */
function nextCharacter(text: string, from: number): number {
  const next = from + ((text.codePointAt(from) ?? 0) > 0xffff ? 2 : 1);
  return next < text.length ? next : -1;
}

function substringFrom(this: Work, text: string, start: Int): string | CelError {
  const length = lengthOf(text, this);
  if (start < 0 || start > length) return indexOutOfRange(start);
  return text.slice(utf16Offset(text, length, Number(start), this));
}

function substring(this: Work, text: string, start: Int, end: Int): string | CelError {
  if (start > end) return new CelError(`invalid substring range. start: ${start}, end: ${end}`);
  const length = lengthOf(text, this);
  if (start < 0 || start > length) return indexOutOfRange(start);
  if (end < 0 || end > length) return indexOutOfRange(end);
  return text.slice(utf16Offset(text, length, Number(start), this), utf16Offset(text, length, Number(end), this));
}

function join(this: Work, list: readonly Value[], separator = ''): string | CelError {
  this.spend(list.length * 3);
  let length = list.length * separator.length;
  for (const element of list) {
    if (typeof element !== 'string') return new CelError(`join: invalid input: ${formatValue(element, this)}`);
    length += element.length;
  }
  checkValueSize(length);
  return list.join(separator);
}

/** Quotes a text. Only characters that have a short escape are escaped. */
function quote(this: Work, text: string): string {
  const escaped = (character: string): string => SHORT_ESCAPES.get(character) ?? character;
  return `"${replaceRuns(text, /[\u0007-\r"\\]/g, escaped, this)}"`;
}

function searchFrom(name: string, id: string, run: Search): readonly Overload[] {
  const row = { name, id, signature: 'string.(string, int) -> int' };
  return [
    { ...row, run, until: 'boundedSearches', formerly: { rule: 'searchRangeErrors', run: insideText(run) } },
    { ...row, run: bounded(run), from: 'boundedSearches' },
  ];
}

/** The functions that only search and copy texts. */
const scanning: readonly Overload[] = [
  { name: 'charAt', id: 'string_char_at_int', signature: 'string.(int) -> string', run: charAt },
  {
    name: 'indexOf',
    id: 'string_index_of_string',
    signature: 'string.(string) -> int',
    run: indexOf,
    formerly: { rule: 'searchRangeErrors', run: insideText(indexOfFrom) },
  },
  ...searchFrom('indexOf', 'string_index_of_string_int', indexOfFrom),
  {
    name: 'lastIndexOf',
    id: 'string_last_index_of_string',
    signature: 'string.(string) -> int',
    run: lastIndexOf,
    formerly: { rule: 'emptySearchErrors', run: lastIndexInText },
  },
  ...searchFrom('lastIndexOf', 'string_last_index_of_string_int', lastIndexOfFrom),
  { name: 'lowerAscii', id: 'string_lower_ascii', signature: 'string.() -> string', run: lowerAscii },
  { name: 'replace', id: 'string_replace_string_string', signature: 'string.(string, string) -> string', run: replace },
  {
    name: 'replace',
    id: 'string_replace_string_string_int',
    signature: 'string.(string, string, int) -> string',
    run: replace,
  },
  { name: 'split', id: 'string_split_string', signature: 'string.(string) -> list<string>', run: split },
  { name: 'split', id: 'string_split_string_int', signature: 'string.(string, int) -> list<string>', run: split },
  {
    name: 'strings.quote',
    id: 'strings_quote',
    signature: '(string) -> string',
    run: quote,
    cost: ([text]) => traversal(text),
  },
  { name: 'substring', id: 'string_substring_int', signature: 'string.(int) -> string', run: substringFrom },
  { name: 'substring', id: 'string_substring_int_int', signature: 'string.(int, int) -> string', run: substring },
  { name: 'upperAscii', id: 'string_upper_ascii', signature: 'string.() -> string', run: upperAscii },
];

const rows: readonly Overload[] = [
  ...scanning.map((row): Overload => ({ ...row, scans: true })),
  {
    name: 'format',
    id: 'string_format',
    signature: 'string.(list<dyn>) -> string',
    run: formatString,
    variadic: true,
    cost: ([format]) => traversal(format),
  },
  { name: 'join', id: 'list_join', signature: 'list<string>.() -> string', run: join, scans: true },
  { name: 'join', id: 'list_join_string', signature: 'list<string>.(string) -> string', run: join, scans: true },
  { name: 'trim', id: 'string_trim', signature: 'string.() -> string', run: goTrim },
];

/** cel-go's `ext.Strings(2)`. */
export const strings: Library = { name: 'cel.lib.ext.strings', overloads: rows };
