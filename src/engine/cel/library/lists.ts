/** cel-go's list extension, version 3. */
import type { Int, Work } from '#engine/values';
import { Interrupt } from '../values/interrupt.ts';
import { NO_OVERLOAD } from '../values/no-overload.ts';
import { compare } from '../values/ordering.ts';
import { checkValueSize, sizeOf } from '../values/size.ts';
import { celGoType, genericGoType, typeName } from '../values/type-name.ts';
import { CelError, Duration, isInt, isMap, Optional, Timestamp, type Value } from '../values/values.ts';
import { overCostLimit } from './cost-limit.ts';
import { sortedIndices } from './go-sort.ts';
import { type CallCost, comparing, type Library, type Overload } from './library.ts';
import { ValueSet } from './value-set.ts';

type List = readonly Value[];

/** The cost of a call, and of the list that it creates. */
const CALL_AND_LIST = 11;

function slice(list: List, start: Int, end: Int): List | CelError {
  const refuse = (reason: string) => new CelError(`cannot slice(${start}, ${end}), ${reason}`);
  if (start < 0 || end < 0) return refuse('negative indexes not supported');
  if (start > end) return refuse('start index must be less than or equal to end index');
  if (end > list.length) return refuse(`list is length ${list.length}`);
  return list.slice(Number(start), Number(end));
}

function typeText(value: Value): string {
  if (Array.isArray(value)) return 'list(dyn)';
  if (value instanceof Optional) return 'optional_type(dyn)';
  return isMap(value) ? 'map(dyn, dyn)' : typeName(value);
}

function flatten(this: Work, list: Value, depth?: Value): List | CelError {
  if (!Array.isArray(list) || (depth !== undefined && !isInt(depth))) {
    return new CelError(`no such overload: ${typeText(list)}.flatten(${depth === undefined ? '' : typeText(depth)})`);
  }
  if (depth !== undefined && depth < 0) return new CelError('level must be non-negative');
  const flat: Value[] = [];
  const append = (items: List, left: number): void => {
    for (const item of items) {
      this.spend(1);
      if (left > 0 && Array.isArray(item)) append(item, left - 1);
      else flat.push(item);
    }
    checkValueSize(flat.length);
  };
  append(list, Number(depth ?? 1));
  return flat;
}

function range(this: Work, count: Int): List | CelError {
  if (count <= 0) return [];
  const over = overCostLimit(Number(count) + CALL_AND_LIST);
  if (over) return over;
  this.spend(Number(count) * 4);
  return Array.from({ length: Number(count) }, (_, index) => index);
}

/** The most elements of `lists.range` in newer dialects. */
const MAX_RANGE = 1_000_000;

function boundedRange(this: Work, count: Int): List | CelError {
  if (count < 0) return new CelError(`lists.range: size must be non-negative, got ${count}`);
  if (count <= MAX_RANGE) return range.call(this, count);
  return new CelError(`lists.range: size ${count} exceeds maximum allowed (${MAX_RANGE})`);
}

const distinct = comparing(
  (host) =>
    function (this: Work, list: List): List | CelError {
      const over = overCostLimit(selfCompareCost(list));
      if (over) return over;
      const known = new ValueSet(this, host);
      return list.filter((value) => {
        const isNew = !known.has(value);
        if (isNew) known.add(value);
        return isNew;
      });
    },
);

/** Whether values of this type can be sorted. */
export function isComparable(value: Value): boolean {
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint') return true;
  if (typeof value === 'boolean' || value instanceof Timestamp || value instanceof Duration) return true;
  return COMPARABLE_NAMES.has(typeName(value));
}

const COMPARABLE_NAMES: ReadonlySet<string> = new Set(['uint', 'double', 'bytes']);

function sort(this: Work, list: List): List | CelError {
  return sortByKeys.call(this, list, list);
}

function sortByKeys(this: Work, list: List, keys: Value): List | CelError {
  if (!Array.isArray(keys)) return NO_OVERLOAD;
  if (list.length === 0) return list;
  const [first = null] = keys as List;
  if (!isComparable(first)) return new CelError('list elements must be comparable');
  if (list.length > 1) {
    const type = typeName(first);
    if (keys.some((key: Value) => typeName(key) !== type)) {
      return new CelError('list elements must have the same type');
    }
  }
  const order = sortedIndices(list.length, (left, right) => {
    this.spend(4);
    const sign = compare(keys[left] as Value, keys[right] as Value, this);
    return typeof sign === 'number' && sign < 0;
  });
  return order.map((index) => list[index] as Value);
}

const outputCost: CallCost = (_args, result) => sizeOf(result) + CALL_AND_LIST;

const rangeCost: CallCost = ([count = null]) => (isInt(count) ? Math.max(Number(count), 0) : 1) + CALL_AND_LIST;

/** A range that is refused costs like a list with one element. */
const boundedRangeCost: CallCost = ([count = null]) =>
  (isInt(count) && count >= 0 && count <= MAX_RANGE ? Number(count) : 1) + CALL_AND_LIST;

/** k8s: the product is a float64 that is converted to uint64. A depth that is not an int makes the cost tracker panic. */
const flattenCost: CallCost = ([list, depth]) => {
  if (depth === undefined) return sizeOf(list) + CALL_AND_LIST;
  if (!isInt(depth)) throw panicked(`ref.Val is ${celGoType(depth)}, not types.Int`);
  const product = sizeOf(list) * Number(depth);
  return (product > -(2 ** 63) && product < 2 ** 64 ? product : 2 ** 63) + CALL_AND_LIST;
};

/** A negative depth counts as 1. */
const positiveFlattenCost: CallCost = (args, ...rest) => {
  const [list = null, depth = null] = args;
  return isInt(depth) && depth < 0 ? sizeOf(list) + CALL_AND_LIST : flattenCost(args, ...rest);
};

