/**
 * Builds values that may be absent. Kyverno and Gatekeeper read a missing field without an error, but CEL fails. So a
 * `OptionalValue` has the condition for its presence beside its expression: `object.spec.a` has
 * `has(object.spec) && has(object.spec.a)`.
 *
 * Its `expr` may only be evaluated where `present` holds. `valueOrElse` and `satisfies` turn a value into an expression that
 * is safe anywhere.
 */

import { isObject, own } from '#engine/values';
import { refuse } from '../input.ts';
import {
  arg,
  call,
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
  stringLiteralOf,
  TRUE,
  typed,
} from './expr.ts';
import { and, buildComparison, choose, sizeExpr, termsOf } from './logic.ts';
import { BOOL, DYN, type IrExpr, listType, NUMBER, type OptionalValue, type Type } from './types.ts';

export const ABSENT: OptionalValue = { expr: NULL, present: FALSE };

/** Wraps an expression that can always be evaluated. It counts as absent only where it is null. */
export function alwaysPresent(expr: IrExpr): OptionalValue {
  return { expr, present: expr.type.isNullable ? buildComparison(expr, '!=', null) : TRUE };
}

/** Follows a path of fields or keys. The result is present if each step is, and `ABSENT` below a scalar or a list. */
export function optionalFieldOf(value: OptionalValue, ...path: readonly Operand[]): OptionalValue {
  return path.reduce(({ expr, present }: OptionalValue, key) => {
    const found = member(expr, exprOf(key));
    return { expr: found.expr, present: and(present, found.present) };
  }, value);
}

/** Reads one field of a value that is there. A field that the schema requires needs no `has`. */
function member(of: IrExpr, key: IrExpr): OptionalValue {
  if (of.type.select) return of.type.select(of, key);
  if (of.type.kind !== 'map' && of.type.kind !== 'dyn') return ABSENT;
  const name = stringLiteralOf(key);
  if (isObject(of.value) && name !== undefined) return alwaysPresent(literal(own(of.value, name) ?? null));
  const declared = name === undefined ? undefined : of.type.field?.(name);
  const { expr, present } = alwaysPresent(select(of, key, declared));
  return { expr, present: and(declared?.isRequired ? TRUE : node('has', '', [of, key], BOOL), present) };
}

/**
 * Reads an item of a list, which is present if the list is long enough. A negative literal index counts from the end.
 */
export function itemAt({ expr, present }: OptionalValue, index: IrExpr): OptionalValue {
  if (expr.type.kind !== 'list' && expr.type.kind !== 'dyn') return ABSENT;

  const fromEnd = typeof index.value === 'number' && index.value < 0 ? -index.value : 0;
  const position = fromEnd ? node('operator', '-', [sizeExpr(expr), fromEnd], NUMBER) : index;
  const isLongEnough = buildComparison(sizeExpr(expr), '>', fromEnd ? fromEnd - 1 : index);

  const item = alwaysPresent(select(expr, position));
  return { expr: item.expr, present: and(present, isLongEnough, item.present) };
}

/**
 * Writes a value as an optional chain, such as `a.?b.?c`. Returns `undefined` if its presence depends on more than the
 * fields on its path, and the plain expression if it is always present.
 */
export function toOptionalChain({ expr, present }: OptionalValue): IrExpr | undefined {
  if (present.value === true) return expr;
  if (expr.kind !== 'select') return undefined;
  const guards = termsOf(present, '&&');
  const parentGuards = guards.filter((guard) => !same(guard, { ...expr, kind: 'has' }));
  const parent = toOptionalChain({ expr: arg(expr, 0), present: and(...parentGuards) });
  return parent && node('optional', '', [parent, arg(expr, 1)], expr.type);
}

/**
 * Builds the value, or the fallback where it is absent. That is `a.?b.orValue(fallback)` if both have the same kind of
 * type and the value can be written as an optional chain, and otherwise `present ? value : fallback`.
 */
export function valueOrElse(value: OptionalValue, operand: Operand): IrExpr {
  const fallback = exprOf(operand);
  const chosen = choose(value.present, value.expr, fallback);
  const isMixed = chosen.type.kind !== value.expr.type.kind;
  const optional = value.present.kind === 'literal' || isMixed ? undefined : toOptionalChain(value);
  return optional
    ? method(optional, 'orValue', { ...chosen.type, isNullable: fallback.value === null }, fallback)
    : chosen;
}

/** Builds the condition that the value is present and passes the test. `test` is not called for one that never is. */
export function satisfies({ expr, present }: OptionalValue, test: (expr: IrExpr) => IrExpr): IrExpr {
  return present.value === false ? FALSE : and(present, test(expr));
}

/**
 * Applies `body` to each branch of a choice between values of different types, so that it sees their static types:
 * `c ? body(1) : body("a")`. Any other expression is passed to it whole.
 */
export function perBranch(expr: IrExpr, body: (branch: IrExpr) => IrExpr): IrExpr {
  const choice = expr.kind === 'named' ? arg(expr, 0) : expr;
  if (!isOperator(choice, '?') || expr.type.kind !== 'dyn') return body(expr);
  return choose(arg(choice, 0), perBranch(arg(choice, 1), body), perBranch(arg(choice, 2), body));
}

/** Builds the condition that a value has a type. It is a literal unless the static type leaves that open. */
export function hasType(expr: IrExpr, kind: 'list' | 'string' | 'map'): IrExpr {
  const isUnknown = expr.type.kind === 'dyn' || (expr.type.kind === 'scalar' && kind === 'string');
  return isUnknown
    ? buildComparison(call('type', DYN, expr), '==', identifier(kind))
    : literal(expr.type.kind === kind);
}

/** Builds a list from any value: a list stays as it is, and another value becomes the only item. */
export function asList(expr: IrExpr): IrExpr {
  const { kind } = expr.type;
  if (kind === 'list') return expr;
  return choose(hasType(expr, 'list'), typed(expr, listType(DYN)), listOf([expr]));
}

/**
 * Builds an object that exists only during the translation, such as Kyverno's `request`. `member` translates a read of
 * one of its fields. Reading it with a computed key is refused.
 */
export function virtual(member: (name: string) => OptionalValue): OptionalValue {
  const type: Type = {
    kind: 'virtual',
    select: (_, key) => member(stringLiteralOf(key) ?? refuse('the name of a variable is computed')),
  };
  return alwaysPresent(identifier('request', type));
}
