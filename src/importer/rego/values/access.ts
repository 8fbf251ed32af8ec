/** `value[key]`: it indexes an array, reads an object or tests a set. Where the type does not say which, the request does. */

import { refuse } from '../../input.ts';
import { arg, call, constant, local, node, same, select, TRUE, typed, unnamed } from '../../ir/expr.ts';
import { and, compare, not, or, sizeOf } from '../../ir/logic.ts';
import { keysOf } from '../../ir/loops.ts';
import { BOOL, DYN, type Expr, INTEGER, listType, STRING } from '../../ir/types.ts';
import { firstOf, needsFlatten } from '../flow/collect.ts';
import {
  all,
  bind,
  binder,
  celName,
  type Flow,
  hasLoop,
  leavesOf,
  loopVariable,
  mapLeaves,
  NONE,
  one,
  type Precision,
  provided,
  when,
} from '../flow/flow.ts';
import { rootOf } from '../flow/measure.ts';
import { exists } from '../flow/tidy.ts';
import { equal } from './equality.ts';
import { candidatesOf, membersAsList, sorted, toCel } from './materialize.ts';
import { merged } from './merge.ts';
import { checked, dynamic, fieldType, hasKind, type Kind, narrowed } from './types.ts';
import {
  type Collection,
  computed,
  type Entry,
  fromJson,
  numberIn,
  type Struct,
  stringIn,
  type Value,
} from './value.ts';

/** The value as an expression, where it has this kind. */
export function asKind(value: Value, kind: Kind): Flow<Expr> {
  if (value.kind === 'computed') return when(hasKind(value.expr, kind), one(narrowed(value.expr, kind)));
  const shape = value.kind === 'collection' ? value.shape : { tuple: 'array', struct: 'object' }[value.kind];
  return (kind === 'list' && shape === 'array') || (kind === 'map' && shape === 'object') ? one(toCel(value)) : NONE;
}

/** At most one solution. Throws `Unsupported`. */
export function member(of: Value, key: Value): Flow<Value> {
  switch (of.kind) {
    case 'computed':
      return all([
        bind(asKind(of, 'map'), (map) => bind(asKind(key, 'string'), (name) => fieldOf(map, name))),
        bind(asKind(of, 'list'), (list) => itemOf(list, key)),
      ]);
    case 'tuple':
      return all(of.items.map((item, index) => when(equal(key, fromJson(index)), one(item))));
    case 'struct':
      return structField(of, key);
    case 'collection':
      if (of.lookUp) return of.lookUp(key);
      if (of.shape === 'array') return numberKey(key) ? itemOf(toCel(of), key) : NONE;
      if (of.shape === 'set') return when(contains(of, key), one(key));
      return merged(bind(of.entries('members'), (entry) => when(equal(entry.key, key), one(entry.value))));
  }
}

function numberKey(key: Value): boolean {
  return leavesOf(asKind(key, 'number')).length > 0;
}

/** `wanted in collection`. */
export function contains(collection: Value, wanted: Value): Expr {
  return exists(bind(valuesOf(collection, 'members'), (value) => when(equal(wanted, value), one(value))));
}

/**
 * A built-in type may get more fields than postern knows, so an unknown field is looked for at admission. These are the exception: a
 * template for several kinds asks for them to find the Pod, and no kind will get them later.
 */
const POD_LOCATIONS = ['spec', 'template', 'jobTemplate', 'containers', 'initContainers', 'ephemeralContainers'];

/** `request` has declared fields for CEL's checker. */
function openMap(map: Expr): Expr {
  return rootOf(map).name === 'request' && !map.type.item ? dynamic(map) : map;
}

function fieldOf(map: Expr, key: Expr): Flow<Value> {
  const name = constant(key);
  const declared = name === undefined ? map.type.item : fieldType(map.type, name);
  if (!declared && POD_LOCATIONS.includes(name ?? '')) return NONE;
  const of = declared ? map : openMap(map);
  const isThere = (name !== undefined && declared?.isRequired) || (key.over && same(key.over, map));
  return when(
    isThere ? TRUE : node('has', '', [of, key], BOOL),
    one(computed(select(of, key, checked(declared ?? DYN)))),
  );
}

function itemOf(list: Expr, key: Value): Flow<Value> {
  if (key.kind === 'computed' && key.position && same(key.position.list, list)) return one(computed(key.position.item));
  return bind(asKind(key, 'number'), (number) => {
    const known = numberIn(key);
    if (known !== undefined && (known < 0 || !Number.isInteger(known))) return NONE;
    const isWhole = number.type.numeric === 'int';
    const index = isWhole ? number : call('int', INTEGER, number);
    const isThere = known === 0 && isSplit(list);
    const inRange = isThere ? TRUE : and(compare(number, '>=', 0), compare(sizeOf(list), '>', number));
    const test = and(inRange, isWhole ? TRUE : compare(dynamic(index), '==', number));
    return when(test, one(computed(select(list, index, checked(list.type.item ?? DYN)))));
  });
}

