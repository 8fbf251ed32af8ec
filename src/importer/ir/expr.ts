/** Makes and compares nodes of the intermediate form. */

import { isList, type Json, stringifyJson } from '#engine/values';
import { commonType, DYN, type Expr, listType, type Type, typeOfJson } from './types.ts';

/** JSON scalars stand for their literals. */
export type Operand = Expr | string | number | boolean | null;

export function exprOf(operand: Operand): Expr {
  return typeof operand === 'object' && operand !== null ? operand : literal(operand);
}

export function node(kind: Expr['kind'], name: string, args: readonly Operand[], type: Type): Expr {
  return { kind, name, args: args.map(exprOf), type };
}

export function literal(value: Json): Expr {
  return { kind: 'literal', name: '', args: [], type: typeOfJson(value), value };
}

export const TRUE: Expr = literal(true);
export const FALSE: Expr = literal(false);
export const NULL: Expr = literal(null);
export const EMPTY: Expr = literal([]);

export function identifier(name: string, type: Type = DYN): Expr {
  return node('name', name, [], type);
}

export function local(name: string, type: Type): Expr {
  return { ...node('local', name, [], type), id: Symbol(name) };
}

export function named(name: string, value: Expr): Expr {
  return value.args.length === 0 ? value : node('named', name, [value], value.type);
}

export function typed(expr: Expr, type: Type): Expr {
  return { ...expr, type };
}

export function call(name: string, type: Type, ...args: readonly Operand[]): Expr {
  return node('call', name, args, type);
}

export function method(target: Expr, name: string, type: Type, ...args: readonly Operand[]): Expr {
  return node('method', name, [target, ...args], type);
}

export function select(of: Expr, key: Operand, type: Type = of.type.item ?? DYN): Expr {
  return node('select', '', [of, key], type);
}

export function listOf(items: readonly Expr[]): Expr {
  if (items.every(({ kind }) => kind === 'literal')) return literal(items.map(({ value }) => value ?? null));
  return node('list', '', items, listType(commonType(items.map(({ type }) => type))));
}

/** A map, or with `typeName` a message such as `JSONPatch{…}`. */
export function mapOf(entries: readonly (readonly [Operand, Operand])[], typeName = ''): Expr {
  return node('map', typeName, entries.flat(), { kind: 'map' });
}

/** The items of a list that is written out. */
export function itemsOf(expr: Expr): readonly Expr[] | undefined {
  if (isList(expr.value)) return expr.value.map(literal);
  return expr.kind === 'list' ? expr.args : undefined;
}

export function unnamed(expr: Expr): Expr {
  return expr.kind === 'named' ? unnamed(arg(expr, 0)) : expr;
}

/** The value of a string literal. */
export function constant({ value }: Expr): string | undefined {
  return typeof value === 'string' ? value : undefined;
}

export function arg(expr: Expr, index: number): Expr {
  return expr.args[index] ?? NULL;
}

export function isOperator(expr: Expr, name: string): boolean {
  return expr.kind === 'operator' && expr.name === name;
}

export function declaredBy(expr: Expr): readonly Expr[] {
  return expr.args.slice(1, 1 + (expr.arity ?? 0));
}

/** Equality up to the names of loop variables. */
export function same(a: Expr, b: Expr, pairs: readonly (readonly [Expr, Expr])[] = []): boolean {
  if (a === b) return true;
  if (a.kind !== b.kind || a.args.length !== b.args.length) return false;
  if (a.id) return a.id === b.id || pairs.some(([left, right]) => left.id === a.id && right.id === b.id);
  if (a.kind === 'literal')
    return (
      a.value === b.value ||
      (typeof a.value !== 'string' && stringifyJson(a.value ?? null) === stringifyJson(b.value ?? null))
    );
  if (a.name !== b.name) return false;
  const inner = a.arity ? [...pairs, ...declaredBy(a).map((one, index) => [one, arg(b, index + 1)] as const)] : pairs;
  return a.args.every((one, index) => same(one, arg(b, index), inner));
}

export function mentions(expr: Expr, part: Expr): boolean {
  return same(expr, part) || expr.args.some((one) => mentions(one, part));
}

/** Whether it uses no variable of a loop around it. */
export function isClosed(expr: Expr, bound: readonly Expr[] = []): boolean {
  if (expr.id) return bound.some(({ id }) => id === expr.id);
  return expr.args.every((one) => isClosed(one, [...bound, ...declaredBy(expr)]));
}
