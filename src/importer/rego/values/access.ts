/**
 * Translates `value[key]`, and loops over a value. In Rego the same syntax indexes an array, reads an object or tests a
 * set. Where the static type does not say which, the result has a branch for each, with a test of the type at
 * admission.
 *
 * A read that finds nothing is undefined: `object.spec.a` gives `when(has(object.spec.a), …)`.
 */

import { refuse } from '../../input.ts';
import { arg, call, local, node, same, select, stringLiteralOf, TRUE, typed, unnamed } from '../../ir/expr.ts';
import { and, buildComparison, not, or, sizeExpr } from '../../ir/logic.ts';
import { keysOfMap } from '../../ir/loops.ts';
import { BOOL, DYN, INTEGER, type IrExpr, listType, STRING } from '../../ir/types.ts';
import { firstOf, needsFlatten } from '../flow/collect.ts';
import {
  all,
  bind,
  binder,
  celName,
  type Flow,
  type FlowPrecision,
  hasLoop,
  leavesOf,
  loopVariable,
  mapLeaves,
  NO_SOLUTION,
  provided,
  single,
  when,
} from '../flow/flow.ts';
import { rootOf } from '../flow/measure.ts';
import { solutionExists } from '../flow/tidy.ts';
import { regoEquals } from './equality.ts';
import { candidatesOf, membersAsList, sorted, toCel } from './materialize.ts';
import { merged } from './merge.ts';
import { checked, dynamic, fieldType, hasKind, type Kind, narrowToKind } from './types.ts';
import {
  type Collection,
  computed,
  fromJson,
  numberIn,
  type RegoStruct,
  type RegoValue,
  stringIn,
  type ValueEntry,
} from './value.ts';

/**
 * Returns the value as an expression, under the test that it has this kind. The flow has no solution if it cannot have
 * it.
 */
export function asKind(value: RegoValue, kind: Kind): Flow<IrExpr> {
  if (value.kind === 'computed') return when(hasKind(value.expr, kind), single(narrowToKind(value.expr, kind)));
  const shape = value.kind === 'collection' ? value.shape : { tuple: 'array', struct: 'object' }[value.kind];
  return (kind === 'list' && shape === 'array') || (kind === 'map' && shape === 'object')
    ? single(toCel(value))
    : NO_SOLUTION;
}

/** Translates `of[key]` for a given key. It has at most one solution. Throws `Unsupported`. */
export function member(of: RegoValue, key: RegoValue): Flow<RegoValue> {
  switch (of.kind) {
    case 'computed':
      return all([
        bind(asKind(of, 'map'), (map) => bind(asKind(key, 'string'), (name) => fieldOf(map, name))),
        bind(asKind(of, 'list'), (list) => itemOf(list, key)),
      ]);
    case 'tuple':
      return all(of.items.map((item, index) => when(regoEquals(key, fromJson(index)), single(item))));
    case 'struct':
      return structField(of, key);
    case 'collection':
      if (of.lookUp) return of.lookUp(key);
      if (of.shape === 'array') return canBeNumber(key) ? itemOf(toCel(of), key) : NO_SOLUTION;
      if (of.shape === 'set') return when(contains(of, key), single(key));
      return merged(bind(of.entries('members'), (entry) => when(regoEquals(entry.key, key), single(entry.value))));
  }
}

function canBeNumber(key: RegoValue): boolean {
  return leavesOf(asKind(key, 'number')).length > 0;
}

/** Builds the condition `wanted in collection`. */
export function contains(collection: RegoValue, wanted: RegoValue): IrExpr {
  return solutionExists(
    bind(iterateValues(collection, 'members'), (value) => when(regoEquals(wanted, value), single(value))),
  );
}

/**
 * A built-in type may get more fields than postern knows, so an unknown field is looked for at admission. These are the
 * exception: a template for several kinds asks for them to find the Pod, and no kind will get them later.
 */
const POD_LOCATIONS = ['spec', 'template', 'jobTemplate', 'containers', 'initContainers', 'ephemeralContainers'];

