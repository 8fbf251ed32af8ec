/**
 * An *extent* is an upper bound on the size of a value, and on the sizes of the values in it. The cost estimate
 * computes with extents in place of values. An optional counts as its content.
 *
 * estimate.ts gives each node of a filter an extent. For a list of strings in the request, `size` is `size(list)`, and
 * `sum((item) => item.size)` is the total length of its strings. Both are polynomials (polynomial.ts). A *place* is a
 * value in the request (place.ts). An extent may be too large, but never too small.
 */

import { mapEntriesOf } from '#compiler/cel-text';
import { sizeOf as sizeOfValue, type Value } from '#engine/cel/runtime.ts';
import { memo, memoFor, once } from '#engine/values';
import { STRING_SHAPE } from '../shapes.ts';
import { freshVariable } from '../tree/node.ts';
import { fieldPlace, itemOf, onlyAs, type RequestPart, rootPlace, valueUnder } from './place.ts';
import { most, type Polynomial, plus, polynomialOf, sizeOfPlace, summed, times, ZERO } from './polynomial.ts';

export interface Extent {
  /** The most characters of a string, items of a list, or entries of a map. */
  readonly size: Polynomial;
  /** Sums `bound` over the items of a list, or the keys of a map. */
  sum(bound: (item: Extent) => Polynomial): Polynomial;
  /** Returns the extent of the value under a key. Without a key, it holds for any of the values. */
  at(key?: Extent): Extent;
  /** Set if the value is known at compile time. */
  readonly constant?: Value;
  /** Set if the value is the one at this place of the request, unless that is absent. */
  readonly place?: RequestPart | undefined;
}

/** The extent of a value without a size, such as a number, or of an empty one. */
export const EMPTY_EXTENT: Extent = { size: ZERO, sum: () => ZERO, at: () => EMPTY_EXTENT };
/** The extent of a string of this length. */
export const text = (size: Polynomial): Extent => ({ ...EMPTY_EXTENT, size });

/** The extent of a value that is one of these. */
export const unionOfExtents = (all: readonly Extent[]): Extent => combineExtents(all, most);

/** The extent of the concatenation of these strings or lists. */
export const concatenated = (all: readonly Extent[]): Extent => combineExtents(all, (parts) => plus(...parts));

/**
 * Merges extents, with `combine` for their sizes and sums: the maximum for a choice, or the sum for a concatenation.
 */
function combineExtents(all: readonly Extent[], combine: (parts: readonly Polynomial[]) => Polynomial): Extent {
  // A polynomial without terms is 0, so this drops the empty values.
  const parts = all.filter((part) => part.size.size > 0);
  const [first = EMPTY_EXTENT, second] = parts;
  // The value can also be an empty one that was filtered out, so `constant` and `place` no longer hold.
  if (!second) return { size: first.size, sum: first.sum, at: first.at };
  return {
    size: combine(parts.map(({ size }) => size)),
    sum: (bound) => combine(parts.map((part) => part.sum(bound))),
    at: (key) => unionOfExtents(parts.map((part) => part.at(key))),
  };
}

/**
 * Returns an extent that bounds `of(item)` for any one item of a list. A polynomial cannot express the largest item, so
 * this takes the sum over all: the length of `args[i]` is bounded by the total length of `args`.
 */
export function anyFor(list: Pick<Extent, 'sum'>, of: (item: Extent) => Extent): Extent {
  return {
    size: list.sum((item) => of(item).size),
    sum: (bound) => list.sum((item) => of(item).sum(bound)),
    at: (key) => anyFor(list, (item) => of(item).at(key)),
  };
}

/** A literal with more items counts as that many times its largest item, which saves the estimate a visit for each. */
const MOST_SUMMED = 8;

/** Returns the extent of a literal with these keys and values. For a list, each item is both key and value. */
export function literalExtent(entries: readonly (readonly [Extent, Extent])[]): Extent {
  const key = once(() => unionOfExtents(entries.map(([entryKey]) => entryKey)));
  const value = once(() => unionOfExtents(entries.map(([, entryValue]) => entryValue)));
  // A key that is not a constant could be `name`, so its value counts too.
  const under = (name: string): Extent =>
    unionOfExtents(entries.filter(([{ constant = name }]) => constant === name).map(([, entryValue]) => entryValue));
  return {
    size: plus(entries.length),
    sum: (bound) =>
      entries.length > MOST_SUMMED
        ? times(entries.length, bound(key()))
        : plus(...entries.map(([entryKey]) => bound(entryKey))),
    at: (wanted) => (typeof wanted?.constant === 'string' ? under(wanted.constant) : value()),
  };
}

