/** Removes the guards that an expression does not need, and writes the others as optional chains. */

import { type Simplifier, simplifierFor } from '#compiler/cel-logic';
import type { Json } from '#engine/values';
import { arg, EMPTY_LIST, isOperator, literal, method, NULL, same, TRUE } from './expr.ts';
import { and, BUILDER, choose, junction, NODES, not, or, rebuild, replacePart, termsOf } from './logic.ts';
import { BOOL, type IrExpr, type Type } from './types.ts';
import { alwaysPresent, optionalFieldOf, toOptionalChain, valueOrElse } from './value.ts';

/**
 * Returns a shorter expression with the same result. It first prunes what earlier guards decide, then shortens the
 * rest.
 */
export function simplify(expr: IrExpr): IrExpr {
  return shorten(assuming(TRUE, expr));
}

/** Simplifies an expression for a place where `fact` is known to hold: given `has(a.b)`, `has(a.b) && x` is `x`. */
export function assuming(fact: IrExpr, expr: IrExpr): IrExpr {
  return prune(expr, prune(fact));
}

/**
 * Removes the tests that an optional fact, or an earlier operand, decides. An operand only decides those after it, so
 * each guard stays in front of what it guards, where a reader looks for it.
 */
const prune: Simplifier<IrExpr> = simplifierFor(NODES, BUILDER, { descend });

/** Prunes the arguments of a node for `prune`. In the branches of a choice, its test is known to be true or false. */
function descend(expr: IrExpr, inner: Simplifier<IrExpr>): IrExpr {
  if (expr.kind === 'named') return prunedVariable(expr);
  if (!isOperator(expr, '?'))
    return rebuild(
      expr,
      expr.args.map((child) => inner(child)),
    );

  const test = inner(arg(expr, 0));
  return choose(test, inner(arg(expr, 1), test), inner(arg(expr, 2), not(test)));
}

const prunedVariables = new WeakMap<IrExpr, IrExpr>();

/**
 * Prunes a `named` value, with a cache. A variable has one definition for all its uses, so no fact applies inside of
 * it.
 */
function prunedVariable(expr: IrExpr): IrExpr {
  const result = prunedVariables.get(expr) ?? rebuild(expr, [prune(arg(expr, 0))]);
  prunedVariables.set(expr, result).set(result, result);
  return result;
}

/**
 * Rewrites an expression into forms that are easier to read: common guards factored out, optional chains,
 * `size(a) == 0` for `size(a) <= 0`, and `a ? y : x` for `!a ? x : y`.
 */
function shorten(expr: IrExpr): IrExpr {
  const shared = factored(expr);
  if (shared) return shorten(shared);

  const args = expr.args.map(shorten);
  if (isOperator(expr, '<=') && arg(expr, 0).name === 'size' && arg(expr, 1).value === 0)
    return { ...expr, name: '==', args };
  if (isOperator(expr, '&&')) return and(...chained(withoutImplied(args)));

  // The same rules apply to the negated terms, because `a || b` is `!(!a && !b)`.
  if (isOperator(expr, '||')) return or(...chained(withoutImplied(args.map(not))).map(not));
  if (isOperator(expr, '?') && isOperator(args[0] ?? NULL, '!')) {
    const [test = NULL, yes = NULL, no = NULL] = args;
    return choose(not(test), no, yes);
  }

  return rebuild(expr, args);
}

/**
 * Factors out the first term that all operands share: `(a || b) && (a || c)` is `a || (b && c)`, and the same with the
 * operators swapped. Returns `undefined` if there is none.
 */
function factored(expr: IrExpr): IrExpr | undefined {
  const outer = BUILDER.junctionOf(expr);
  if (!outer) return undefined;
  const inner = outer === '&&' ? '||' : '&&';
  const rows = expr.args.map((operand) => termsOf(operand, inner));
  const guard = rows[0]?.[0] ?? NULL;
  if (!rows.every(([first = NULL]) => same(first, guard))) return undefined;

  const remainders = rows.map((row) => junction(inner, row.slice(1)));
  return junction(inner, [guard, junction(outer, remainders)]);
}

/**
 * Drops from the terms of an `&&` each test for emptiness that the next term implies: `a != [] && "x" in a` is
 * `"x" in a`.
 */
function withoutImplied(terms: readonly IrExpr[]): readonly IrExpr[] {
  return terms.filter((term, index) => {
    const subject = arg(term, 0);
    const value = arg(term, 1);
    const next = terms[index + 1] ?? TRUE;
    const isEmptyTest = isOperator(term, '!=') && (value.value === '' || same(value, EMPTY_LIST));
    return !isEmptyTest || replacePart(next, subject, value).value !== false;
  });
}

/** The fallbacks that `chained` tries for an absent field, by the kind of its type. */
const DEFAULTS: Partial<Record<Type['kind'], readonly Json[]>> = {
  string: [''],
  number: [0],
  bool: [false, true],
  list: [[]],
};

/**
 * Merges the guards among the terms of an `&&` into optional chains: `has(a.b) && has(a.b.c) && a.b.c == "x"` is
 * `a.?b.?c.orValue("") == "x"`.
 *
 * That needs a fallback for which the test is false, as it is for an absent field. Without one, two or more guards
 * become `a.?b.?c.hasValue()`. The longest run of guards is tried first.
 */
function chained(terms: readonly IrExpr[]): readonly IrExpr[] {
  const [first] = terms;
  if (!first) return [];

  for (let count = terms.length; count > 0; count--) {
    const [lastGuard = NULL, test = NULL] = terms.slice(count - 1);
    if (lastGuard.kind !== 'has') continue;
    const value = {
      expr: optionalFieldOf(alwaysPresent(arg(lastGuard, 0)), arg(lastGuard, 1)).expr,
      present: and(...terms.slice(0, count)),
    };
    const optional = toOptionalChain(value);
    if (!optional) continue;

    const fallback = DEFAULTS[value.expr.type.kind]
      ?.map(literal)
      .find((candidate) => replacePart(test, value.expr, candidate).value === false);
    if (fallback && countOccurrences(test, value.expr) === 1)
      return [replacePart(test, value.expr, valueOrElse(value, fallback)), ...chained(terms.slice(count + 1))];
    if (count > 1) return [method(optional, 'hasValue', BOOL), ...chained(terms.slice(count))];
  }

  return [first, ...chained(terms.slice(1))];
}

function countOccurrences(expr: IrExpr, part: IrExpr): number {
  return same(expr, part) ? 1 : expr.args.reduce((sum, child) => sum + countOccurrences(child, part), 0);
}