/** Wraps a part of `request` in `dyn`. CEL's checker knows its fields, and would refuse a read of any other. */
function openMap(map: IrExpr): IrExpr {
  return rootOf(map).name === 'request' && !map.type.item ? dynamic(map) : map;
}

/**
 * Reads a key of a map. The test that it is present is left out for a required field, and for the key of a loop over
 * this map.
 */
function fieldOf(map: IrExpr, key: IrExpr): Flow<RegoValue> {
  const name = stringLiteralOf(key);
  const declared = name === undefined ? map.type.item : fieldType(map.type, name);
  if (!declared && POD_LOCATIONS.includes(name ?? '')) return NO_SOLUTION;

  const of = declared ? map : openMap(map);
  const isPresent = (name !== undefined && declared?.isRequired) || (key.over && same(key.over, map));
  return when(
    isPresent ? TRUE : node('has', '', [of, key], BOOL),
    single(computed(select(of, key, checked(declared ?? DYN)))),
  );
}

/** Reads an item of a list, under the test that the key is a whole number within its bounds. */
function itemOf(list: IrExpr, key: RegoValue): Flow<RegoValue> {
  if (key.kind === 'computed' && key.position && same(key.position.list, list))
    return single(computed(key.position.item));
  return bind(asKind(key, 'number'), (number) => {
    const known = numberIn(key);
    if (known !== undefined && (known < 0 || !Number.isInteger(known))) return NO_SOLUTION;

    const isWhole = number.type.numeric === 'int';
    const index = isWhole ? number : call('int', INTEGER, number);
    const isPresent = known === 0 && isSplit(list);
    const inRange = isPresent
      ? TRUE
      : and(buildComparison(number, '>=', 0), buildComparison(sizeExpr(list), '>', number));
    const test = and(inRange, isWhole ? TRUE : buildComparison(dynamic(index), '==', number));
    return when(test, single(computed(select(list, index, checked(list.type.item ?? DYN)))));
  });
}

/** Whether a list is the result of `split` with a non-empty constant separator, and so has at least one item. */
function isSplit(list: IrExpr): boolean {
  const parts = unnamed(list);
  return parts.kind === 'method' && parts.name === 'split' && Boolean(stringLiteralOf(arg(parts, 1)));
}

/**
 * Reads a field of a struct, or else of its `base`. A computed key can be any field, so it is refused if one is
 * unavailable.
 */
function structField({ fields, base, unavailable }: RegoStruct, key: RegoValue): Flow<RegoValue> {
  const name = stringIn(key);
  for (const [hidden, reason] of unavailable ?? []) if ((name ?? hidden) === hidden) refuse(reason);
  const rows = [...fields]
    .filter(([field]) => (name ?? field) === field)
    .map(([field, { present, value }]) => ({ test: and(regoEquals(key, fromJson(field)), present), value }));
  const inBase = provided(not(or(...rows.map(({ test }) => test))), () =>
    base ? member(computed(base), key) : NO_SOLUTION,
  );
  return all([...rows.map(({ test, value }) => when(test, single(value))), inBase]);
}

/** The author's names for the variables of a loop. */
export interface LoopNames {
  readonly key?: string | undefined;
  readonly value?: string | undefined;
}

/** Translates `of[_]`: a solution for each item, member or value. `name` is the author's name for it. */
export function iterateValues(of: RegoValue, precision: FlowPrecision, name?: string): Flow<RegoValue> {
  if (of.kind === 'collection' && of.shape !== 'object') return membersOf(of, precision, name);
  if (of.kind === 'computed' && of.expr.type.kind === 'dyn' && precision !== 'order') {
    // One loop serves a list, a map and any other type, so that what follows is written once.
    const lists = all([asKind(of, 'list'), mapLeaves(asKind(of, 'map'), valuesOfMap), single(toCel(fromJson([])))]);
    return itemsOf(typed(firstOf(lists), listType(DYN)), name);
  }
  return mapLeaves(iterateEntries(of, precision, { value: name }), ({ value }) => value);
}

