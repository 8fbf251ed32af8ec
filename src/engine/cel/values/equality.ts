/** CEL's `==`. */
import type { Work } from '#engine/values';
import { mapEntries, mapGet, mapSize } from './maps.ts';
import {
  CelError,
  type CelMap,
  Duration,
  isDouble,
  isMap,
  isNumeric,
  isUnreadableItem,
  type JsonMap,
  type Numeric,
  numericValue,
  Opaque,
  Optional,
  Timestamp,
  TypeValue,
  type Value,
} from './values.ts';

/**
 * Compares a list or map that the host holds in a type of its own with any value. Returns `undefined` if `a` is
 * something else.
 */
export type HostEquality = (a: Value, b: Value) => boolean | CelError | undefined;

/**
 * Whether two values are equal. Values of different kinds are not, but an int, a uint and a double can be. Host types
 * can answer with an error, which inside lists and maps counts as equal, as in cel-go.
 */
export function equal(a: Value, b: Value, work: Work, host?: HostEquality): boolean | CelError {
  switch (typeof a) {
    case 'string':
      return typeof b === 'string' && textsEqual(a, b, work);
    case 'boolean':
      return a === b;
    case 'number':
    case 'bigint':
      return a === b || (isNumeric(b) && numbersEqual(a, b));
    default:
      return (b === null ? undefined : host?.(a, b)) ?? objectsEqual(a, b, work, host);
  }
}

/** Comparing memory is faster than other work on texts: 128 characters are a step. */
function textsEqual(a: string, b: string, work: Work): boolean {
  if (a.length !== b.length) return false;
  if (a.length >= 128) work.spend(a.length >> 7);
  return a === b;
}

/** Integers are compared exactly. An integer and a double are compared as doubles. */
function numbersEqual(a: Numeric, b: Numeric): boolean {
  const x = numericValue(a);
  const y = numericValue(b);
  if (typeof x === typeof y) return x === y;
  return isDouble(a) || isDouble(b) ? Number(x) === Number(y) : BigInt(x) === BigInt(y);
}

function objectsEqual(
  a: Exclude<Value, string | boolean | number | bigint>,
  b: Value,
  work: Work,
  host?: HostEquality,
): boolean | CelError {
  if (a === null) return b === null;
  if (Array.isArray(a)) return Array.isArray(b) && listsEqual(a, b, work, host);
  if (isMap(a)) return isMap(b) && mapsEqual(a, b, work, host);
  if (a instanceof Opaque) {
    work.spend(a.weight + (b instanceof Opaque ? b.weight : 0));
    return a.equals ? a.equals(b, work) : new CelError('no such overload');
  }
  if (isNumeric(a)) return isNumeric(b) && numbersEqual(a, b);
  if (a instanceof Uint8Array) return b instanceof Uint8Array && bytesEqual(a, b, work);
  if (a instanceof Timestamp) return b instanceof Timestamp && a.nanos === b.nanos;
  if (a instanceof Duration) return b instanceof Duration && a.nanos === b.nanos;
  if (a instanceof TypeValue) return b instanceof TypeValue && a.name === b.name;
  if (a instanceof Optional) {
    if (!(b instanceof Optional)) return false;
    if (a.value === undefined || b.value === undefined) return a.value === b.value;
    // cel-go: only `==` has a special case for null; here the host type is asked
    if (b.value === null && a.value instanceof Opaque && a.value.flatEquality) return new CelError('no such overload');
    return host?.(a.value, b.value) ?? equal(a.value, b.value, work, host);
  }
  return isUnreadableItem(a) && a;
}

function listsEqual(a: readonly Value[], b: readonly Value[], work: Work, host?: HostEquality): boolean {
  if (a.length !== b.length) return false;
  for (let index = 0; index < a.length; index++) {
    work.spend(4);
    if (equal(a[index] as Value, b[index] as Value, work, host) === false) return false;
  }
  return true;
}

function mapsEqual(a: CelMap | JsonMap, b: CelMap | JsonMap, work: Work, host?: HostEquality): boolean {
  const [size, otherSize] = [mapSize(a), mapSize(b)];
  work.visitMap(size + otherSize);
  // Before any value is read: in an inventory, reading a placeholder leaves the policy undecided.
  if (size !== otherSize) return false;
  const entries = mapEntries(a);
  for (let index = 0; index < size; index++) {
    const entry = entries[index] as readonly [Value, Value];
    const other = mapGet(b, entry[0]);
    work.spend(8);
    if (other === undefined || equal(entry[1], other, work, host) === false) return false;
  }
  return true;
}

function bytesEqual(a: Uint8Array, b: Uint8Array, work: Work): boolean {
  if (a.length !== b.length) return false;
  work.spend(a.length >> 2);
  return a.every((byte, index) => byte === b[index]);
}
