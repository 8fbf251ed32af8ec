/**
 * Arithmetic and ordering operators on values. The error of an operand that does not support the operator at all names
 * it; the error of a wrong second operand does not.
 */
import { double, type Int, MAX_UINT64, type Work } from '#engine/values';
import { NO_OVERLOAD, noOverload, unsupported } from '../values/no-overload.ts';
import { compare } from '../values/ordering.ts';
import { checkValueSize } from '../values/size.ts';
import {
  addDurations,
  addToTimestamp,
  subtractDurations,
  subtractFromTimestamp,
  subtractTimestamps,
} from '../values/time.ts';
import { typeName } from '../values/type-name.ts';
import {
  CelError,
  checkedInt,
  Duration,
  doubleValue,
  isDouble,
  isInt,
  type Result,
  Timestamp,
  Uint,
  type Value,
} from '../values/values.ts';
import type { Frame } from './frame.ts';

export type Binary = (a: Value, b: Value, work: Work) => Result;

/** An operator or function of two operands, with its costs by overload id; any other overload costs 1. */
export interface BinaryOperator {
  readonly run: Binary;
  /** The result where the host has types of its own for an operand; `undefined` where it is the usual one. */
  readonly typed?: (a: Value, b: Value, frame: Frame) => Result | undefined;
  readonly cost?: Readonly<Record<string, (a: Result, b: Result, frame: Frame) => number>>;
}

const DIVISION_BY_ZERO = new CelError('division by zero');
const MODULUS_BY_ZERO = new CelError('modulus by zero');
const UINT_OVERFLOW = new CelError('unsigned integer overflow');

function checkedUint(value: bigint): Uint | CelError {
  return value < 0n || value > MAX_UINT64 ? UINT_OVERFLOW : new Uint(value);
}

/** What an operator does, by the type of its left operand. */
interface Arithmetic {
  readonly name: string;
  /** Ints whose result is a safe integer, the most common case. */
  readonly small?: (a: number, b: number) => number;
  readonly int?: (a: bigint, b: bigint) => Int | CelError;
  readonly uint?: (a: bigint, b: bigint) => Result;
  readonly double?: (a: number, b: number) => number;
  /** Any other left operand; `undefined` when its type does not support the operator. */
  readonly other?: (a: Value, b: Value, work: Work) => Result | undefined;
}

function arithmetic(table: Arithmetic): Binary {
  const { name, small, int, uint, double: onDoubles, other } = table;
  return (a, b, work) => {
    if (small && typeof a === 'number' && typeof b === 'number' && Number.isInteger(a) && Number.isInteger(b)) {
      const result = small(a, b);
      if (Number.isSafeInteger(result)) return result === 0 ? 0 : result;
    }
    if (int && isInt(a)) return isInt(b) ? int(BigInt(a), BigInt(b)) : NO_OVERLOAD;
    if (onDoubles && isDouble(a)) return isDouble(b) ? double(onDoubles(doubleValue(a), doubleValue(b))) : NO_OVERLOAD;
    if (uint && a instanceof Uint) return b instanceof Uint ? uint(a.value, b.value) : NO_OVERLOAD;
    return other?.(a, b, work) ?? unsupported(name, a);
  };
}

/** Policies mostly add strings and lists, so these come first. */
export function addOperator(a: Value, b: Value, work: Work): Result {
  if (typeof a === 'string') return typeof b === 'string' ? concatText(a, b, work) : NO_OVERLOAD;
  if (Array.isArray(a)) return Array.isArray(b) ? concatLists(a, b, work) : NO_OVERLOAD;
  return addOthers(a, b, work);
}

const addOthers: Binary = arithmetic({
  name: '_+_',
  small: (a, b) => a + b,
  int: (a, b) => checkedInt(a + b),
  uint: (a, b) => checkedUint(a + b),
  double: (a, b) => a + b,
  other: (a, b, work) => {
    if (a instanceof Uint8Array) return b instanceof Uint8Array ? concatBytes(a, b, work) : NO_OVERLOAD;
    if (a instanceof Timestamp) return b instanceof Duration ? addToTimestamp(a, b) : NO_OVERLOAD;
    if (!(a instanceof Duration)) return undefined;
    if (b instanceof Duration) return addDurations(a, b);
    return b instanceof Timestamp ? addToTimestamp(b, a) : NO_OVERLOAD;
  },
});

