/**
 * Comprehensions: the loops that macros expand to. Those of the standard macros have an implementation each, which does
 * not build a new accumulator in each turn; their costs are those of the expansion.
 */
import type { Dialect } from '../dialect.ts';
import { formatValue } from '../values/format-value.ts';
import { mapEntries, mapKeys } from '../values/maps.ts';
import { NO_OVERLOAD } from '../values/no-overload.ts';
import { sizeOf } from '../values/size.ts';
import { celGoType, typeName } from '../values/type-name.ts';
import { CelError, CelMap, isMap, type Result, type Value } from '../values/values.ts';
import { charge, chargeUnits, type Frame, type Step } from './frame.ts';

/** The locals of the frame that hold the variables of a comprehension, and the work of a turn. */
export interface LoopSlots {
  readonly variable: number;
  readonly variable2: number | undefined;
  readonly accumulator: number;
  /** The steps that each turn takes, whatever the data. The planner knows them when it has planned the body. */
  steps: number;
}

/** What a loop visits: for two variables pairs of an index or key and its value. Or the error of another range. */
function elementsOf({ work }: Frame, range: Result, { variable2 }: LoopSlots): readonly Value[] | CelError {
  const pairs = variable2 !== undefined;
  if (Array.isArray(range)) return pairs ? range.map((item: Value, index) => [index, item]) : range;
  if (range instanceof CelError) return range;
  if (!isMap(range)) return notIterable(range, pairs);
  const elements = pairs ? mapEntries(range) : mapKeys(range);
  work.visitMap(elements.length * (pairs ? 2 : 1));
  return elements;
}

/** A range of the dialect rule `emptyLoops`: each value of size 0, such as `""`, becomes an empty list. */
export function orEmptyList(range: Step): Step {
  return (frame) => {
    const value = range(frame);
    if (Array.isArray(value) || value instanceof CelError || isMap(value)) return value;
    return (typeof value === 'string' ? value === '' : sizeOf(value) === 0) ? [] : value;
  };
}

/** Starts a turn: counts its work and sets the variables. */
function enter({ locals, work }: Frame, slots: LoopSlots, element: Value): void {
  work.spend(slots.steps);
  assign(locals, slots, element);
}

function assign(locals: (Result | undefined)[], slots: LoopSlots, element: Value): void {
  if (slots.variable2 === undefined) locals[slots.variable] = element;
  else {
    const pair = element as readonly [Value, Value];
    locals[slots.variable] = pair[0];
    locals[slots.variable2] = pair[1];
  }
}

function notIterable(range: Value, two: boolean): CelError {
  const type = celGoType(range);
  return new CelError(two ? `unsupported comprehension range type: ${type}` : `got '${type}', expected iterable type`);
}

/**
 * `all`, which ends with the first `false`, and `exists`, which ends with the first `true`: `absorbing` is that value.
 * Each turn costs the loop's condition (the accumulator, the call that tests it, and for `exists` its negation) and the
 * accumulator. After the decisive element the condition is evaluated once more, which ends the loop.
 */
export function quantifier(range: Step, slots: LoopSlots, predicate: Step, absorbing: boolean): Step {
  const condition = absorbing ? 3 : 2;
  const neutral = !absorbing;
  const { variable, variable2 } = slots;
  return (frame) => {
    const over = range(frame);
    // a list and one variable are the usual case, which is worth a shorter way
    const list = variable2 === undefined && Array.isArray(over) ? over : undefined;
    const elements = list ?? elementsOf(frame, over, slots);
    if (!Array.isArray(elements)) return elements as CelError;
    const { length } = elements;
    const { locals, work } = frame;
    const { steps } = slots;
    let failed: CelError | undefined;
    for (let index = 0; index < length; index++) {
      // the work of up to 16 turns is counted at once
      if (index % 16 === 0) work.spend(steps * Math.min(16, length - index));
      chargeUnits(frame, condition + 1);
      if (list) locals[variable] = list[index];
      else assign(locals, slots, elements[index] as Value);
      const value = predicate(frame);
      if (value === neutral) continue;
      if (value === absorbing) {
        chargeUnits(frame, index + 1 < length ? condition + 1 : 1);
        return absorbing;
      }
      failed ??= value instanceof CelError ? value : NO_OVERLOAD;
    }
    chargeUnits(frame, 1);
    return failed ?? neutral;
  };
}

/** `exists_one`: it never ends early, and the last error is its result. */
export function counter(range: Step, slots: LoopSlots, predicate: Step, { freeErrors }: Dialect): Step {
  return (frame) => {
    const elements = elementsOf(frame, range(frame), slots);
    if (!Array.isArray(elements)) return elements as CelError;
    let matches = 0;
    let failed: CelError | undefined;
    for (let index = 0; index < elements.length; index++) {
      enter(frame, slots, elements[index] as Value);
      const value = predicate(frame);
      if (value === true) {
        chargeUnits(frame, freeErrors && failed ? 1 : 2);
        matches++;
      } else if (value !== false) failed = value instanceof CelError ? value : NO_OVERLOAD;
    }
    chargeUnits(frame, 2);
    return failed ?? matches === 1;
  };
}

