/** The operators of two operands, with faster steps for constant operands. */
import type { Work } from '#engine/values';
import type { Dialect } from '../dialect.ts';
import { equal, type HostEquality } from '../values/equality.ts';
import { mapGet } from '../values/maps.ts';
import { NO_OVERLOAD } from '../values/no-overload.ts';
import { codePoints, traversalCost } from '../values/size.ts';
import { CelError, isMap, isNumeric, mapKey, Opaque, type Result, type Value } from '../values/values.ts';
import {
  addOperator,
  type BinaryOperator,
  concatText,
  divide,
  falseForNaN,
  greater,
  greaterOrEqual,
  less,
  lessOrEqual,
  modulo,
  multiply,
  subtract,
} from './arithmetic.ts';
import { hasFields, isSafeName } from './field-steps.ts';
import {
  charge,
  chargeUnits,
  countedSize,
  type Frame,
  failedCall,
  hostEqualityOf,
  isHostTyped,
  type Step,
} from './frame.ts';
import { refusedKey } from './qualify.ts';
import { AFFIX_COSTS, matchesOperator, STRING_TESTS } from './string-tests.ts';

/** By the smaller value. A text that is certainly the longer one is not counted. */
function compared(a: Result, b: Result, frame: Frame): number {
  if (typeof a === 'string' && typeof b === 'string') {
    if (a.length >= 2 * b.length) return traversalCost(countedSize(frame, b));
    if (b.length >= 2 * a.length) return traversalCost(countedSize(frame, a));
  }
  return traversalCost(Math.min(countedSize(frame, a), countedSize(frame, b)));
}

function joined(a: Result, b: Result, frame: Frame): number {
  return traversalCost(countedSize(frame, a) + countedSize(frame, b));
}

function ordered(run: BinaryOperator['run'], id: string): BinaryOperator {
  return { run, cost: { [`${id}_string`]: compared, [`${id}_bytes`]: compared } };
}

/** The operator or function of that name that has two operands. */
export function operatorOf(name: string, dialect: Dialect): BinaryOperator | undefined {
  if (name === 'matches') return matchesOperator(dialect);
  const operator = BINARY.get(name);
  if (operator && dialect.unorderedNaN && name in INT_TESTS) return { ...operator, run: falseForNaN(operator.run) };
  const cost = dialect.affixCosts ? AFFIX_COSTS[name] : undefined;
  return operator && cost ? { ...operator, cost } : operator;
}

const BINARY: ReadonlyMap<string, BinaryOperator> = new Map<string, BinaryOperator>([
  ['_+_', { run: addOperator, typed: joinedLists, cost: { add_string: joined, add_bytes: joined } }],
  ['_-_', { run: subtract }],
  ['_*_', { run: multiply }],
  ['_/_', { run: divide }],
  ['_%_', { run: modulo }],
  ['_<_', ordered(less, 'less')],
  ['_<=_', ordered(lessOrEqual, 'less_equals')],
  ['_>_', ordered(greater, 'greater')],
  ['_>=_', ordered(greaterOrEqual, 'greater_equals')],
  [
    '@in',
    {
      run: contains,
      typed: containsTyped,
      cost: { in_list: (_, list, frame) => countedSize(frame, list) },
    },
  ],
  ...STRING_TESTS,
]);

/** k8s: a list of Go types gives a new list, also where nothing is added to it. */
function joinedLists(a: Value, b: Value, frame: Frame): readonly Value[] | undefined {
  const isSame = Array.isArray(a) && Array.isArray(b) && b.length === 0;
  return isSame && isHostTyped(a, frame) ? [...a] : undefined;
}

/** `in` where an operand can have a type of the host. Returns `undefined` where that changes nothing. */
function containsTyped(item: Value, aggregate: Value, frame: Frame): Result | undefined {
  if (!Array.isArray(aggregate)) return refusedKey(aggregate, item, frame);
  return typeof item === 'object' ? contains(item, aggregate, frame.work, hostEqualityOf(frame)) : undefined;
}

function contains(item: Value, aggregate: Value, work: Work, host?: HostEquality): Result {
  if (Array.isArray(aggregate)) {
    if (aggregate.length > LONG_LIST && isMap(item)) return containsMap(item, aggregate, work, host);
    return aggregate.some((element: Value) => {
      work.spend(1);
      return equal(item, element, work, host) === true;
    });
  }
  if (isMap(aggregate)) return mapGet(aggregate, item) !== undefined;
  return NO_OVERLOAD;
}

