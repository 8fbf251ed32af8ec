/**
 * Defines the symbolic values of Rego, with which a template is evaluated. Their structure stays visible as far as it
 * is known, so that it can be folded: `[a, b]` is a `Tuple` of two values, and `count` of it is the constant 2.
 * materialize.ts writes a value as CEL.
 *
 * This `RegoValue` is not the one of ../../ir. A value here is always defined, and an undefined term is a flow without a
 * solution.
 */

import { Double, encodeUtf8, isList, isObject, type Json, normalizeInt, numberOf, order } from '#engine/values';
import { refuse } from '../../input.ts';
import { TRUE } from '../../ir/expr.ts';
import type { IrExpr } from '../../ir/types.ts';
import { all, type Flow, type FlowPrecision, flowBranchesOf, mapLeaves, single } from '../flow/flow.ts';
import type { CollectionKind } from '../syntax/ast.ts';
import { constantExpr, KINDS } from './types.ts';

export type RegoValue = Computed | Tuple | RegoStruct | Collection;

/** A scalar constant, or anything that CEL computes. It is never a set, nor holds one. */
export interface Computed {
  readonly kind: 'computed';
  readonly expr: IrExpr;
  /** Set if this value is the `i` in `list[i]`. It has the item, so that another `list[i]` needs no index. */
  readonly position?: { readonly list: IrExpr; readonly item: IrExpr };
  /** Set if this value is a `count`: the test that it is above zero, which is cheaper than counting. */
  readonly isPositive?: IrExpr;
}

/** An array of a known length. */
export interface Tuple {
  readonly kind: 'tuple';
  readonly items: readonly RegoValue[];
}

/** An object with known keys. */
export interface RegoStruct {
  readonly kind: 'struct';
  readonly fields: ReadonlyMap<string, RegoField>;
  /** A map with the other fields. */
  readonly base?: IrExpr;
  /** Keys that the object has, but whose values are not available, each with the reason. */
  readonly unavailable?: ReadonlyMap<string, string>;
}

/** A field of a struct. Its value may only be read where `present` holds. */
export interface RegoField {
  readonly present: IrExpr;
  readonly value: RegoValue;
}

/**
 * What a comprehension or a partial rule yields. A consumer continues its flow, so that no list is built in between.
 */
export interface Collection {
  readonly kind: 'collection';
  readonly shape: CollectionKind;
  /**
   * Each call has loop variables of its own. A set or an object may repeat an entry. Only an object has meaningful
   * keys.
   */
  readonly entries: (precision: FlowPrecision) => Flow<ValueEntry>;
  /** The sorted members, if this is a set of constants. */
  readonly constants?: readonly RegoValue[];
  /** The name for the policy's variable that holds this value. */
  readonly name?: string;
  /** Finds the value under a key. Only an object that needs no loop for that has it. */
  readonly lookUp?: (key: RegoValue) => Flow<RegoValue>;
  /** The keys that lead here, if this is a part of `data.inventory` that holds several kinds. */
  readonly inventoryKeys?: readonly RegoValue[];
}

export interface ValueEntry {
  readonly key: RegoValue;
  readonly value: RegoValue;
}

/**
 * Wraps an expression as a value. A constant list or map becomes a tuple or a struct, and a string with only one choice
 * becomes that constant.
 */
export function computed(expr: IrExpr): RegoValue {
  const [only, other] = expr.type.choices ?? [];
  if (only !== undefined && other === undefined) return fromJson(only);
  if (expr.kind === 'literal' && expr.type.kind === 'number' && !expr.type.numeric) return fromJson(expr.value ?? null);
  return isList(expr.value) || isObject(expr.value) ? fromJson(expr.value) : { kind: 'computed', expr };
}

/** Builds an array of these items. Throws `Unsupported` if it is too large. */
export function tuple(items: readonly RegoValue[]): RegoValue {
  return withinLimit({ kind: 'tuple', items });
}

/** In items and characters. A template that doubles a constant in each line would otherwise use up all memory. */
const MAX_CONSTANT_SIZE = 1_000_000;
/** Values share their parts, so each is measured once. */
const SIZES = new WeakMap<RegoValue, number>();

/** Returns the value. Throws `Unsupported` when its constant parts are too large. */
export function withinLimit<Checked extends RegoValue>(value: Checked): Checked {
  return constantSize(value) > MAX_CONSTANT_SIZE ? refuse('a constant would be too large') : value;
}

function constantSize(value: RegoValue): number {
  if (value.kind === 'computed') return typeof value.expr.value === 'string' ? 1 + value.expr.value.length : 1;
  const size = SIZES.get(value) ?? partsOf(value).reduce((sum, part) => sum + constantSize(part), 1);
  SIZES.set(value, size);
  return size;
}

/** Builds an object whose fields are all present, in Rego's order of keys. Throws `Unsupported` if it is too large. */
export function struct(entries: readonly (readonly [string, RegoValue])[]): RegoStruct {
  const sorted = entries.toSorted(([a], [b]) => compareText(a, b));
  return withinLimit({
    kind: 'struct',
    fields: new Map(sorted.map(([key, value]) => [key, { present: TRUE, value }])),
  });
}

