/**
 * Builds and compares the nodes of the intermediate representation (IR): the expression trees into which Kyverno's
 * rules and Rego are translated, and which print.ts writes as CEL. types.ts defines `IrExpr`.
 *
 * Apart from `listOf` and `named`, the builders here make a node as it is asked for. Those of logic.ts and loops.ts
 * also fold constants, so use them for operators and loops.
 */

import { isList, type Json, stringifyJson } from '#engine/values';
import { commonType, DYN, type IrExpr, listType, type Type, typeOfJson } from './types.ts';

/** An expression, or a JSON scalar that stands for its literal. */
export type Operand = IrExpr | string | number | boolean | null;

export function exprOf(operand: Operand): IrExpr {
  return typeof operand === 'object' && operand !== null ? operand : literal(operand);
}

export function node(kind: IrExpr['kind'], name: string, args: readonly Operand[], type: Type): IrExpr {
  return { kind, name, args: args.map(exprOf), type };
}

export function literal(value: Json): IrExpr {
  return { kind: 'literal', name: '', args: [], type: typeOfJson(value), value };
}

export const TRUE: IrExpr = literal(true);
export const FALSE: IrExpr = literal(false);
export const NULL: IrExpr = literal(null);
export const EMPTY_LIST: IrExpr = literal([]);

/** Builds a reference to a name that CEL has in scope, such as `object`. */
export function identifier(name: string, type: Type = DYN): IrExpr {
  return node('name', name, [], type);
}

/** Builds a new loop variable. It is identified by its `id`, and the printer changes its name if that is taken. */
export function local(name: string, type: Type): IrExpr {
  return { ...node('local', name, [], type), id: Symbol(name) };
}

/**
 * Marks a value to become a variable of the policy (`hoist` in print.ts), with `name` as a proposal. A literal or a
 * plain name is returned as it is.
 */
export function named(name: string, value: IrExpr): IrExpr {
  return value.args.length === 0 ? value : node('named', name, [value], value.type);
}

/** Gives an expression another static type. The printed CEL gets no conversion. */
export function typed(expr: IrExpr, type: Type): IrExpr {
  return { ...expr, type };
}

export function call(name: string, type: Type, ...args: readonly Operand[]): IrExpr {
  return node('call', name, args, type);
}

export function method(target: IrExpr, name: string, type: Type, ...args: readonly Operand[]): IrExpr {
  return node('method', name, [target, ...args], type);
}

/**
 * Builds `of.key` or `of[key]`, which fails in CEL if the key is absent. `optionalFieldOf` in value.ts also tracks presence.
 */
export function select(of: IrExpr, key: Operand, type: Type = of.type.item ?? DYN): IrExpr {
  return node('select', '', [of, key], type);
}

/** Builds a list. If all items are literals, the result is one literal. */
export function listOf(items: readonly IrExpr[]): IrExpr {
  if (items.every(({ kind }) => kind === 'literal')) return literal(items.map(({ value }) => value ?? null));
  return node('list', '', items, listType(commonType(items.map(({ type }) => type))));
}

/**
 * Builds a map, or with `typeName` a message such as `JSONPatch{…}`. Unlike `listOf` it never folds to a literal, so
 * that `named` can make a variable of a constant table.
 */
export function mapOf(entries: readonly (readonly [Operand, Operand])[], typeName = ''): IrExpr {
  return node('map', typeName, entries.flat(), { kind: 'map' });
}

/** Returns the items of a list that is written out, and `undefined` for any other expression. */
export function itemsOf(expr: IrExpr): readonly IrExpr[] | undefined {
  if (isList(expr.value)) return expr.value.map(literal);
  return expr.kind === 'list' ? expr.args : undefined;
}

/** Returns the value behind any `named` wrappers. */
export function unnamed(expr: IrExpr): IrExpr {
  return expr.kind === 'named' ? unnamed(arg(expr, 0)) : expr;
}

/** Returns the value of a string literal, and `undefined` for any other expression. */
export function stringLiteralOf({ value }: IrExpr): string | undefined {
  return typeof value === 'string' ? value : undefined;
}

/**
 * Returns an argument of a node, or the literal `null` if it has none there. So a pattern can be tested without checks
 * of lengths.
 */
export function arg(expr: IrExpr, index: number): IrExpr {
  return expr.args[index] ?? NULL;
}

export function isOperator(expr: IrExpr, name: string): boolean {
  return expr.kind === 'operator' && expr.name === name;
}

/** Returns the variables that a loop declares, and none for any other node. */
export function declaredBy(expr: IrExpr): readonly IrExpr[] {
  return expr.args.slice(1, 1 + (expr.arity ?? 0));
}

/**
 * Whether two expressions are equal, apart from their static types and the names of loop variables: `l.all(x, x)` is
 * the same as `l.all(y, y)`. `pairs` has the variables of the enclosing loops that correspond to each other.
 */
export function same(a: IrExpr, b: IrExpr, pairs: readonly (readonly [IrExpr, IrExpr])[] = []): boolean {
  if (a === b) return true;
  if (a.kind !== b.kind || a.args.length !== b.args.length) return false;
  if (a.id) return a.id === b.id || pairs.some(([left, right]) => left.id === a.id && right.id === b.id);
  if (a.kind === 'literal') return isSameLiteral(a, b);
  if (a.name !== b.name) return false;

  const innerPairs = a.arity
    ? [...pairs, ...declaredBy(a).map((variable, index) => [variable, arg(b, index + 1)] as const)]
    : pairs;
  return a.args.every((child, index) => same(child, arg(b, index), innerPairs));
}

function isSameLiteral(a: IrExpr, b: IrExpr): boolean {
  if (a.value === b.value) return true;
  return typeof a.value !== 'string' && stringifyJson(a.value ?? null) === stringifyJson(b.value ?? null);
}

/** Whether `part` occurs anywhere in the expression. */
export function mentions(expr: IrExpr, part: IrExpr): boolean {
  return same(expr, part) || expr.args.some((child) => mentions(child, part));
}

/** Whether an expression reads no variable of a loop around it, so that it can be moved out of that loop. */
export function isClosed(expr: IrExpr, bound: readonly IrExpr[] = []): boolean {
  if (expr.id) return bound.some(({ id }) => id === expr.id);
  return expr.args.every((child) => isClosed(child, [...bound, ...declaredBy(expr)]));
}
