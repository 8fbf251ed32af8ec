/**
 * Translates the built-in functions on arrays, sets and objects. Most results stay symbolic (../values/value.ts):
 * `a - b` is the flow of `a`'s members under the test that `b` lacks them, and CEL builds no list for it unless a
 * consumer needs one.
 */

import { refuse } from '../../input.ts';
import { literal, method, TRUE, typed } from '../../ir/expr.ts';
import { and, buildComparison, choose, concat, not, sizeExpr } from '../../ir/logic.ts';
import { sliceable } from '../../ir/loops.ts';
import { INTEGER, type IrExpr, listType } from '../../ir/types.ts';
import { collected } from '../flow/collect.ts';
import {
  all,
  bind,
  type Flow,
  type FlowPrecision,
  isNone,
  leavesOf,
  mapLeaves,
  NO_SOLUTION,
  provided,
  single,
  when,
} from '../flow/flow.ts';
import { solutionExists } from '../flow/tidy.ts';
import { asKind, contains, iterateEntries, iterateValues, member } from '../values/access.ts';
import { inOrder, regoEquals } from '../values/equality.ts';
import { canSort, membersAsList, sorted, toCel } from '../values/materialize.ts';
import { merged } from '../values/merge.ts';
import { aligned, unionOf } from '../values/types.ts';
import {
  collectionOf,
  compareConstants,
  computed,
  fromJson,
  hasExactFields,
  isConstant,
  isSet,
  numberIn,
  type RegoValue,
  tuple,
} from '../values/value.ts';
import { type Builtin, type Builtins, onValues } from './builtin.ts';
import { operation } from './numbers.ts';
import { lengthOf } from './strings.ts';

/** Returns the value under the test that it is an array. */
export function asArray(value: RegoValue): Flow<RegoValue> {
  const isArray = value.kind === 'tuple' || (value.kind === 'collection' && value.shape === 'array');
  return value.kind === 'computed' ? mapLeaves(asKind(value, 'list'), computed) : when(literal(isArray), single(value));
}

/** Returns the value under the test that it is an object. */
export function whereObject(value: RegoValue): Flow<RegoValue> {
  const isObject = value.kind === 'struct' || (value.kind === 'collection' && value.shape === 'object');
  return value.kind === 'computed' ? mapLeaves(asKind(value, 'map'), computed) : when(literal(isObject), single(value));
}

function asArrayOrSet(value: RegoValue): Flow<RegoValue> {
  return isSet(value) ? single(value) : asArray(value);
}

function filtered(members: Flow<RegoValue>, test: (value: RegoValue) => IrExpr): Flow<RegoValue> {
  return bind(members, (value) => when(test(value), single(value)));
}

function keysOf(object: RegoValue): RegoValue {
  return collectionOf('set', () => mapLeaves(iterateEntries(object, 'members'), ({ key }) => key));
}

/** Translates `count`. For a collection, the result also has `isPositive`, so that `count(x) > 0` need not count. */
function count(value: RegoValue): Flow<RegoValue> {
  if (value.kind === 'computed') {
    const kinds = (['string', 'list', 'map'] as const).map((kind) => asKind(value, kind));
    return when(solutionExists(all(kinds)), single(computed(lengthOf(value.expr))));
  }

  if (value.kind === 'tuple') return single(fromJson(value.items.length));
  if (value.kind === 'struct' || value.shape === 'object') return count(keysOf(value));
  if (value.constants) return single(fromJson(value.constants.length));

  const members = mapLeaves(value.entries('counts'), () => TRUE);
  const canList =
    value.shape === 'set' ||
    (value.name && leavesOf(value.entries('members')).every((entry) => entry.value.kind === 'computed'));
  const expr = typed(sizeExpr(canList ? membersAsList(value, 'counts') : collected(members, 'counts')), INTEGER);

  // The size of a named list reads best, and a message that prints the list then shares its variable.
  const isShared = value.name !== undefined && canList && leavesOf(members).length > 1;
  const isPositive = isShared
    ? buildComparison(sizeExpr(membersAsList(value, 'members')), '>', 0)
    : solutionExists(value.entries('members'));
  return single({ kind: 'computed', expr, isPositive });
}

/** Declares an operator on two sets, by the members of its result. It is undefined for other types. */
function setOperation(members: (a: RegoValue, b: RegoValue) => Flow<RegoValue>): Builtin {
  return onValues(['a', 'b'], ([a, b]) =>
    isSet(a) && isSet(b) ? single(collectionOf('set', () => members(a, b))) : NO_SOLUTION,
  );
}

const DIFFERENCE = setOperation((a, b) => filtered(iterateValues(a, 'members'), (value) => not(contains(b, value))));

