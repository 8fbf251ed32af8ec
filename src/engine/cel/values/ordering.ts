/** The order of values, for `<` and for sorting. */
import type { Work } from '#engine/values';
import { NO_OVERLOAD } from './no-overload.ts';
import {
  CelError,
  Duration,
  isDouble,
  isNumeric,
  type Numeric,
  numericValue,
  Timestamp,
  Uint,
  type Value,
} from './values.ts';

const NAN_ORDER = new CelError('NaN values cannot be ordered');

/** Compares two values: negative, zero or positive; an error when they have no order. */
export function compare(a: Value, b: Value, work: Work): number | CelError {
  if (typeof a === 'string') return typeof b === 'string' ? compareText(a, b, work) : NO_OVERLOAD;
  if (Number.isNaN(a)) return NAN_ORDER;
  if (isNumeric(a)) return isNumeric(b) ? compareNumbers(a, b) : NO_OVERLOAD;
  if (typeof a === 'boolean') return typeof b === 'boolean' ? Number(a) - Number(b) : NO_OVERLOAD;
  if (a instanceof Timestamp) return b instanceof Timestamp ? sign(a.nanos, b.nanos) : NO_OVERLOAD;
  if (a instanceof Duration) return b instanceof Duration ? sign(a.nanos, b.nanos) : NO_OVERLOAD;
  if (a instanceof Uint8Array) return b instanceof Uint8Array ? compareBytes(a, b, work) : NO_OVERLOAD;
  return NO_OVERLOAD;
}

function sign<T extends number | bigint>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function compareNumbers(a: Numeric, b: Numeric): number | CelError {
  const x = numericValue(a);
  const y = numericValue(b);
  const aDouble = isDouble(a);
  const bDouble = isDouble(b);
  if (!aDouble && !bDouble) return typeof x === typeof y ? sign(x, y) : sign(BigInt(x), BigInt(y));
  if (Number.isNaN(x) || Number.isNaN(y)) return NAN_ORDER;
  if (aDouble && bDouble) return sign(Number(x), Number(y));
  return aDouble ? -compareIntDouble(b, Number(x)) : compareIntDouble(a, Number(y));
}

/** A double outside the range of the integer's type decides at once. Inside it the integer is converted to a double. */
function compareIntDouble(integer: Numeric, real: number): number {
  const unsigned = integer instanceof Uint;
  if (real < (unsigned ? 0 : -(2 ** 63))) return 1;
  if (real > (unsigned ? 2 ** 64 : 2 ** 63)) return -1;
  return sign(Number(numericValue(integer)), real);
}

/** Compares by code point, which is also the order of the UTF-8 bytes. */
export function compareText(a: string, b: string, work: Work): number {
  const length = Math.min(a.length, b.length);
  let index = 0;
  while (index < length && a.charCodeAt(index) === b.charCodeAt(index)) index++;
  work.spend(index >> 1);
  if (index === length) return a.length - b.length;
  return codePointRank(a.charCodeAt(index)) - codePointRank(b.charCodeAt(index));
}

/** Surrogates are parts of code points that come after all other UTF-16 units. */
function codePointRank(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x10000 : unit;
}

function compareBytes(a: Uint8Array, b: Uint8Array, work: Work): number {
  const length = Math.min(a.length, b.length);
  let index = 0;
  while (index < length && a[index] === b[index]) index++;
  work.spend(index >> 1);
  return index === length ? a.length - b.length : (a[index] ?? 0) - (b[index] ?? 0);
}