export function concatText(a: string, b: string, work: Work): string {
  const size = a.length + b.length;
  checkValueSize(size);
  if (size > 255) work.spend(size >> 3);
  return a + b;
}

/** When one list is empty the result is the other list itself, so that a `TextList` stays one. */
function concatLists(a: readonly Value[], b: readonly Value[], work: Work): readonly Value[] {
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  const size = a.length + b.length;
  checkValueSize(size);
  work.spend(size >> 1);
  return a.concat(b);
}

function concatBytes(a: Uint8Array, b: Uint8Array, work: Work): Uint8Array {
  const size = a.length + b.length;
  checkValueSize(size);
  work.spend(size >> 3);
  const joined = new Uint8Array(size);
  joined.set(a);
  joined.set(b, a.length);
  return joined;
}

export const subtract: Binary = arithmetic({
  name: '_-_',
  small: (a, b) => a - b,
  int: (a, b) => checkedInt(a - b),
  uint: (a, b) => checkedUint(a - b),
  double: (a, b) => a - b,
  other: (a, b) => {
    if (a instanceof Duration) return b instanceof Duration ? subtractDurations(a, b) : NO_OVERLOAD;
    if (!(a instanceof Timestamp)) return undefined;
    if (b instanceof Timestamp) return subtractTimestamps(a, b);
    return b instanceof Duration ? subtractFromTimestamp(a, b) : NO_OVERLOAD;
  },
});

export const multiply: Binary = arithmetic({
  name: '_*_',
  small: (a, b) => a * b,
  int: (a, b) => checkedInt(a * b),
  uint: (a, b) => checkedUint(a * b),
  double: (a, b) => a * b,
});

export const divide: Binary = arithmetic({
  name: '_/_',
  int: (a, b) => (b === 0n ? DIVISION_BY_ZERO : checkedInt(a / b)),
  uint: (a, b) => (b === 0n ? DIVISION_BY_ZERO : new Uint(a / b)),
  double: (a, b) => a / b,
});

export const modulo: Binary = arithmetic({
  name: '_%_',
  int: (a, b) => {
    if (b === 0n) return MODULUS_BY_ZERO;
    // the smallest int divided by -1 overflows, as in Go
    const quotient = checkedInt(a / b);
    return quotient instanceof CelError ? quotient : checkedInt(a % b);
  },
  uint: (a, b) => (b === 0n ? MODULUS_BY_ZERO : new Uint(a % b)),
});

/** `-x` */
export function negate(value: Value): Result {
  if (isInt(value)) return checkedInt(-BigInt(value));
  if (isDouble(value)) return double(-doubleValue(value));
  if (value instanceof Duration) return subtractDurations(new Duration(0n), value);
  return typeof value === 'boolean' ? NO_OVERLOAD : unsupported('-_', value);
}

/** `!x` */
export function not(value: Value): Result {
  return typeof value === 'boolean' ? !value : NO_OVERLOAD;
}

const ORDERED: ReadonlySet<string> = new Set([
  'bool',
  'int',
  'uint',
  'double',
  'string',
  'bytes',
  'google.protobuf.Timestamp',
  'google.protobuf.Duration',
]);

function ordering(name: string, holds: (order: number) => boolean): Binary {
  return (a, b, work) => {
    const order = compare(a, b, work);
    if (!(order instanceof CelError)) return holds(order);
    return ORDERED.has(typeName(a)) ? order : noOverload(name);
  };
}

/** An ordering of the dialect rule `unorderedNaN`. A left operand without any order is still an error. */
export function falseForNaN(ordered: Binary): Binary {
  return (a, b, work) =>
    (Number.isNaN(a) || Number.isNaN(b)) && ORDERED.has(typeName(a)) ? false : ordered(a, b, work);
}

export const less: Binary = ordering('_<_', (order) => order < 0);
export const lessOrEqual: Binary = ordering('_<=_', (order) => order <= 0);
export const greater: Binary = ordering('_>_', (order) => order > 0);
export const greaterOrEqual: Binary = ordering('_>=_', (order) => order >= 0);
