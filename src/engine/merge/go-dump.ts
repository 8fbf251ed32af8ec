/**
 * Prints values as Go prints them in error texts: keys in paths, and the value after `got`.
 *
 * API server: structured-merge-diff value.ToString; the fmt verbs %v, %#v and %T for its wrapped values.
 */
import {
  countJson,
  goJsonType,
  goQuote,
  isList,
  isObject,
  numberOf,
  type PlainObject,
  type Work,
} from '#engine/values';
import { Foreign } from './value-shape.ts';

/** A value in a path. */
export function goText(value: unknown): string {
  if (typeof value === 'string') return goQuote(value);
  if (value === null || typeof value === 'boolean') return String(value);
  if (isList(value)) return `[${value.map((item) => goText(item)).join()}]`;
  if (isObject(value)) {
    return Object.entries(value)
      .map(([key, item]) => `${key}=${goText(item)}`)
      .join('');
  }
  const number = numberOf(value);
  return number === undefined ? '{{undefined}}' : goNumber(number);
}

/** `%v` of a float64: with an exponent of at least two digits from 1e+21 on and below 1e-4. */
function goNumber(value: number | bigint): string {
  if (typeof value === 'bigint') return String(value);
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  const size = Math.abs(value);
  const text = size !== 0 && size < 1e-4 ? value.toExponential() : String(value);
  return text.replace(/e([+-])(\d)$/, 'e$10$2');
}

/** `%T` */
export function goTypeName(value: unknown): string {
  return value instanceof Foreign ? value.goType : (goJsonType(value) ?? 'ref.Val');
}

/** `%v` of a wrapped value. */
export function goDump(value: unknown, work: Work): string {
  countJson(value, work);
  return `&{${dump(value)}}`;
}

/** `%#v` of a wrapped value. */
export function goSyntaxDump(value: unknown, work: Work): string {
  countJson(value, work);
  return `&value.valueUnstructured{Value:${syntax(value)}}`;
}

function dump(value: unknown): string {
  if (typeof value === 'string') return value;
  if (value === null) return '<nil>';
  if (value instanceof Foreign) return value.plain();
  if (isList(value)) return `[${value.map((item) => dump(item)).join(' ')}]`;
  if (isObject(value)) return `map[${entries(value, (key) => key, dump).join(' ')}]`;
  return goText(value);
}

function syntax(value: unknown): string {
  if (value === null) return 'interface {}(nil)';
  if (value instanceof Foreign) return value.syntax();
  if (isList(value)) return `[]interface {}{${value.map((item) => syntax(item)).join(', ')}}`;
  if (isObject(value)) return `map[string]interface {}{${entries(value, goQuote, syntax).join(', ')}}`;
  return goText(value);
}

type Print = (value: unknown) => string;

function entries(map: PlainObject, key: (text: string) => string, print: Print): string[] {
  return Object.keys(map)
    .sort()
    .map((name) => `${key(name)}:${print(map[name])}`);
}
