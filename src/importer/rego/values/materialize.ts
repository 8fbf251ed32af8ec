/** Makes one expression of CEL of a value, where a consumer needs all of it at once. */

import { refuse } from '../../input.ts';
import { arg, listOf, mapOf, method, named, same, typed } from '../../ir/expr.ts';
import { DYN, type Expr, listType, required } from '../../ir/types.ts';
import { collected } from '../flow/collect.ts';
import { all, bind, type Flow, leavesOf, mapLeaves, NONE, nodesOf, one, type Precision, when } from '../flow/flow.ts';
import { exists } from '../flow/tidy.ts';
import { constantExpr, dynamic, isDynamic, unionOf } from './types.ts';
import {
  type Collection,
  compareConstants,
  isConstant,
  isWhole,
  type Struct,
  sortedConstants,
  type Value,
} from './value.ts';

/** Whether the value is written without a loop, and has no set. */
export function isPlain(value: Value): boolean {
  if (value.kind === 'tuple') return value.items.every(isPlain);
  if (value.kind === 'struct')
    return isWhole(value) && [...value.fields.values()].every((field) => isPlain(field.value));
  return value.kind === 'computed';
}

/** Throws `Unsupported` for a set, since a list in its place would compare differently. */
export function toCel(value: Value): Expr {
  switch (value.kind) {
    case 'computed':
      return value.expr;
    case 'tuple': {
      const items = value.items.map(toCel);
      return typed(listOf(items), listType(unionOf(items.map(({ type }) => type))));
    }
    case 'struct':
      return structToCel(value);
    case 'collection':
      if (value.shape === 'array') return membersAsList(value, 'order');
      return refuse(
        `CEL cannot hold ${value.shape === 'set' ? 'a set' : 'an object with computed keys'} as a value here`,
      );
  }
}

function structToCel(value: Struct): Expr {
  if (!isWhole(value)) refuse('this object can only be read by field');
  const entries = [...value.fields].map(([key, field]) => [key, toCel(field.value)] as const);
  if (isConstant(value))
    return constantExpr(Object.fromEntries(entries.map(([key, expr]) => [key, expr.value ?? null])));
  const types = new Map(entries.map(([key, { type }]) => [key, required(type)]));
  return typed(mapOf(entries), { kind: 'map', field: (name) => types.get(name) });
}

/**
 * The members of a set that can only have some constants: each once and in order, with the test that it is a member. `undefined` for
 * other sets.
 */
export function candidatesOf(members: Flow<Value>): Flow<Value> | undefined {
  const leaves = leavesOf(members);
  if (!leaves.every(isConstant)) return undefined;
  const isMember = (wanted: Value): Expr =>
    exists(bind(members, (leaf) => (compareConstants(leaf, wanted) === 0 ? one(leaf) : NONE)));
  return all(sortedConstants(leaves).map((constant) => when(isMember(constant), one(constant))));
}

/** The items of an array or the members of a set. Throws `Unsupported` if their order is wanted, and CEL cannot sort them. */
export function membersAsList({ shape, entries, name }: Collection, precision: Precision): Expr {
  const withName = (list: Expr): Expr => (name ? named(name, list) : list);
  const members = mapLeaves(entries(precision), ({ value }) => value);
  if (shape === 'array') return withName(collected(mapLeaves(members, toCel), precision));
  const candidates = candidatesOf(members);
  if (candidates) return withName(collected(mapLeaves(candidates, toCel), 'order'));
  const flow = mapLeaves(members, toCel);
  const list = withName(collected(flow, 'members'));
  if (precision === 'members') return list;
  const distinct = hasNoRepeats(flow) ? list : method(list, 'distinct', list.type);
  return precision === 'order' ? sorted(distinct) : distinct;
}

/** One value, or the keys of one map. */
function hasNoRepeats(flow: Flow<Expr>): boolean {
  const [leaf, second] = leavesOf(flow);
  const loops = nodesOf(flow).flatMap((node) => (node.kind === 'each' ? [node] : []));
  return !second && loops.every(({ source, item }) => source.type.kind === 'map' && leaf && same(leaf, item));
}

export function canSort({ type: { item = DYN } }: Expr): boolean {
  return !item.isNullable && (item.kind === 'string' || item.numeric !== undefined);
}

/** Throws `Unsupported`. */
export function sorted(list: Expr): Expr {
  if (!canSort(list)) refuse('the order of these values counts here, and CEL can only sort strings or numbers');
  // The checker would take the items of a list of unknown type for integers, after the first overload of `sort`.
  const isOfUnknown = list.name === 'distinct' && isDynamic(arg(list, 0));
  return method(isOfUnknown ? dynamic(list) : list, 'sort', list.type);
}
