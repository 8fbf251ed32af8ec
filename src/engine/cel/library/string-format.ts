/**
 * `string.format`. The parts of a format string are read one at a time, so that the validator of literals and the
 * function find the same faults in the same order.
 */
import { decodeUtf8, encodeUtf8, goQuote, type Work } from '#engine/values';
import { atoi, formatDouble, formatFixed, scientificParts } from '../values/go-numbers.ts';
import { mapEntries } from '../values/maps.ts';
import { compareText } from '../values/ordering.ts';
import { checkValueSize, countReading } from '../values/size.ts';
import { formatDuration, formatTimestamp } from '../values/time.ts';
import { typeName } from '../values/type-name.ts';
import {
  CelError,
  Duration,
  doubleValue,
  isDouble,
  isInt,
  isMap,
  Timestamp,
  TypeValue,
  Uint,
  type Value,
} from '../values/values.ts';
import { stringOfDouble } from './conversions.ts';

/** The letters that can end a clause. */
export type FormatVerb = 's' | 'd' | 'f' | 'e' | 'b' | 'x' | 'X' | 'o';

/** A part of a format string; nothing follows a fault. */
export type FormatPart =
  | { readonly kind: 'text'; readonly text: string }
  | {
      readonly kind: 'clause';
      readonly verb: FormatVerb;
      readonly index: number;
      readonly precision: number | undefined;
    }
  | { readonly kind: 'fault'; readonly message: string };

const VERBS = 'sdfebxXo';

/** The parts of a format string that is given that many arguments. */
export function* formatParts(format: string, argumentCount: number): Generator<FormatPart> {
  let index = 0;
  let position = 0;
  while (position < format.length) {
    const percent = format.indexOf('%', position);
    if (percent < 0) {
      yield { kind: 'text', text: format.slice(position) };
      return;
    }
    if (percent > position) yield { kind: 'text', text: format.slice(position, percent) };
    if (format.charAt(percent + 1) === '%') {
      yield { kind: 'text', text: '%' };
      position = percent + 2;
      continue;
    }
    if (index >= argumentCount) {
      yield fault(`index ${index} out of range`);
      return;
    }
    const clause = readClause(format, percent + 1);
    if ('message' in clause) {
      yield clause;
      return;
    }
    yield { kind: 'clause', verb: clause.verb, index, precision: clause.precision };
    position = clause.end;
    index++;
  }
}

type Fault = Extract<FormatPart, { kind: 'fault' }>;

function fault(message: string): Fault {
  return { kind: 'fault', message };
}

const DIGITS = /[0-9]*/y;

function readClause(
  format: string,
  start: number,
): Fault | { readonly verb: FormatVerb; readonly precision: number | undefined; readonly end: number } {
  if (start >= format.length) return fault('unexpected end of string');
  let position = start;
  let precision: number | undefined;
  if (format.charAt(start) === '.') {
    DIGITS.lastIndex = start + 1;
    const digits = DIGITS.exec(format)?.[0] ?? '';
    position = start + 1 + digits.length;
    const prefix = 'could not parse formatting clause: error while parsing precision:';
    if (position >= format.length) return fault(`${prefix} could not find end of precision specifier`);
    const number = atoi(digits);
    if ('error' in number) return fault(`${prefix} error while converting precision to integer: ${number.error}`);
    precision = Number(number.value);
  }
  const letter = format.charAt(position);
  if (!VERBS.includes(letter)) {
    const firstByte = encodeUtf8(format.slice(position, position + 2))[0] ?? 0;
    return fault(
      `could not parse formatting clause: unrecognized formatting clause "${String.fromCharCode(firstByte)}"`,
    );
  }
  return { verb: letter as FormatVerb, precision, end: position + 1 };
}