/** A constant set goes first: the result is then sorted without CEL's help. */
const INTERSECTION = setOperation((a, b) => {
  const [first, second] = isConstant(b) ? [b, a] : [a, b];
  return filtered(iterateValues(first, 'members'), (value) => contains(second, value));
});

function concatenated(a: RegoValue, b: RegoValue): RegoValue {
  if (a.kind === 'tuple' && b.kind === 'tuple') return tuple([...a.items, ...b.items]);
  if (a.kind !== 'computed' && b.kind !== 'computed')
    return collectionOf('array', (precision) => all([iterateValues(a, precision), iterateValues(b, precision)]));
  const lists = [toCel(a), toCel(b)];
  return computed(typed(concat(...lists.map(aligned(lists))), unionOf(lists.map(({ type }) => type))));
}

function asList(collection: RegoValue, precision: FlowPrecision): IrExpr {
  return collection.kind === 'collection' ? membersAsList(collection, precision) : toCel(collection);
}

/** Translates `sort`, whose result is an array. */
function sort(collection: RegoValue): RegoValue {
  if (isConstant(collection)) return tuple(leavesOf(iterateValues(collection, 'order')).toSorted(compareConstants));
  return computed(isSet(collection) ? asList(collection, 'order') : sorted(asList(collection, 'counts')));
}

/** Declares `min` or `max`, which are undefined for an empty collection. */
function extreme(name: 'min' | 'max'): Builtin {
  return onValues(['collection'], ([value]) =>
    bind(asArrayOrSet(value), (collection) => {
      if (isConstant(collection)) {
        const found = leavesOf(iterateValues(sort(collection), 'order')).at(name === 'min' ? 0 : -1);
        return found ? single(found) : NO_SOLUTION;
      }

      const [a, b, third] = collection.kind === 'tuple' ? collection.items : [];
      if (a && b && !third) return merged(all([when(inOrder(a, name === 'min' ? '<' : '>', b), single(a)), single(b)]));

      const list = asList(collection, 'members');
      if (!canSort(list)) refuse(`CEL has \`${name}\` only for strings or numbers`);
      return when(
        buildComparison(sizeExpr(list), '>', 0),
        single(computed(method(list, name, list.type.item ?? INTEGER))),
      );
    }),
  );
}

function sum(collection: RegoValue): Flow<RegoValue> {
  const list = asList(collection, 'counts');
  if (list.type.item?.numeric !== 'int' || list.type.item.isNullable) refuse('`sum` is only translated for integers');
  return single(computed(method(list, 'sum', INTEGER)));
}

/** Translates `object.get(object, key, fallback)`. A key that is an array is a path. */
function objectGet(object: RegoValue, key: RegoValue, fallback: RegoValue): Flow<RegoValue> {
  if (key.kind !== 'tuple' && !isNone(asArray(key))) refuse('the key of `object.get` may be a path of unknown length');
  const path = key.kind === 'tuple' ? key.items : [key];
  const found = path.reduce(
    (flow: Flow<RegoValue>, step) => bind(flow, (value) => member(value, step)),
    single(object),
  );
  return merged(all([found, single(fallback)]));
}

/**
 * Translates `object.union(a, b)`. The fields of `b` win, but two objects under the same key are merged in turn. Throws
 * `Unsupported` unless the keys of `b`, and of all objects to merge, are known.
 */
function objectUnion(a: RegoValue, b: RegoValue): RegoValue {
  if (b.kind !== 'struct' || !hasExactFields(b) || a.kind === 'collection' || a.kind === 'tuple')
    return refuse('`object.union` is only translated if the keys of its second object are constants');

  const added = [...b.fields].map(([key, field]) => {
    if (isNone(whereObject(field.value))) return [key, field] as const;
    const [old, ...others] = leavesOf(member(a, fromJson(key)));
    if (!old) return [key, field] as const;
    const isKnown = a.kind === 'struct' && hasExactFields(a) && old.kind === 'struct' && others.length === 0;
    if (!isKnown) refuse('`object.union` would merge objects that are not known');
    return [key, { ...field, value: objectUnion(old, field.value) }] as const;
  });

  const fields = new Map(
    [...(a.kind === 'struct' ? a.fields : []), ...added].sort(([x], [y]) => compareConstants(fromJson(x), fromJson(y))),
  );
  return a.kind === 'struct' ? { ...a, fields } : { kind: 'struct', fields, base: a.expr };
}

/** Declares `object.filter` (`keeps`) or `object.remove`. The keys are an array, a set, or those of an object. */
function selection(keeps: boolean): Builtin {
  return onValues(['object', 'keys'], ([value, given]) =>
    bind(whereObject(value), (object) =>
      mapLeaves(all([asArrayOrSet(given), mapLeaves(whereObject(given), keysOf)]), (keys): RegoValue => {
        const isKept = (key: RegoValue): IrExpr => (keeps ? contains(keys, key) : not(contains(keys, key)));
        const entries = () =>
          bind(iterateEntries(object, 'members'), (entry) => when(isKept(entry.key), single(entry)));
        return { kind: 'collection', shape: 'object', entries };
      }),
    ),
  );
}

