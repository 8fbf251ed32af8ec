/** Kubernetes' CEL library for lists. Each type in a table has its own overloads. */
import {
  addValues,
  CelError,
  compare,
  comparing,
  Duration,
  equal,
  isComparable,
  type Library,
  type Overload,
  Uint,
  type Value,
} from '#engine/cel/runtime.ts';
import { Double, type Work } from '#engine/values';

type List = readonly Value[];

function noSuchOverload(): CelError {
  return new CelError('no such overload');
}

function isSorted(this: Work, list: List): boolean | CelError {
  for (let index = 0; index < list.length; index++) {
    this.spend(1);
    const value = list[index] as Value;
    if (!isComparable(value)) return noSuchOverload();
    if (index === 0) continue;
    const order = compare(list[index - 1] as Value, value, this);
    if (typeof order === 'number' && order > 0) return false;
  }
  return true;
}

function sum(zero: Value): Overload['run'] {
  return function (list: List) {
    let total: Value = zero;
    for (const value of list) {
      this.spend(1);
      const next = addValues(total, value, this);
      if (next instanceof CelError) return next;
      total = next;
    }
    return total;
  };
}

/** `min` or `max`. k8s: an element that cannot be compared with the result so far (another type, or NaN) is ignored. */
function extreme(name: string, sign: 1 | -1): Overload['run'] {
  return function (list: List) {
    if (list.length === 0) return new CelError(`${name} called on empty list`);
    let best = list[0] as Value;
    for (const value of list) {
      this.spend(1);
      if (!isComparable(value)) return noSuchOverload();
      const order = compare(best, value, this);
      if (typeof order === 'number' && order * sign < 0) best = value;
    }
    return best;
  };
}

/** Makes a function that searches its target for its argument. `search` gets the test for one element. */
function searching(
  search: (target: Value, isWanted: (element: Value) => boolean) => Value,
): Pick<Overload, 'run' | 'runWith'> {
  return comparing(
    (host) =>
      function (this: Work, target: Value, item: Value): Value {
        return search(target, (element) => {
          this.spend(1);
          return equal(element, item, this, host) === true;
        });
      },
  );
}

const indexOf = searching((list, isWanted) => (list as List).findIndex(isWanted));
const lastIndexOf = searching((list, isWanted) => (list as List).findLastIndex(isWanted));
/** Whether a list has an item. A value that is not a list is compared itself. */
const includes = searching((target, isWanted) => (Array.isArray(target) ? target.some(isWanted) : isWanted(target)));

const COMPARABLE_TYPES = ['int', 'uint', 'double', 'bool', 'duration', 'timestamp', 'string', 'bytes'];

/** The first one is the sum of an empty list of unknown type. */
const ZEROS: readonly (readonly [type: string, zero: Value])[] = [
  ['int', 0],
  ['uint', new Uint(0n)],
  ['double', new Double(0)],
  ['duration', new Duration(0n)],
];

const min = extreme('min', -1);
const max = extreme('max', 1);

const rows: readonly Overload[] = [
  ...COMPARABLE_TYPES.map((type) => ({
    name: 'isSorted',
    id: `list_${type}_is_sorted_bool`,
    signature: `list<${type}>.() -> bool`,
    run: isSorted,
  })),
  ...ZEROS.map(([type, zero]) => ({
    name: 'sum',
    id: `list_${type}_sum_${type}`,
    signature: `list<${type}>.() -> ${type}`,
    run: sum(zero),
  })),
  ...COMPARABLE_TYPES.map((type) => ({
    name: 'max',
    id: `list_${type}_max_${type}`,
    signature: `list<${type}>.() -> ${type}`,
    run: max,
  })),
  ...COMPARABLE_TYPES.map((type) => ({
    name: 'min',
    id: `list_${type}_min_${type}`,
    signature: `list<${type}>.() -> ${type}`,
    run: min,
  })),
  { name: 'indexOf', id: 'list_a_index_of_int', signature: 'list<A>.(A) -> int', ...indexOf },
  { name: 'lastIndexOf', id: 'list_a_last_index_of_int', signature: 'list<A>.(A) -> int', ...lastIndexOf },
  { name: 'includes', id: 'list_includes_dyn_dyn', signature: 'dyn.(dyn) -> bool', ...includes },
];

/** API server: pkg/cel/library/lists.go. */
export const comparableLists: Library = { name: 'kubernetes.lists', overloads: rows };