/** `format.format(args)`. Arguments without a clause are ignored. */
export function formatString(this: Work, format: string, args: readonly Value[]): string | CelError {
  let text = '';
  for (const part of formatParts(format, args.length)) {
    if (part.kind === 'text') text += part.text;
    else if (part.kind === 'fault') return new CelError(part.message);
    else {
      const piece = CLAUSES[part.verb](args[part.index] as Value, part.precision, this);
      if (piece instanceof CelError) return new CelError(`error during formatting: ${piece.message}`);
      text += piece;
    }
    checkValueSize(text.length);
  }
  return text;
}

/** What each verb formats, in cel-go's words. */
export const FORMAT_RULES: Readonly<Record<FormatVerb, string>> = {
  s: 'string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps',
  d: 'decimal clause can only be used on integers',
  f: 'fixed-point clause can only be used on doubles',
  e: 'scientific clause can only be used on doubles',
  b: 'only integers and bools can be formatted as binary',
  x: 'only integers, byte buffers, and strings can be formatted as hex',
  X: 'only integers, byte buffers, and strings can be formatted as hex',
  o: 'octal clause can only be used on integers',
};

type Formatter = (value: Value, precision: number | undefined, work: Work) => string | CelError;

const CLAUSES: Readonly<Record<FormatVerb, Formatter>> = {
  s: (value, _precision, work) => stringClause(value, work),
  d: (value) => integerClause(value, 10) ?? refusal('d', value),
  o: (value) => integerClause(value, 8) ?? refusal('o', value),
  b: (value) => {
    if (typeof value === 'boolean') return value ? '1' : '0';
    return integerClause(value, 2) ?? refusal('b', value);
  },
  x: (value, _precision, work) => hexClause(value, work),
  X: (value, _precision, work) => {
    const text = hexClause(value, work);
    return text instanceof CelError ? text : text.toUpperCase();
  },
  f: fixedClause,
  e: scientificClause,
};

function refusal(verb: FormatVerb, value: Value): CelError {
  return new CelError(`${FORMAT_RULES[verb]}, was given ${typeName(value)}`);
}

function stringClause(value: Value, work: Work): string | CelError {
  if (typeof value === 'string') return value;
  if (isDouble(value)) return stringOfDouble(value);
  if (value instanceof Uint8Array) return textOfBytes(value);
  if (value instanceof Duration) return formatDuration(value);
  if (value instanceof Timestamp) return formatTimestamp(value);
  return nestedText(value, work) ?? refusal('s', value);
}

function textOfBytes(bytes: Uint8Array): string | CelError {
  const invalid = 'could not convert argument "invalid UTF-8 in bytes, cannot convert to string" to string';
  return decodeUtf8(bytes) ?? new CelError(invalid);
}

/** A value inside a list or map; `undefined` when values of its type cannot be formatted there. */
function nestedText(value: Value, work: Work): string | CelError | undefined {
  work.spend(15);
  countReading(value, work);
  if (value === null) return 'null';
  if (typeof value === 'string') {
    const quoted = goQuote(value);
    // to escape a character takes longer than to copy it
    work.spend(value.length * 2 + (quoted.length - value.length) * 10);
    return quoted;
  }
  if (typeof value === 'boolean' || isInt(value)) return String(value);
  if (isDouble(value)) return nestedDouble(doubleValue(value));
  if (value instanceof Uint) return String(value.value);
  if (value instanceof Uint8Array) {
    const text = textOfBytes(value);
    return text instanceof CelError ? text : `b${goQuote(text)}`;
  }
  if (value instanceof Duration) return `duration(${goQuote(formatDuration(value))})`;
  if (value instanceof Timestamp) return `timestamp(${goQuote(formatTimestamp(value))})`;
  if (value instanceof TypeValue) return value.name;
  if (Array.isArray(value)) return listText(value, work);
  return isMap(value) ? mapText(value, work) : undefined;
}

function nestedDouble(value: number): string {
  return Number.isFinite(value) ? formatFixed(value, 6) : `"${formatDouble(value)}"`;
}