/** Below this, a search from the start is cheap in any case. */
const LONG_LIST = 64;
/** For each computation, the index at which its last search of a long list ended. */
const lastFound = new WeakMap<Work, number>();

/**
 * Policies find the new items of an update by `item in oldObject.items`. Both lists mostly have the same order, so a search that begins
 * at the last hit takes two comparisons. From the start, a role with 3,000 rules would take more work than a request may.
 */
function containsMap(item: Value, list: readonly Value[], work: Work, host?: HostEquality): boolean {
  const start = lastFound.get(work) ?? 0;
  for (let offset = 0; offset < list.length; offset++) {
    const index = (start + offset) % list.length;
    work.spend(1);
    if (equal(item, list[index] as Value, work, host) !== true) continue;
    lastFound.set(work, index);
    return true;
  }
  return false;
}

/** Evaluates both operands and charges for the call. Without `freeErrors`, it does so also when one is an error. */
export function binaryStep(
  operator: BinaryOperator,
  id: string | undefined,
  left: Step,
  right: Step,
  { freeErrors }: Dialect,
): Step {
  const { run, typed } = operator;
  const cost = id === undefined ? undefined : operator.cost?.[id];
  return (frame) => {
    const a = left(frame);
    if (freeErrors && a instanceof CelError) return a;
    const b = right(frame);
    if (freeErrors && b instanceof CelError) return b;
    const result =
      a instanceof CelError
        ? a
        : b instanceof CelError
          ? b
          : ((frame.typedData && typed?.(a, b, frame)) ?? run(a, b, frame.work));
    charge(frame, cost ? cost(a, b, frame) : 1);
    return result;
  };
}

/** `<`, `<=`, `>` or `>=` with a constant int on the right; `undefined` for other operators. */
export function intComparison(name: string, left: Step, constant: number, dialect: Dialect): Step | undefined {
  const operator = operatorOf(name, dialect);
  const { freeErrors } = dialect;
  const test = INT_TESTS[name];
  if (!operator || !test) return undefined;
  return (frame) => {
    const value = left(frame);
    if (freeErrors && value instanceof CelError) return value;
    const result =
      typeof value === 'number' && Number.isInteger(value)
        ? test(value, constant)
        : value instanceof CelError
          ? value
          : operator.run(value, constant, frame.work);
    chargeUnits(frame, 1);
    return result;
  };
}

const INT_TESTS: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  '_<_': (a, b) => a < b,
  '_<=_': (a, b) => a <= b,
  '_>_': (a, b) => a > b,
  '_>=_': (a, b) => a >= b,
};

/** `==` of two values. Only a list or map can have a type of the host, so scalars skip that question. */
function equality(a: Value, b: Value, frame: Frame): boolean | CelError {
  return equal(a, b, frame.work, typeof a === 'object' ? hostEqualityOf(frame) : undefined);
}

/**
 * `==` and `!=`. k8s: values that cannot be compared are an error for `==`, and unequal for `!=`. With `freeErrors`, an
 * error on the left costs 1, and the right side is not evaluated.
 */
export function equalityStep(left: Step, right: Step, negated: boolean, { freeErrors }: Dialect): Step {
  return (frame) => {
    const a = left(frame);
    if (freeErrors && a instanceof CelError) return failedCall(frame, a, 1);
    const b = right(frame);
    charge(frame, equalityCost(frame, a, b, negated));
    if (a instanceof CelError) return a;
    if (b instanceof CelError) return b;
    const same = equality(a, b, frame);
    return negated ? same !== true : same;
  };
}

function equalityCost(frame: Frame, a: Result, b: Result, negated: boolean): number {
  if (!negated && a instanceof Opaque && a.flatEquality) return 1;
  return compared(a, b, frame);
}

/** `==` and `!=` with a constant on the right. */
export function constantEquality(
  left: Step,
  constant: string | boolean | number | null,
  negated: boolean,
  dialect: Dialect,
): Step {
  if (typeof constant === 'string') return textEquality(left, constant, negated, dialect);
  return (frame) => {
    const value = left(frame);
    if (typeof value === 'boolean' || typeof value === 'number') {
      chargeUnits(frame, 1);
      return (value === constant) !== negated;
    }
    charge(frame, constantCost(frame, value, 1, negated));
    return comparedTo(frame, value, constant, negated);
  };
}

