/**
 * Builds values that may be absent. Kyverno and Gatekeeper read a missing field without an error, but CEL fails. So a
 * `Value` has the condition for its presence beside its expression: `object.spec.a` has
 * `has(object.spec) && has(object.spec.a)`.
 *
 * Its `expr` may only be evaluated where `present` holds. `orElse` and `satisfies` turn a value into an expression that
 * is safe anywhere.
 */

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

/** Wraps an expression that can always be evaluated. It counts as absent only where it is null. */
export function known(expr: Expr): Value {
  return { expr, present: expr.type.isNullable ? compare(expr, '!=', null) : TRUE };
}

/** Follows a path of fields or keys. The result is present if each step is, and `ABSENT` below a scalar or a list. */
export function fieldOf(value: Value, ...path: readonly Operand[]): Value {
  return path.reduce(({ expr, present }: Value, key) => {
    const found = member(expr, exprOf(key));
    return { expr: found.expr, present: and(present, found.present) };
  }, value);
}

/** Reads one field of a value that is there. A field that the schema requires needs no `has`. */
function member(of: Expr, key: Expr): Value {
  if (of.type.select) return of.type.select(of, key);
  if (of.type.kind !== 'map' && of.type.kind !== 'dyn') return ABSENT;
  const name = constant(key);
  if (isObject(of.value) && name !== undefined) return known(literal(own(of.value, name) ?? null));
  const declared = name === undefined ? undefined : of.type.field?.(name);
  const { expr, present } = known(select(of, key, declared));
  return { expr, present: and(declared?.isRequired ? TRUE : node('has', '', [of, key], BOOL), present) };
}

/**
 * Reads an item of a list, which is present if the list is long enough. A negative literal index counts from the end.
 */
export function itemAt({ expr, present }: Value, index: Expr): Value {
  if (expr.type.kind !== 'list' && expr.type.kind !== 'dyn') return ABSENT;

  const fromEnd = typeof index.value === 'number' && index.value < 0 ? -index.value : 0;
  const position = fromEnd ? node('operator', '-', [sizeOf(expr), fromEnd], NUMBER) : index;
  const isLongEnough = compare(sizeOf(expr), '>', fromEnd ? fromEnd - 1 : index);

  const item = known(select(expr, position));
  return { expr: item.expr, present: and(present, isLongEnough, item.present) };
}

/**
 * Writes a value as an optional chain, such as `a.?b.?c`. Returns `undefined` if its presence depends on more than the
 * fields on its path, and the plain expression if it is always present.
 */
export function optionalOf({ expr, present }: Value): Expr | undefined {
  if (present.value === true) return expr;
  if (expr.kind !== 'select') return undefined;
  const guards = termsOf(present, '&&');
  const parentGuards = guards.filter((guard) => !same(guard, { ...expr, kind: 'has' }));
  const parent = optionalOf({ expr: arg(expr, 0), present: and(...parentGuards) });
  return parent && node('optional', '', [parent, arg(expr, 1)], expr.type);
}

/**
 * Builds the value, or the fallback where it is absent. That is `a.?b.orValue(fallback)` if both have the same kind of
 * type and the value can be written as an optional chain, and otherwise `present ? value : fallback`.
 */
export function orElse(value: Value, operand: Operand): Expr {
  const fallback = exprOf(operand);
  const chosen = choose(value.present, value.expr, fallback);
  const isMixed = chosen.type.kind !== value.expr.type.kind;
  const optional = value.present.kind === 'literal' || isMixed ? undefined : optionalOf(value);
  return optional
    ? method(optional, 'orValue', { ...chosen.type, isNullable: fallback.value === null }, fallback)
    : chosen;
}

/** Builds the condition that the value is present and passes the test. `test` is not called for one that never is. */
export function satisfies({ expr, present }: Value, test: (expr: Expr) => Expr): Expr {
  return present.value === false ? FALSE : and(present, test(expr));
}

/**
 * Applies `body` to each branch of a choice between values of different types, so that it sees their static types:
 * `c ? body(1) : body("a")`. Any other expression is passed to it whole.
 */
export function perBranch(expr: Expr, body: (branch: Expr) => Expr): Expr {
  const choice = expr.kind === 'named' ? arg(expr, 0) : expr;
  if (!isOperator(choice, '?') || expr.type.kind !== 'dyn') return body(expr);
  return choose(arg(choice, 0), perBranch(arg(choice, 1), body), perBranch(arg(choice, 2), body));
}

/** Builds the condition that a value has a type. It is a literal unless the static type leaves that open. */
export function hasType(expr: Expr, kind: 'list' | 'string' | 'map'): Expr {
  const isUnknown = expr.type.kind === 'dyn' || (expr.type.kind === 'scalar' && kind === 'string');
  return isUnknown ? compare(call('type', DYN, expr), '==', identifier(kind)) : literal(expr.type.kind === kind);
}

/** Builds a list from any value: a list stays as it is, and another value becomes the only item. */
export function asList(expr: Expr): Expr {
  const { kind } = expr.type;
  if (kind === 'list') return expr;
  return choose(hasType(expr, 'list'), typed(expr, listType(DYN)), listOf([expr]));
}

/**
 * Builds an object that exists only during the translation, such as Kyverno's `request`. `member` translates a read of
 * one of its fields. Reading it with a computed key is refused.
 */
export function virtual(member: (name: string) => Value): Value {
  const type: Type = {
    kind: 'virtual',
    select: (_, key) => member(constant(key) ?? refuse('the name of a variable is computed')),
  };
  return known(identifier('request', type));
}