/** Translates `array.slice`. Rego clamps both ends to the array, where CEL fails. */
function slice(array: RegoValue, start: RegoValue, end: RegoValue): Flow<RegoValue> {
  const [from, to] = [numberIn(start), numberIn(end)].map((index) => index !== undefined && Math.max(Number(index), 0));
  if (array.kind === 'tuple' && typeof from === 'number' && typeof to === 'number')
    return single(tuple(array.items.slice(from, to)));

  const list = toCel(array);
  const [first, last] = [start, end].map((index) => toCel(index));
  if (!first || !last || [first, last].some(({ type }) => type.numeric !== 'int' || type.isNullable))
    return refuse('the ends of `array.slice` must be integers');

  const clamp = (index: IrExpr): IrExpr =>
    choose(
      buildComparison(index, '<', 0),
      literal(0),
      choose(buildComparison(index, '>', sizeExpr(list)), sizeExpr(list), index),
    );
  const part = method(sliceable(list), 'slice', listType(list.type.item), clamp(first), clamp(last));
  return single(computed(typed(choose(buildComparison(first, '<', last), part, literal([])), list.type)));
}

/** Declares `any` or `all`, which compare the items with `true`. */
function quantifier(name: 'any' | 'all'): Builtin {
  const decides = (value: RegoValue): IrExpr =>
    name === 'any' ? regoEquals(value, fromJson(true)) : not(regoEquals(value, fromJson(true)));
  return onValues(['collection'], ([value]) =>
    mapLeaves(asArrayOrSet(value), (collection) => {
      const found = solutionExists(filtered(iterateValues(collection, 'members'), decides));
      return computed(name === 'any' ? found : not(found));
    }),
  );
}

export const COLLECTIONS: Builtins = {
  count: onValues(['collection'], ([value]) => count(value)),
  any: quantifier('any'),
  all: quantifier('all'),
  min: extreme('min'),
  max: extreme('max'),
  sum: onValues(['collection'], ([value]) => bind(asArrayOrSet(value), sum)),
  sort: onValues(['collection'], ([value]) => mapLeaves(asArrayOrSet(value), sort)),
  // OPA's names for `value in collection` and `key, value in collection`.
  'internal.member_2': onValues(['value', 'collection'], ([value, collection]) =>
    single(computed(contains(collection, value))),
  ),
  'internal.member_3': onValues(['key', 'value', 'collection'], ([key, value, collection]) =>
    single(computed(solutionExists(filtered(member(collection, key), (found) => regoEquals(found, value))))),
  ),
  minus: {
    arity: 2,
    translate: (args, note) => (args.some(isSet) ? DIFFERENCE : operation('-')).translate(args, note),
  },
  set_diff: DIFFERENCE,
  and: INTERSECTION,
  or: setOperation((a, b) => all([iterateValues(a, 'members'), iterateValues(b, 'members')])),
  union: onValues(['sets'], ([sets]) =>
    provided(
      and(
        literal(isSet(sets)),
        not(solutionExists(filtered(iterateValues(sets, 'members'), (set) => literal(!isSet(set))))),
      ),
      () =>
        single(collectionOf('set', () => bind(iterateValues(sets, 'members'), (set) => iterateValues(set, 'members')))),
    ),
  ),
  'array.concat': onValues(['a', 'b'], ([a, b]) =>
    bind(asArray(a), (first) => mapLeaves(asArray(b), (second) => concatenated(first, second))),
  ),
  'array.slice': onValues(['array', 'start', 'end'], ([value, start, end]) =>
    bind(asArray(value), (array) => slice(array, start, end)),
  ),
  'array.reverse': onValues(['array'], ([value]) =>
    mapLeaves(asArray(value), (array) =>
      array.kind === 'tuple'
        ? tuple(array.items.toReversed())
        : computed(method(sliceable(toCel(array)), 'reverse', toCel(array).type)),
    ),
  ),
  'object.get': onValues(['object', 'key', 'default'], ([value, key, fallback]) =>
    bind(whereObject(value), (object) => objectGet(object, key, fallback)),
  ),
  'object.keys': onValues(['object'], ([value]) => mapLeaves(whereObject(value), keysOf)),
  'object.union': onValues(['a', 'b'], ([a, b]) =>
    bind(whereObject(a), (first) => mapLeaves(whereObject(b), (second) => objectUnion(first, second))),
  ),
  'object.remove': selection(false),
  'object.filter': selection(true),
};
