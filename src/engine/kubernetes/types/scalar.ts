/** One scalar through its Go type: the value that is written again, or the error. */
import {
  canonicalBase64,
  Double,
  encodeBase64,
  goJsonType,
  goTrim,
  isList,
  type Json,
  normalizeInt,
  numberOf,
  numberText,
  withBareNumbers,
} from '#engine/values';
import { canonicalText } from '../quantity.ts';
import { canonicalTime } from './canonical-time.ts';
import type { ScalarType } from './go-types.ts';

/**
 * The API server's two ways to read an object: `decode` reads JSON text (after a JSON Patch), `convert` reads unstructured
 * data (after an ApplyConfiguration). Their errors differ, and so does an integer that is too large: `decode` refuses it,
 * `convert` wraps it.
 */
export type Reader = 'decode' | 'convert';

/** The value that is written again, or an error. */
export type ScalarResult =
  | { readonly value: Json }
  /** Ends the reading of the object. */
  | { readonly stop: string }
  /** A wrong JSON type, `mismatch` for the Go type `go`; it ends the reading. */
  | { readonly stopMismatch: string; readonly go: string }
  /** A wrong JSON type after which `decode` goes on. */
  | { readonly mismatch: string; readonly go: string }
  /** Another error after which `decode` goes on. */
  | { readonly error: string };

/** Reads a value that is not null. */
export function readScalar(type: ScalarType, value: Json, reader: Reader): ScalarResult {
  switch (type.kind) {
    case 'string':
      return typeof value === 'string' ? { value } : mismatch(type, value, reader);
    case 'bool':
      return typeof value === 'boolean' ? { value } : mismatch(type, value, reader);
    case 'int32':
      return readInteger(type, value, 32, reader);
    case 'int64':
      return readInteger(type, value, 64, reader);
    case 'bytes':
      return readBytes(type, value, reader);
    case 'quantity':
      return readQuantity(type, value);
    case 'time':
    case 'microtime':
      return readTime(type, value);
    case 'intorstring':
      return readIntOrString(value);
    case 'raw':
      return { value: withBareNumbers(value) };
  }
}

/** The JSON of a scalar type's zero value. */
export function zeroScalar(type: ScalarType): Json {
  switch (type.kind) {
    case 'string':
      return '';
    case 'bool':
      return false;
    case 'int32':
    case 'int64':
    case 'intorstring':
      return 0;
    case 'quantity':
      return '0';
    default:
      return null;
  }
}

function readInteger(type: ScalarType, value: Json, bits: 32 | 64, reader: Reader): ScalarResult {
  const number = numberOf(value);
  if (number === undefined) return mismatch(type, value, reader);
  const whole = typeof number === 'bigint' || Number.isInteger(number);
  if (reader === 'convert') {
    if (!whole) return { stop: `cannot convert float64 to ${type.go}` };
    const exact = BigInt(number);
    const wrapped = BigInt.asIntN(bits, exact);
    return { value: wrapped === exact && !(value instanceof Double) ? value : normalizeInt(wrapped) };
  }
  if (!whole || BigInt.asIntN(bits, BigInt(number)) !== BigInt(number)) {
    return { mismatch: `number ${numberText(number)}`, go: type.go };
  }
  return { value: value instanceof Double && typeof number === 'number' ? number + 0 : value }; // -0 is written as 0
}

function readBytes(type: ScalarType, value: Json, reader: Reader): ScalarResult {
  if (typeof value === 'string') {
    const result = canonicalBase64(value);
    if ('text' in result) return { value: result.text };
    const error = `illegal base64 data at input byte ${result.offset}`;
    return reader === 'convert' ? { stop: `error decoding from json: ${error}` } : { error };
  }
  if (!isList(value)) return mismatch(type, value, reader);
  const bytes: number[] = [];
  for (const item of value) {
    const number = item === null ? 0 : numberOf(item);
    if (number === undefined) return { mismatch: describe(item), go: 'uint8' };
    if (!(typeof number === 'number' && Number.isInteger(number) && number >= 0 && number <= 255)) {
      return { mismatch: `number ${numberText(number)}`, go: 'uint8' };
    }
    bytes.push(number);
  }
  return { value: encodeBase64(bytes) };
}

function readQuantity({ rules }: ScalarType, value: Json): ScalarResult {
  const number = numberOf(value);
  // Any other value reaches the parser as JSON text, which is never a quantity.
  const text = typeof value === 'string' ? value : number === undefined ? '{}' : numberText(number);
  const written = canonicalText(goTrim(text), rules);
  return typeof written === 'string' ? { value: written } : { stop: written.error };
}

function readTime(type: ScalarType, value: Json): ScalarResult {
  if (typeof value !== 'string') return { stopMismatch: describe(value), go: 'string' };
  const time = canonicalTime(value, type.kind === 'microtime');
  return 'error' in time ? { stop: time.error } : { value: time.text };
}

function readIntOrString(value: Json): ScalarResult {
  if (typeof value === 'string') return { value };
  const number = numberOf(value);
  if (number === undefined) return { stopMismatch: describe(value), go: 'int32' };
  const whole = typeof number === 'bigint' || Number.isInteger(number);
  if (whole && BigInt.asIntN(32, BigInt(number)) === BigInt(number)) return { value: Number(number) };
  return { stopMismatch: `number ${numberText(number)}`, go: 'int32' };
}

function mismatch(type: ScalarType, value: Json, reader: Reader): ScalarResult {
  if (reader === 'decode') return { mismatch: describe(value), go: type.go };
  if (type.kind === 'string' && goJsonType(value) === 'int64') return { stop: `cannot convert int64 to ${type.go}` };
  return { stop: `unrecognized type: ${type.kind}` };
}

/** The JSON decoder's word for the type of a value. */
export function describe(value: Json): string {
  if (typeof value === 'string') return 'string';
  if (typeof value === 'boolean') return 'bool';
  if (numberOf(value) !== undefined) return 'number';
  return Array.isArray(value) ? 'array' : 'object';
}