function textEquality(left: Step, constant: string, negated: boolean, { freeErrors }: Dialect): Step {
  const length = codePoints(constant);
  return (frame) => {
    const value = left(frame);
    if (freeErrors && value instanceof CelError) return failedCall(frame, value, 1);
    charge(frame, constantCost(frame, value, length, negated));
    if (typeof value === 'string') return (value === constant) !== negated;
    return comparedTo(frame, value, constant, negated);
  };
}

function comparedTo(frame: Frame, value: Result, constant: Value, negated: boolean): Result {
  if (value instanceof CelError) return value;
  const same = equality(value, constant, frame);
  return negated ? same !== true : same;
}

/** A chain of string concatenations. The sizes of the parts are added, so that no intermediate text must be counted. */
export function concatenationStep(
  parts: readonly Step[],
  constants: readonly (string | undefined)[],
  { freeErrors }: Dialect,
): Step {
  const sizes = constants.map((text) => (text === undefined ? undefined : codePoints(text)));
  return (frame) => {
    let result = (parts[0] as Step)(frame);
    let length = sizes[0] ?? countedSize(frame, result);
    for (let index = 1; index < parts.length; index++) {
      if (freeErrors && result instanceof CelError) return result;
      const part = (parts[index] as Step)(frame);
      if (freeErrors && part instanceof CelError) return part;
      const partLength = sizes[index] ?? countedSize(frame, part);
      charge(frame, traversalCost(length + partLength));
      if (result instanceof CelError) continue;
      if (typeof result === 'string' && typeof part === 'string') {
        result = concatText(result, part, frame.work);
        length += partLength;
      } else {
        result = part instanceof CelError ? part : addOperator(result, part, frame.work);
        length = countedSize(frame, result);
      }
    }
    return result;
  };
}

/**
 * The cost of comparing a value with a constant of that length. A string is only counted when it can be the shorter
 * one.
 */
function constantCost(frame: Frame, value: Result, length: number, negated: boolean): number {
  if (value instanceof Opaque && value.flatEquality && !negated) return 1;
  if (typeof value !== 'string') return traversalCost(Math.min(countedSize(frame, value), length));
  if (value.length >= length * 2) return traversalCost(length);
  if (length <= 10) return value === '' || length === 0 ? 0 : 1;
  return traversalCost(Math.min(codePoints(value), length));
}

/** `x in [constants]`, which costs nothing; `undefined` for members that a set cannot find. */
export function membershipStep(item: Step, members: readonly Value[]): Step | undefined {
  if (!members.every(isSetMember)) return undefined;
  const set = new Set(members.map(mapKey));
  return (frame) => {
    const value = item(frame);
    if (value instanceof CelError) return value;
    return set.has(mapKey(value));
  };
}

function isSetMember(value: Value): boolean {
  return typeof value === 'string' || typeof value === 'boolean' || isNumeric(value);
}

/** `'key' in map` with a constant key; `undefined` for a name that a prototype has. */
export function constantKeyStep(key: string, aggregate: Step, { freeErrors }: Dialect): Step | undefined {
  if (!isSafeName(key)) return undefined;
  return (frame) => {
    const value = aggregate(frame);
    if (freeErrors && value instanceof CelError) return value;
    chargeUnits(frame, 1);
    if (hasFields(value)) {
      if (value[key] !== undefined) return true;
      if (!Array.isArray(value)) return value instanceof Uint8Array ? NO_OVERLOAD : false;
    }
    return value instanceof CelError ? value : contains(key, value as Value, frame.work);
  };
}

/**
 * A chain of `&&`, which is `false` when any term is, or of `||`, which is `true` when any term is: `absorbing` is that
 * value. Otherwise the result is the first error, if there is one.
 */
export function logicalStep(terms: readonly Step[], absorbing: boolean): Step {
  const [first, second] = terms;
  if (terms.length === 2 && first && second) {
    return (frame) => {
      const a = first(frame);
      if (a === absorbing) return absorbing;
      const b = second(frame);
      if (b === absorbing) return absorbing;
      if (a !== !absorbing) return a instanceof CelError ? a : NO_OVERLOAD;
      return b === !absorbing ? b : b instanceof CelError ? b : NO_OVERLOAD;
    };
  }
  const count = terms.length;
  return (frame) => {
    let failed: CelError | undefined;
    for (let index = 0; index < count; index++) {
      const value = (terms[index] as Step)(frame);
      if (value === absorbing) return absorbing;
      if (value !== !absorbing) failed ??= value instanceof CelError ? value : NO_OVERLOAD;
    }
    return failed ?? !absorbing;
  };
}