function lengthOf(value: Value | CelError): number {
  if (value instanceof CelError) return 0;
  if (!(value instanceof Optional)) return sizeOf(value);
  return value.value === undefined ? 0 : sizeOf(value.value);
}

const OUTPUT_BY_LENGTH: NonNullable<Overload['newerCost']> = {
  rule: 'listLengthCosts',
  cost: (_args, result) => lengthOf(result) + CALL_AND_LIST,
};

const FLATTEN_BY_LENGTH: NonNullable<Overload['newerCost']> = {
  rule: 'listLengthCosts',
  cost: ([list = null, depth = null]) => {
    const levels = isInt(depth) ? Math.max(Number(depth), 0) : 1;
    // k8s: the product stops at the largest uint64
    return Math.min(lengthOf(list) * levels, 2 ** 64) + CALL_AND_LIST;
  },
};

function panicked(reason: string): Interrupt {
  return new Interrupt(`internal error: interface conversion: ${reason}`);
}

/** The cost of comparing all elements with each other, twice. */
function selfCompareCost(list: Value | undefined): number {
  const size = sizeOf(list);
  const first = Array.isArray(list) ? (list as List)[0] : undefined;
  const factor = typeof first === 'string' || first instanceof Uint8Array ? 2.1 : 2;
  return Math.floor(size * size * factor) + CALL_AND_LIST;
}

/** k8s: a value that is not a list makes the cost tracker panic with the name of a missing method. */
function listCost(list: Value, type = celGoType(list)): number {
  if (Array.isArray(list)) return selfCompareCost(list);
  throw panicked(`${type} is not traits.Lister: missing method ${ADDABLE.has(type) ? 'Contains' : 'Add'}`);
}

const ADDABLE: ReadonlySet<string> = new Set(
  'types.Int types.Uint types.Double types.String types.Bytes types.Timestamp types.Duration'.split(' '),
);
const selfCost: CallCost = ([list = null]) => listCost(list);
const sortByCost: CallCost = ([, keys = null]) => listCost(keys);

/** The types of elements that can be sorted, each with its name in overload ids. */
const COMPARABLE_TYPES: readonly (readonly [type: string, idName: string])[] = [
  ['int', 'int'],
  ['uint', 'uint'],
  ['double', 'double'],
  ['bool', 'bool'],
  ['duration', 'google.protobuf.Duration'],
  ['timestamp', 'google.protobuf.Timestamp'],
  ['string', 'string'],
  ['bytes', 'bytes'],
];

const rows: readonly Overload[] = [
  {
    name: 'slice',
    id: 'list_slice',
    signature: 'list<T>.(int, int) -> list<T>',
    run: slice,
    copiesSlice: true,
    cost: outputCost,
    newerCost: OUTPUT_BY_LENGTH,
  },
  {
    name: 'flatten',
    id: 'list_flatten',
    signature: 'list<list<T>>.() -> list<T>',
    guard: 'none',
    run: flatten,
    cost: flattenCost,
    newerCost: FLATTEN_BY_LENGTH,
  },
  {
    name: 'flatten',
    id: 'list_flatten_int',
    signature: 'list<dyn>.(int) -> list<dyn>',
    guard: 'none',
    run: flatten,
    cost: flattenCost,
    until: 'positiveCosts',
  },
  {
    name: 'flatten',
    id: 'list_flatten_int',
    signature: 'list<dyn>.(int) -> list<dyn>',
    guard: 'none',
    run: flatten,
    cost: positiveFlattenCost,
    from: 'positiveCosts',
    newerCost: FLATTEN_BY_LENGTH,
  },
  ...COMPARABLE_TYPES.map(
    ([type, idName]): Overload => ({
      name: 'sort',
      id: `list_${idName}_sort`,
      signature: `list<${type}>.() -> list<${type}>`,
      guard: 'list',
      run: sort,
      cost: selfCost,
    }),
  ),
  ...COMPARABLE_TYPES.map(
    ([type, idName]): Overload => ({
      name: '@sortByAssociatedKeys',
      id: `list_${idName}_sortByAssociatedKeys`,
      signature: `list<T>.(list<${type}>) -> list<T>`,
      guard: 'list',
      run: sortByKeys,
      cost: sortByCost,
    }),
  ),
  {
    name: 'lists.range',
    id: 'lists_range',
    signature: '(int) -> list<int>',
    run: range,
    cost: rangeCost,
    until: 'boundedRanges',
  },
  {
    name: 'lists.range',
    id: 'lists_range',
    signature: '(int) -> list<int>',
    run: boundedRange,
    cost: boundedRangeCost,
    newerCost: {
      ...OUTPUT_BY_LENGTH,
      cost: ([count = null]) => (isInt(count) && count >= 0 && count <= MAX_RANGE ? Number(count) : 0) + CALL_AND_LIST,
    },
    from: 'boundedRanges',
  },
  {
    name: 'reverse',
    id: 'list_reverse',
    signature: 'list<T>.() -> list<T>',
    run: (list: List) => list.toReversed(),
    copiesSlice: true,
    cost: outputCost,
    newerCost: OUTPUT_BY_LENGTH,
  },
  {
    name: 'distinct',
    id: 'list_distinct',
    signature: 'list<T>.() -> list<T>',
    ...distinct,
    cost: selfCost,
    newerCost: { rule: 'genericCollections', cost: ([list = null]) => listCost(list, genericGoType(list, true)) },
  },
];

/** cel-go's `ext.Lists(3)`. */
export const lists: Library = { name: 'cel.lib.ext.lists', overloads: rows, overloadCostsFirst: true };