/**
 * `map`, `filter`, `transformList`: each turn appends `[element]`, a list literal that costs 10 unless it is constant.
 */
export function collector(
  range: Step,
  slots: LoopSlots,
  filter: Step | undefined,
  element: Step,
  constant: boolean,
  { freeErrors }: Dialect,
): Step {
  return (frame) => {
    const elements = elementsOf(frame, range(frame), slots);
    if (!Array.isArray(elements)) return elements as CelError;
    const items: Value[] = [];
    let failed: CelError | undefined;
    for (let index = 0; index < elements.length; index++) {
      enter(frame, slots, elements[index] as Value);
      const kept = filter ? filter(frame) : true;
      if (kept === false) continue;
      if (kept !== true) {
        // the accumulator is an error from now on, but later turns are still evaluated
        failed = kept instanceof CelError ? kept : NO_OVERLOAD;
        continue;
      }
      chargeUnits(frame, 1);
      if (freeErrors && failed) continue;
      const value = element(frame);
      if (freeErrors && value instanceof CelError) {
        failed = value;
        continue;
      }
      if (!constant) charge(frame, 10);
      chargeUnits(frame, 1);
      if (value instanceof CelError) failed ??= value;
      else if (!failed) items.push(value);
    }
    chargeUnits(frame, 1);
    return failed ?? items;
  };
}

/** `transformMap`: each turn inserts a value under the key. After an error the following turns are not evaluated. */
export function inserter(
  range: Step,
  slots: LoopSlots,
  filter: Step | undefined,
  key: Step,
  value: Step,
  { freeErrors }: Dialect,
): Step {
  return mapBuilder(range, slots, filter, (frame, map, failed) => {
    chargeUnits(frame, 1);
    if (failed) return failed;
    const under = key(frame);
    if (under instanceof CelError) return under;
    const item = value(frame);
    if (freeErrors && item instanceof CelError) return item;
    chargeUnits(frame, 1);
    return item instanceof CelError ? item : insert(frame, map, under, item);
  });
}

/** `transformMapEntry`: each turn inserts the entries of a map. */
export function entryInserter(
  range: Step,
  slots: LoopSlots,
  filter: Step | undefined,
  entry: Step,
  { freeErrors }: Dialect,
): Step {
  return mapBuilder(range, slots, filter, (frame, map, failed) => {
    chargeUnits(frame, 1);
    if (freeErrors && failed) return failed;
    const items = entry(frame);
    if (freeErrors && items instanceof CelError) return items;
    chargeUnits(frame, 1);
    if (failed) return failed;
    if (items instanceof CelError) return items;
    if (!isMap(items)) return new CelError(`no such overload: cel.@mapInsert(map, ${typeName(items)})`);
    const entries = mapEntries(items);
    frame.work.visitMap(entries.length);
    for (const [key, value] of entries) {
      const fault = insert(frame, map, key, value);
      if (fault) return fault;
    }
    return undefined;
  });
}

function insert(frame: Frame, map: CelMap, key: Value, value: Value): CelError | undefined {
  frame.work.spend(20);
  if (map.has(key)) return new CelError(`insert failed: key ${formatValue(key, frame.work)} already exists`);
  map.set(key, value);
  return undefined;
}

/** Inserts into the map that is built. `failed` and the result are the accumulator's error, if it has one. */
type Insertion = (frame: Frame, map: CelMap, failed: CelError | undefined) => CelError | undefined;

function mapBuilder(range: Step, slots: LoopSlots, filter: Step | undefined, insertion: Insertion): Step {
  return (frame) => {
    const elements = elementsOf(frame, range(frame), slots);
    if (!Array.isArray(elements)) return elements as CelError;
    const map = new CelMap();
    let failed: CelError | undefined;
    for (let index = 0; index < elements.length; index++) {
      enter(frame, slots, elements[index] as Value);
      const kept = filter ? filter(frame) : true;
      if (kept === true) failed = insertion(frame, map, failed);
      else if (kept !== false) failed = kept instanceof CelError ? kept : NO_OVERLOAD;
    }
    chargeUnits(frame, 1);
    return failed ?? map;
  };
}

/** Any other comprehension, evaluated as it is written. */
export function comprehension(
  range: Step,
  slots: LoopSlots,
  init: Step,
  condition: Step,
  step: Step,
  result: Step,
): Step {
  return (frame) => {
    const over = range(frame);
    frame.locals[slots.accumulator] = init(frame);
    const elements = elementsOf(frame, over, slots);
    if (!Array.isArray(elements)) return elements as CelError;
    for (let index = 0; index < elements.length; index++) {
      enter(frame, slots, elements[index] as Value);
      if (condition(frame) !== true) break;
      frame.locals[slots.accumulator] = step(frame);
    }
    return result(frame);
  };
}