function valuesOfMap(map: IrExpr): IrExpr {
  const key = local('key', STRING);
  return { ...node('loop', 'map', [map, key, select(map, key)], listType(DYN)), arity: 1 };
}

function itemsOf(list: IrExpr, name: string | undefined): Flow<RegoValue> {
  return mapLeaves(listEntries(list, { value: name }), ({ value }) => value);
}

/**
 * Builds the flow of the items of an array, or of the members of a set. A set's own flow can repeat members and has no
 * order, so it only serves the precision `members`.
 */
function membersOf(of: Collection, precision: FlowPrecision, name: string | undefined): Flow<RegoValue> {
  const members = mapLeaves(of.entries(precision), ({ value }) => value);
  if (of.constants) return members;
  if (of.shape === 'set' && precision !== 'members')
    return candidatesOf(members) ?? itemsOf(membersAsList(of, precision), name);

  // Several loops, as over three kinds of containers, would each get a copy of what follows. One list in between avoids
  // that.
  const leaves = leavesOf(members);
  const isList = leaves.length > 1 && hasLoop(members) && leaves.every(({ kind }) => kind === 'computed');
  return isList && !needsFlatten(mapLeaves(members, toCel)) ? itemsOf(membersAsList(of, precision), name) : members;
}

/** Translates `of[key]` for an unbound key: a solution for each key, with its value. Throws `Unsupported`. */
export function iterateEntries(of: RegoValue, precision: FlowPrecision, names: LoopNames = {}): Flow<ValueEntry> {
  switch (of.kind) {
    case 'computed':
      return all([
        bind(asKind(of, 'list'), (list) => listEntries(list, names)),
        bind(asKind(of, 'map'), (map) => mapEntries(openMap(map), precision, names)),
      ]);
    case 'tuple':
      return all(of.items.map((value, index) => single({ key: fromJson(index), value })));
    case 'struct':
      if (of.base || of.unavailable) refuse('this object can only be read by field');
      return all(
        [...of.fields].map(([key, { present, value }]) => when(present, single({ key: fromJson(key), value }))),
      );
    case 'collection':
      if (of.shape === 'array') return listEntries(toCel(of), names);
      if (of.shape === 'set') return mapLeaves(membersOf(of, precision, names.key), (value) => ({ key: value, value }));
      return precision === 'members' ? of.entries(precision) : objectEntries(of, precision);
  }
}

/**
 * Builds the entries of an object with each key once, and in order if `precision` demands it. Its own flow gives
 * neither.
 */
function objectEntries(of: Collection, precision: FlowPrecision): Flow<ValueEntry> {
  const keys = (): Flow<ValueEntry> => mapLeaves(of.entries('members'), ({ key }) => ({ key, value: key }));
  return bind(membersOf({ kind: 'collection', shape: 'set', entries: keys }, precision, 'key'), (key) =>
    mapLeaves(member(of, key), (value) => ({ key, value })),
  );
}

function listEntries(list: IrExpr, names: LoopNames): Flow<ValueEntry> {
  const variable = loopVariable(list, names.value);
  const item = typed(variable, checked(variable.type));
  const index = local(celName(names.key ?? '') ?? 'index', INTEGER);
  const key: RegoValue = { kind: 'computed', expr: index, position: { list, item } };
  if (unnamed(list).kind === 'literal') return iterateEntries(computed(unnamed(list)), 'order');
  return binder({ kind: 'each', source: list, item, index }, single({ key, value: computed(item) }));
}

/**
 * Builds the loop over a map. Rego goes through it in the order of its keys and CEL in any, so they are sorted if that
 * counts.
 */
function mapEntries(map: IrExpr, precision: FlowPrecision, names: LoopNames): Flow<ValueEntry> {
  const item = { ...loopVariable(map, names.key), over: map };
  const source = precision === 'order' ? sorted(typed(keysOfMap(map), listType(STRING))) : map;
  const value = computed(select(map, item, checked(map.type.item ?? DYN)));
  return binder({ kind: 'each', source, item }, single({ key: computed(item), value }));
}