/** A text that is split at a separator has at least one part. */
function isSplit(list: Expr): boolean {
  const parts = unnamed(list);
  return parts.kind === 'method' && parts.name === 'split' && Boolean(constant(arg(parts, 1)));
}

function structField({ fields, base, unavailable }: Struct, key: Value): Flow<Value> {
  const name = stringIn(key);
  for (const [hidden, reason] of unavailable ?? []) if ((name ?? hidden) === hidden) refuse(reason);
  const rows = [...fields]
    .filter(([field]) => (name ?? field) === field)
    .map(([field, { present, value }]) => ({ test: and(equal(key, fromJson(field)), present), value }));
  const inBase = provided(not(or(...rows.map(({ test }) => test))), () => (base ? member(computed(base), key) : NONE));
  return all([...rows.map(({ test, value }) => when(test, one(value))), inBase]);
}

/** The author's names for the variables of a loop. */
export interface LoopNames {
  readonly key?: string | undefined;
  readonly value?: string | undefined;
}

/** `of[_]`. */
export function valuesOf(of: Value, precision: Precision, name?: string): Flow<Value> {
  if (of.kind === 'collection' && of.shape !== 'object') return membersOf(of, precision, name);
  if (of.kind === 'computed' && of.expr.type.kind === 'dyn' && precision !== 'order') {
    const lists = all([asKind(of, 'list'), mapLeaves(asKind(of, 'map'), valuesOfMap), one(toCel(fromJson([])))]);
    return itemsOf(typed(firstOf(lists), listType(DYN)), name);
  }
  return mapLeaves(entriesOf(of, precision, { value: name }), ({ value }) => value);
}

function valuesOfMap(map: Expr): Expr {
  const key = local('key', STRING);
  return { ...node('loop', 'map', [map, key, select(map, key)], listType(DYN)), arity: 1 };
}

function itemsOf(list: Expr, name: string | undefined): Flow<Value> {
  return mapLeaves(listEntries(list, { value: name }), ({ value }) => value);
}

function membersOf(of: Collection, precision: Precision, name: string | undefined): Flow<Value> {
  const members = mapLeaves(of.entries(precision), ({ value }) => value);
  if (of.constants) return members;
  if (of.shape === 'set' && precision !== 'members')
    return candidatesOf(members) ?? itemsOf(membersAsList(of, precision), name);
  // Several loops, as over three kinds of containers, would each get a copy of what follows. One list in between avoids that.
  const leaves = leavesOf(members);
  const isList = leaves.length > 1 && hasLoop(members) && leaves.every(({ kind }) => kind === 'computed');
  return isList && !needsFlatten(mapLeaves(members, toCel)) ? itemsOf(membersAsList(of, precision), name) : members;
}

/** `of[key]` for each key. Throws `Unsupported`. */
export function entriesOf(of: Value, precision: Precision, names: LoopNames = {}): Flow<Entry> {
  switch (of.kind) {
    case 'computed':
      return all([
        bind(asKind(of, 'list'), (list) => listEntries(list, names)),
        bind(asKind(of, 'map'), (map) => mapEntries(openMap(map), precision, names)),
      ]);
    case 'tuple':
      return all(of.items.map((value, index) => one({ key: fromJson(index), value })));
    case 'struct':
      if (of.base || of.unavailable) refuse('this object can only be read by field');
      return all([...of.fields].map(([key, { present, value }]) => when(present, one({ key: fromJson(key), value }))));
    case 'collection':
      if (of.shape === 'array') return listEntries(toCel(of), names);
      if (of.shape === 'set') return mapLeaves(membersOf(of, precision, names.key), (value) => ({ key: value, value }));
      return precision === 'members' ? of.entries(precision) : objectEntries(of, precision);
  }
}

/** The flow of an object may repeat a key, and has no order. */
function objectEntries(of: Collection, precision: Precision): Flow<Entry> {
  const keys = (): Flow<Entry> => mapLeaves(of.entries('members'), ({ key }) => ({ key, value: key }));
  return bind(membersOf({ kind: 'collection', shape: 'set', entries: keys }, precision, 'key'), (key) =>
    mapLeaves(member(of, key), (value) => ({ key, value })),
  );
}

function listEntries(list: Expr, names: LoopNames): Flow<Entry> {
  const variable = loopVariable(list, names.value);
  const item = typed(variable, checked(variable.type));
  const index = local(celName(names.key ?? '') ?? 'index', INTEGER);
  const key: Value = { kind: 'computed', expr: index, position: { list, item } };
  if (unnamed(list).kind === 'literal') return entriesOf(computed(unnamed(list)), 'order');
  return binder({ kind: 'each', source: list, item, index }, one({ key, value: computed(item) }));
}

/** Rego goes through an object in the order of its keys; CEL in any. */
function mapEntries(map: Expr, precision: Precision, names: LoopNames): Flow<Entry> {
  const item = { ...loopVariable(map, names.key), over: map };
  const source = precision === 'order' ? sorted(typed(keysOf(map), listType(STRING))) : map;
  const value = computed(select(map, item, checked(map.type.item ?? DYN)));
  return binder({ kind: 'each', source, item }, one({ key: computed(item), value }));
}
