/** Values that may be absent. Other engines read a missing field as null; in CEL that is an error, so presence is tracked apart. */

import { isObject, own } from '#engine/values';
import { refuse } from '../input.ts';
import {
  arg,
  call,
  constant,
  exprOf,
  FALSE,
  identifier,
  isOperator,
  listOf,
  literal,
  method,
  NULL,
  node,
  type Operand,
  same,
  select,
  TRUE,
  typed,
} from './expr.ts';
import { and, choose, compare, sizeOf, termsOf } from './logic.ts';
import { BOOL, DYN, type Expr, listType, NUMBER, type Type, type Value } from './types.ts';

export const ABSENT: Value = { expr: NULL, present: FALSE };

export function known(expr: Expr): Value {
  return { expr, present: expr.type.isNullable ? compare(expr, '!=', null) : TRUE };
}

export function fieldOf(value: Value, ...path: readonly Operand[]): Value {
  return path.reduce(({ expr, present }: Value, key) => {
    const found = member(expr, exprOf(key));
    return { expr: found.expr, present: and(present, found.present) };
  }, value);
}

function member(of: Expr, key: Expr): Value {
  if (of.type.select) return of.type.select(of, key);
  if (of.type.kind !== 'map' && of.type.kind !== 'dyn') return ABSENT;
  const name = constant(key);
  if (isObject(of.value) && name !== undefined) return known(literal(own(of.value, name) ?? null));
  const declared = name === undefined ? undefined : of.type.field?.(name);
  const { expr, present } = known(select(of, key, declared));
  return { expr, present: and(declared?.isRequired ? TRUE : node('has', '', [of, key], BOOL), present) };
}

/** A negative index counts from the end. */
export function itemAt({ expr, present }: Value, index: Expr): Value {
  if (expr.type.kind !== 'list' && expr.type.kind !== 'dyn') return ABSENT;
  const back = typeof index.value === 'number' && index.value < 0 ? -index.value : 0;
  const item = known(select(expr, back ? node('operator', '-', [sizeOf(expr), back], NUMBER) : index));
  return { expr: item.expr, present: and(present, compare(sizeOf(expr), '>', back ? back - 1 : index), item.present) };
}

/** `a.?b.?c`, if the presence of the value is only that of the fields on its path. */
export function optionalOf({ expr, present }: Value): Expr | undefined {
  if (present.value === true) return expr;
  if (expr.kind !== 'select') return undefined;
  const guards = termsOf(present, '&&');
  const others = guards.filter((guard) => !same(guard, { ...expr, kind: 'has' }));
  const parent = optionalOf({ expr: arg(expr, 0), present: and(...others) });
  return parent && node('optional', '', [parent, arg(expr, 1)], expr.type);
}

export function orElse(value: Value, operand: Operand): Expr {
  const fallback = exprOf(operand);
  const chosen = choose(value.present, value.expr, fallback);
  const isMixed = chosen.type.kind !== value.expr.type.kind;
  const optional = value.present.kind === 'literal' || isMixed ? undefined : optionalOf(value);
  return optional
    ? method(optional, 'orValue', { ...chosen.type, isNullable: fallback.value === null }, fallback)
    : chosen;
}

/** Whether the value is there and passes the test. */
export function satisfies({ expr, present }: Value, test: (expr: Expr) => Expr): Expr {
  return present.value === false ? FALSE : and(present, test(expr));
}

/** Applies `body` to each branch of a choice between values of different types. */
export function perBranch(expr: Expr, body: (branch: Expr) => Expr): Expr {
  const choice = expr.kind === 'named' ? arg(expr, 0) : expr;
  if (!isOperator(choice, '?') || expr.type.kind !== 'dyn') return body(expr);
  return choose(arg(choice, 0), perBranch(arg(choice, 1), body), perBranch(arg(choice, 2), body));
}

export function hasType(expr: Expr, kind: 'list' | 'string' | 'map'): Expr {
  const isOpen = expr.type.kind === 'dyn' || (expr.type.kind === 'scalar' && kind === 'string');
  return isOpen ? compare(call('type', DYN, expr), '==', identifier(kind)) : literal(expr.type.kind === kind);
}

/** A list as it is; any other value as a list of one. */
export function asList(expr: Expr): Expr {
  const { kind } = expr.type;
  if (kind === 'list') return expr;
  return choose(hasType(expr, 'list'), typed(expr, listType(DYN)), listOf([expr]));
}

export function virtual(member: (name: string) => Value): Value {
  const type: Type = {
    kind: 'virtual',
    select: (_, key) => member(constant(key) ?? refuse('the name of a variable is computed')),
  };
  return known(identifier('request', type));
}
