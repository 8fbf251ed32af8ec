/** Writes a symbolic value (value.ts) as one CEL expression, for a consumer that needs all of it at once. */

import { refuse } from '../../input.ts';
import { arg, listOf, mapOf, method, named, same, typed } from '../../ir/expr.ts';
import { DYN, type IrExpr, listType, requiredType } from '../../ir/types.ts';
import { collected } from '../flow/collect.ts';
import {
  all,
  bind,
  type Flow,
  type FlowPrecision,
  flowNodesOf,
  leavesOf,
  mapLeaves,
  NO_SOLUTION,
  single,
  when,
} from '../flow/flow.ts';
import { solutionExists } from '../flow/tidy.ts';
import { constantExpr, dynamic, isDynamic, unionOf } from './types.ts';
import {
  type Collection,
  compareConstants,
  hasExactFields,
  isConstant,
  type RegoStruct,
  type RegoValue,
  sortedConstants,
} from './value.ts';

/** Whether the value is written without a loop, and has no set. */
export function isPlain(value: RegoValue): boolean {
  if (value.kind === 'tuple') return value.items.every(isPlain);
  if (value.kind === 'struct')
    return hasExactFields(value) && [...value.fields.values()].every((field) => isPlain(field.value));
  return value.kind === 'computed';
}

/**
 * Writes a value as an expression. Throws `Unsupported` for a set, since a list in its place would compare differently,
 * and for an object whose keys are not all known.
 */
export function toCel(value: RegoValue): IrExpr {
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

function structToCel(value: RegoStruct): IrExpr {
  if (!hasExactFields(value)) refuse('this object can only be read by field');
  const entries = [...value.fields].map(([key, field]) => [key, toCel(field.value)] as const);
  if (isConstant(value))
    return constantExpr(Object.fromEntries(entries.map(([key, expr]) => [key, expr.value ?? null])));
  const types = new Map(entries.map(([key, { type }]) => [key, requiredType(type)]));
  return typed(mapOf(entries), { kind: 'map', field: (name) => types.get(name) });
}

/**
 * Rewrites the members of a set whose leaves are all constants: each once and in order, under the test that it is a
 * member. CEL then needs no `distinct` or `sort`. Returns `undefined` for any other set.
 */
export function candidatesOf(members: Flow<RegoValue>): Flow<RegoValue> | undefined {
  const leaves = leavesOf(members);
  if (!leaves.every(isConstant)) return undefined;
  const isMember = (wanted: RegoValue): IrExpr =>
    solutionExists(bind(members, (leaf) => (compareConstants(leaf, wanted) === 0 ? single(leaf) : NO_SOLUTION)));
  return all(sortedConstants(leaves).map((constant) => when(isMember(constant), single(constant))));
}

/**
 * Builds a list of the items of an array or the members of a set. Repeats of a set are removed, and it is sorted, only
 * as far as `precision` demands. Throws `Unsupported` if CEL cannot sort them.
 */
export function membersAsList({ shape, entries, name }: Collection, precision: FlowPrecision): IrExpr {
  const withName = (list: IrExpr): IrExpr => (name ? named(name, list) : list);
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

/** Whether a flow certainly repeats no value: it has one leaf, which is outside of any loop or is the key of a map. */
function hasNoRepeats(flow: Flow<IrExpr>): boolean {
  const [leaf, second] = leavesOf(flow);
  const loops = flowNodesOf(flow).flatMap((node) => (node.kind === 'each' ? [node] : []));
  return !second && loops.every(({ source, item }) => source.type.kind === 'map' && leaf && same(leaf, item));
}

/** Whether CEL can sort a list: its items are all strings, all ints or all doubles. */
export function canSort({ type: { item = DYN } }: IrExpr): boolean {
  return !item.isNullable && (item.kind === 'string' || item.numeric !== undefined);
}

/** Builds `list.sort()`. Throws `Unsupported` unless `canSort` holds. */
export function sorted(list: IrExpr): IrExpr {
  if (!canSort(list)) refuse('the order of these values counts here, and CEL can only sort strings or numbers');
  // The checker would take the items of a list of unknown type for integers, after the first overload of `sort`.
  const isOfUnknown = list.name === 'distinct' && isDynamic(arg(list, 0));
  return method(isOfUnknown ? dynamic(list) : list, 'sort', list.type);
}
