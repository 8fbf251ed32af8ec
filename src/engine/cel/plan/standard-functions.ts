/**
 * Functions that the planner evaluates without a library: `size`, `type`, `dyn`, and those of optionals. Each costs 1.
 */
import { Double, type Work } from '#engine/values';
import type { Dialect } from '../dialect.ts';
import { formatValue } from '../values/format-value.ts';
import { mapSize } from '../values/maps.ts';
import { NO_OVERLOAD, noOverload } from '../values/no-overload.ts';
import { typeName } from '../values/type-name.ts';
import {
  CelError,
  contentOf,
  Duration,
  isMap,
  Opaque,
  Optional,
  type Result,
  Timestamp,
  TypeValue,
  Uint,
  type Value,
} from '../values/values.ts';
import { chargeUnits, countedSize, failedCall, isHostTyped, type Step } from './frame.ts';

export type Unary = (value: Value, work: Work) => Result;

/** Functions of one argument, by name. */
export const UNARY: ReadonlyMap<string, Unary> = new Map<string, Unary>([
  ['type', (value) => new TypeValue(typeName(value))],
  ['dyn', (value) => value],
  ['optional.of', (value) => new Optional(value)],
  ['optional.ofNonZeroValue', ofNonZeroValue],
  ['hasValue', onOptional('hasValue', (optional) => optional.value !== undefined)],
  ['value', onOptional('value', dereference)],
  ['first', onList('first', (list) => optionalOf(list[0]))],
  ['last', onList('last', (list) => optionalOf(list.at(-1)))],
  ['optional.unwrap', onList('optional.unwrap', (list, work) => unwrap('optional.unwrap', list, work))],
  ['unwrapOpt', onList('unwrapOpt', (list, work) => unwrap('unwrapOpt', list, work))],
]);

/** `errorCost` is what the call costs if its operand is an error. */
export function unaryStep(run: Unary, operand: Step, errorCost: number): Step {
  return (frame) => {
    const value = operand(frame);
    if (value instanceof CelError) return failedCall(frame, value, errorCost);
    chargeUnits(frame, 1);
    return run(value, frame.work);
  };
}

function ofNonZeroValue(value: Value, work: Work): Optional {
  return isZero(value, work) ? Optional.none : new Optional(value);
}

/** k8s: `optional.ofNonZeroValue`, where lists and maps in types of the host are never zero. */
export function typedOptional(operand: Step, errorCost: number): Step {
  return (frame) => {
    const value = operand(frame);
    if (value instanceof CelError) return failedCall(frame, value, errorCost);
    chargeUnits(frame, 1);
    const optional = ofNonZeroValue(value, frame.work);
    const isEmpty = optional === Optional.none && typeof value === 'object' && value !== null;
    return isEmpty && isHostTyped(value, frame) ? new Optional(value) : optional;
  };
}

/** `size` */
export function sizeStep(operand: Step, errorCost: number): Step {
  return (frame) => {
    const value = operand(frame);
    if (value instanceof CelError) return failedCall(frame, value, errorCost);
    chargeUnits(frame, 1);
    const sized = typeof value === 'string' || Array.isArray(value) || value instanceof Uint8Array || isMap(value);
    if (sized) return countedSize(frame, value);
    return value instanceof Timestamp || value instanceof Duration ? NO_OVERLOAD : noOverload('size');
  };
}

/**
 * `or` and `orValue`, which returns the content instead of the optional. The right side is only evaluated when the left
 * one is none.
 */
export function optionalOrStep(
  left: Step,
  right: Step | Value,
  name: 'or' | 'orValue',
  { strictOptionals }: Dialect,
): Step {
  return (frame) => {
    const value = left(frame);
    if (!(value instanceof Optional)) return strictOptionals && !(value instanceof CelError) ? NO_OVERLOAD : value;
    const content = contentOf(value);
    if (content === undefined) return typeof right === 'function' ? right(frame) : right;
    return name === 'or' ? value : content;
  };
}

function dereference(optional: Optional): Result {
  const content = contentOf(optional);
  return content === undefined ? new CelError('optional.none() dereference') : content;
}

function onOptional(name: string, run: (optional: Optional) => Result): Unary {
  return (value) => (value instanceof Optional ? run(value) : noOverload(`${name}(${typeName(value)})`));
}

function onList(name: string, run: (list: readonly Value[], work: Work) => Result): Unary {
  return (value, work) =>
    Array.isArray(value) && !(value[0] instanceof CelError)
      ? run(value, work)
      : noOverload(`${name}(${typeName(value)})`);
}

function optionalOf(value: Value | undefined): Optional {
  return value === undefined ? Optional.none : new Optional(value);
}

function unwrap(name: string, list: readonly Value[], work: Work): Result {
  work.spend(list.length);
  const items: Value[] = [];
  for (const item of list) {
    if (!(item instanceof Optional)) {
      // k8s: the type of a list is judged by its first element only
      if (item === list[0]) return noOverload(`${name}(list)`);
      return new CelError(`value ${item === null ? 0 : formatValue(item, work)} is not optional`);
    }
    if (item.value !== undefined) items.push(item.value);
  }
  return items;
}

/** Whether a value is the zero value of its type. */
function isZero(value: Value, work: Work): boolean {
  if (value === null || value === false || value === '' || value === 0) return true;
  if (value instanceof Double) return value.value === 0;
  if (value instanceof Uint) return value.value === 0n;
  if (value instanceof Duration) return value.nanos === 0n;
  if (value instanceof Timestamp) return value.nanos === ZERO_TIME;
  if (Array.isArray(value) || value instanceof Uint8Array) return value.length === 0;
  if (isMap(value)) {
    const size = mapSize(value);
    work.visitMap(size);
    return size === 0;
  }
  return value instanceof Opaque && value.isZero?.() === true;
}

/** Go's zero time: 0001-01-01T00:00:00Z. */
const ZERO_TIME = -62_135_596_800n * 1_000_000_000n;
