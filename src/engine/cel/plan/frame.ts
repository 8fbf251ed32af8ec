/** One evaluation: its variables, its cost so far, and the limits that end it. */
import type { Work } from '#engine/values';
import type { HostEquality } from '../values/equality.ts';
import { Interrupt } from '../values/interrupt.ts';
import { codePoints, sizeOf } from '../values/size.ts';
import { type CelError, isMap, Optional, type Result, type Value } from '../values/values.ts';

export interface Frame {
  /** The values of the declared variables; `undefined` is a variable without a value. */
  readonly vars: readonly (Value | undefined)[];
  /** The variables and accumulators of comprehensions. */
  readonly locals: (Result | undefined)[];
  cost: number;
  readonly limit: number;
  /** The real work, which the cost does not always show. */
  readonly work: Work;
  readonly typedData: TypedData | undefined;
  /** Whether an optional has the size of its value: see `flatOptionalCosts` in `Dialect`. */
  readonly optionalSizes: boolean;
  /** The string whose size was counted last, and that size. */
  text: string;
  textSize: number;
}

/** Describes the data that the host holds in types of its own. `vars` are the values of the variables. */
export interface TypedData {
  isTyped(value: Value, vars: Frame['vars'], work: Work): boolean;
  equality(vars: Frame['vars'], work: Work): HostEquality;
}

/** Whether a list or map is data that the host holds in a type of its own. */
export function isHostTyped(value: Value, { typedData, vars, work }: Frame): boolean {
  return typedData?.isTyped(value, vars, work) === true;
}

/** Returns how the host compares such data, or `undefined` if it has none. */
export function hostEqualityOf({ typedData, vars, work }: Frame): HostEquality | undefined {
  return typedData?.equality(vars, work);
}

/** A planned node of an expression. */
export type Step = (frame: Frame) => Result;

const COST_EXCEEDED = new Interrupt('operation cancelled: actual cost limit exceeded');

/** Adds a cost. One rule of cel-go can give a negative cost: a sum below zero wraps around, as Go's uint64 does. */
export function charge(frame: Frame, cost: number): void {
  frame.cost += cost;
  if (frame.cost < 0) frame.cost += 2 ** 64;
  if (frame.cost > frame.limit) throw COST_EXCEEDED;
}

/** Adds `count` costs of 1. The API server adds them one by one, so its cost is `limit + 1` when it stops. */
export function chargeUnits(frame: Frame, count: number): void {
  frame.cost += count;
  if (frame.cost > frame.limit) {
    frame.cost = frame.limit + 1;
    throw COST_EXCEEDED;
  }
}

/** Ends a call whose operand is an error, at the cost that the dialect has for that. */
export function failedCall(frame: Frame, error: CelError, cost: number): CelError {
  chargeUnits(frame, cost);
  return error;
}

/** `sizeOf` a value, with the work of counting. The frame remembers the last string, which is often read again. */
export function countedSize(frame: Frame, value: Result): number {
  if (typeof value === 'string') {
    if (frame.text === value) return frame.textSize;
    frame.text = value;
    frame.textSize = codePoints(value);
    if (value.length > 255) frame.work.spend(value.length >> 3);
    return frame.textSize;
  }
  if (value instanceof Optional && frame.optionalSizes) return countedSize(frame, value.value ?? null);

  const size = sizeOf(value);
  if (size > 15 && isMap(value as Value)) frame.work.visitMap(size);
  return size;
}