const strings = memo<Extent>(10_000);

export function extentOfValue(value: Value): Extent {
  return typeof value === 'string' ? strings(value, () => measured(value)) : measured(value);
}

function measured(value: Value): Extent {
  const entries = Array.isArray(value)
    ? value.map(extentOfValue).map((item) => [item, item] as const)
    : mapEntriesOf(value)?.map(([key, item]) => [extentOfValue(key), extentOfValue(item)] as const);
  if (entries) return { ...literalExtent(entries), constant: value };
  return { ...text(plus(typeof value === 'string' ? sizeOfValue(value) : 0)), constant: value };
}

/**
 * Returns the extent of the parts of a string, as `split` and `findAll` give them. There is at most one more part than
 * characters, and together they are not longer than the string.
 */
export function pieces({ size }: Extent): Extent {
  const count = plus(size, 1);
  const sum: Extent['sum'] = (bound) => {
    // Bound one part of unknown size. A term without that size counts once for each part. In any other term, the size
    // of the whole string `s` takes its place. So `3 + 2 × size(part)` sums to `3 × (size(s) + 1) + 2 × size(s)`.
    const piece = sizeOfPlace(rootPlace(freshVariable().name, STRING_SHAPE));
    const terms = [...bound(text(piece)).values()].map(({ weight, factors }) => {
      const otherFactors = factors.filter(({ key }) => !piece.has(key));
      const totals =
        otherFactors.length === factors.length ? [count] : factors.slice(otherFactors.length).map(() => size);
      return totals.reduce(times, polynomialOf([{ weight, factors: otherFactors }]));
    });
    return plus(...terms);
  };
  return { size: count, sum, at: () => text(size) };
}

/**
 * The keys of the places whose items are being summed. A loop inside of another one over the same place needs its own
 * variable.
 */
const visiting: string[] = [];

/** The largest size of a value whose shape has `isSmall`. */
const SMALL = 253;

const extents = memoFor<Extent>();

/** Returns the extent of a part of the request. Its size is a factor of the polynomial, unless the shape bounds it. */
export function extentAt(place: RequestPart): Extent {
  return extents(place, '', () => newExtent(place));
}

function newExtent(place: RequestPart): Extent {
  const { shape } = place;
  if (shape.constant !== undefined) return extentOfValue(shape.constant);
  if (shape.maxLength !== undefined) return text(plus(shape.maxLength));

  const [isMap, isList, isString] = ['map', 'list', 'string'].map((type) => shape.types.includes(type));
  if (!isMap && !isList && !isString) return { ...EMPTY_EXTENT, place };

  const overItems = (of: RequestPart): Pick<Extent, 'sum'> => ({ sum: (bound) => sumOver(of, bound) });
  const anyItem = (): Extent => (isList ? anyFor(overItems(onlyAs(place, 'list')), (item) => item) : EMPTY_EXTENT);
  const under = (key: RequestPart): Extent => extentAt(valueUnder(place, key));

  // In `m.exists(k, m[k] == …)`, `m[k]` is a place of its own, so the loop counts each value once. Any other key can
  // lead to any of the values.
  const valueOfMap = (key: Extent | undefined): Extent => {
    if (key?.place && isItemOf(key.place, place)) return under(key.place);
    return anyFor(overItems(place), (item) => (item.place ? under(item.place) : EMPTY_EXTENT));
  };

  return {
    size: shape.isSmall ? plus(SMALL) : sizeOfPlace(place),
    place,
    sum: (bound) => (isMap || isList ? sumOver(place, bound) : ZERO),
    at: (key) => {
      if (typeof key?.constant === 'string') return isMap ? extentAt(fieldPlace(place, key.constant)) : EMPTY_EXTENT;

      const value = isMap ? valueOfMap(key) : EMPTY_EXTENT;
      return isList ? unionOfExtents([value, anyItem()]) : value;
    },
  };
}

/** Whether a place is the variable of some loop over `list`, at any depth of nesting. */
function isItemOf({ key }: RequestPart, list: RequestPart): boolean {
  // `itemOf` ends an item's key with the number of enclosing loops over the same list, as in `object/.items/#1`.
  return key.replace(/\d+$/, '0') === itemOf(list).key;
}

/** Sums `bound` over the items of a place. While `bound` runs, the place is in `visiting`. */
function sumOver(place: RequestPart, bound: (item: Extent) => Polynomial): Polynomial {
  const item = itemOf(place, visiting.filter((key) => key === place.key).length);
  visiting.push(place.key);
  try {
    return summed(place, item, bound(extentAt(item)));
  } finally {
    visiting.pop();
  }
}