function elementText(value: Value, work: Work): string | CelError {
  return nestedText(value, work) ?? new CelError(`no formatting function for ${typeName(value)}`);
}

function listText(list: readonly Value[], work: Work): string | CelError {
  const texts: string[] = [];
  for (const element of list) {
    const text = elementText(element, work);
    if (text instanceof CelError) return text;
    texts.push(text);
  }
  return `[${texts.join(', ')}]`;
}

function mapText(map: Parameters<typeof mapEntries>[0], work: Work): string | CelError {
  const texts: (readonly [key: string, text: string])[] = [];
  for (const [key, value] of mapEntries(map)) {
    const keyed = typeof key === 'string' || typeof key === 'boolean' || isInt(key) || key instanceof Uint;
    if (!keyed) return new CelError(`no formatting function for map key of type ${typeName(key)}`);
    const keyText = elementText(key, work);
    if (keyText instanceof CelError) return keyText;
    const text = elementText(value, work);
    if (text instanceof CelError) return text;
    texts.push([keyText, text]);
  }
  texts.sort(([left], [right]) => compareText(left, right, work));
  return `{${texts.map(([key, text]) => `${key}:${text}`).join(', ')}}`;
}

function integerClause(value: Value, radix: number): string | undefined {
  if (isInt(value)) return value.toString(radix);
  return value instanceof Uint ? value.value.toString(radix) : undefined;
}

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

function hexClause(value: Value, work: Work): string | CelError {
  const bytes = typeof value === 'string' ? encodeUtf8(value) : value;
  if (bytes instanceof Uint8Array) {
    work.spend(bytes.length * 6);
    let text = '';
    for (const byte of bytes) text += HEX[byte];
    return text;
  }
  return integerClause(value, 16) ?? refusal('x', value);
}

/** The strings that `%f` and `%e` accept as doubles. */
const SPECIAL_DOUBLES: ReadonlyMap<Value, number> = new Map<Value, number>([
  ['NaN', Number.NaN],
  ['Infinity', Number.POSITIVE_INFINITY],
  ['-Infinity', Number.NEGATIVE_INFINITY],
]);

/** The number of a double or of one of these strings. */
function realOf(value: Value): number | undefined {
  return isDouble(value) ? doubleValue(value) : SPECIAL_DOUBLES.get(value);
}

function nonFinite(value: number): string {
  return Number.isNaN(value) ? 'NaN' : value > 0 ? '∞' : '-∞';
}

/** Largest precision that is accepted. Go has no limit and runs out of memory. */
const MAX_PRECISION = 10_000_000;

function fixedClause(value: Value, precision = 6): string | CelError {
  const real = realOf(value);
  if (real === undefined) return refusal('f', value);
  if (!Number.isFinite(real)) return nonFinite(real);
  if (precision > MAX_PRECISION) return new CelError('precision is too large');
  const [whole = '', fraction] = formatFixed(real === 0 ? 0 : real, precision).split('.');
  const grouped = whole.replace(/\B(?=(?:\d{3})+$)/g, ',');
  return fraction === undefined ? grouped : `${grouped}.${fraction}`;
}

const SUPERSCRIPTS = '⁰¹²³⁴⁵⁶⁷⁸⁹';

/** Go's x/text reads the precision as a width. The fraction always has six digits. */
function scientificClause(value: Value, width = 6): string | CelError {
  const real = realOf(value);
  if (real === undefined) return refusal('e', value);
  if (width > MAX_PRECISION) return new CelError('precision is too large');
  if (!Number.isFinite(real)) return nonFinite(real).padStart(width);
  const { mantissa, exponent } = scientificParts(real === 0 ? 0 : real, 6);
  const digits = String(Math.abs(exponent)).padStart(2, '0');
  const raised = Array.from(digits, (digit) => SUPERSCRIPTS.charAt(Number(digit))).join('');
  return `${mantissa}×10${exponent < 0 ? '⁻' : ''}${raised}`.padStart(width);
}