export function fromJson(value: Json): RegoValue {
  if (isList(value)) return tuple(value.map(fromJson));
  if (isObject(value)) return struct(Object.entries(value).map(([key, item]) => [key, fromJson(item)]));
  // Rego has one type of number: 1.0 is 1.
  return { kind: 'computed', expr: constantExpr(value instanceof Double ? normalizeInt(BigInt(value.value)) : value) };
}

/**
 * Builds an array or a set of these members. An array without tests and loops becomes a tuple, and such a set of
 * constants has `constants`. `members` is called now, and again for each consumer.
 */
export function collectionOf(
  shape: 'array' | 'set',
  members: (precision: FlowPrecision) => Flow<RegoValue>,
): RegoValue {
  const branches = flowBranchesOf(members('members'));
  const items = branches.flatMap((branch) => (branch.kind === 'single' ? [branch.leaf] : []));
  const isKnown = items.length === branches.length;
  if (isKnown && shape === 'set' && items.every(isConstant)) return constantSet(items);

  const exact = isKnown && shape === 'array' ? flowBranchesOf(members('order')) : undefined;
  if (exact?.every(({ kind }) => kind === 'single'))
    return tuple(exact.flatMap((branch) => (branch.kind === 'single' ? [branch.leaf] : [])));

  const entries = (precision: FlowPrecision): Flow<ValueEntry> =>
    mapLeaves(members(shape === 'set' ? 'members' : precision), (value) => ({ key: value, value }));
  return { kind: 'collection', shape, entries };
}

function constantSet(items: readonly RegoValue[]): RegoValue {
  const constants = sortedConstants(items);
  const entries = all(constants.map((value) => single({ key: value, value })));
  return withinLimit({ kind: 'collection', shape: 'set', entries: () => entries, constants });
}

/** Sorts constants in Rego's order, and removes repeats. */
export function sortedConstants(items: readonly RegoValue[]): readonly RegoValue[] {
  return items
    .toSorted(compareConstants)
    .filter((item, index, sorted) => index === 0 || compareConstants(sorted[index - 1] ?? item, item) !== 0);
}

export function isSet(value: RegoValue): value is Collection {
  return value.kind === 'collection' && value.shape === 'set';
}

export function isConstant(value: RegoValue): boolean {
  switch (value.kind) {
    case 'computed':
      return value.expr.kind === 'literal';
    case 'tuple':
      return value.items.every(isConstant);
    case 'struct':
      return hasExactFields(value) && [...value.fields.values()].every((field) => isConstant(field.value));
    case 'collection':
      return value.constants !== undefined;
  }
}

/** Whether a struct has exactly its `fields`, and each of them always. */
export function hasExactFields({ fields, base, unavailable }: RegoStruct): boolean {
  return !base && !unavailable && [...fields.values()].every(({ present }) => present.value === true);
}

export function stringIn(value: RegoValue | undefined): string | undefined {
  return value?.kind === 'computed' && typeof value.expr.value === 'string' ? value.expr.value : undefined;
}

export function numberIn(value: RegoValue | undefined): number | bigint | undefined {
  return value?.kind === 'computed' ? numberOf(value.expr.value) : undefined;
}

/** Returns the place of a value's type in Rego's order of types. A computed value must be a constant. */
export function rankOf(value: RegoValue): number {
  const ranks: readonly string[] = [...KINDS, 'set'];
  if (value.kind === 'computed') return ranks.indexOf(value.expr.type.kind);

  const kinds = { array: 'list', tuple: 'list', object: 'map', struct: 'map', set: 'set' };
  return ranks.indexOf(kinds[value.kind === 'collection' ? value.shape : value.kind]);
}

/** Compares strings as Go does, by their bytes in UTF-8. JavaScript's order differs only where there are surrogates. */
function compareText(a: string, b: string): number {
  return /[\uD800-\uDFFF]/.test(a + b) ? Buffer.compare(encodeUtf8(a), encodeUtf8(b)) : order(a, b);
}

/** Compares two constants by Rego's order of all values (ast/compare.go). The result is negative, zero or positive. */
export function compareConstants(a: RegoValue, b: RegoValue): number {
  if (rankOf(a) !== rankOf(b)) return rankOf(a) - rankOf(b);
  if (a.kind === 'computed' && b.kind === 'computed') {
    const [left, right] = [numberIn(a) ?? Number(a.expr.value), numberIn(b) ?? Number(b.expr.value)];
    if (a.expr.type.kind === 'string') return compareText(stringIn(a) ?? '', stringIn(b) ?? '');
    return left < right ? -1 : Number(left > right);
  }

  const [left, right] = [partsOf(a), partsOf(b)];
  for (const [index, part] of left.slice(0, right.length).entries()) {
    const difference = compareConstants(part, right[index] ?? part);
    if (difference !== 0) return difference;
  }

  return left.length - right.length;
}

/** Lists the items or constant members of a value. For a struct, keys and values alternate. */
function partsOf(value: RegoValue): readonly RegoValue[] {
  if (value.kind === 'struct') return [...value.fields].flatMap(([key, field]) => [fromJson(key), field.value]);
  if (value.kind === 'computed') return [];
  return value.kind === 'tuple' ? value.items : (value.constants ?? []);
}
