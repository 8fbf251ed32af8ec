/** Removes the guards that an expression does not need, and writes the others as optional chains. */

import { type Simplifier, simplifierFor } from '#compiler/cel-logic';
import type { Json } from '#engine/values';
import { arg, EMPTY, isOperator, literal, method, NULL, same, TRUE } from './expr.ts';
import { and, BUILDER, choose, junction, NODES, not, or, rebuild, substitute, termsOf } from './logic.ts';
import { BOOL, type Expr, type Type } from './types.ts';
import { fieldOf, known, optionalOf, orElse } from './value.ts';

export function simplify(expr: Expr): Expr {
  return shorten(assuming(TRUE, expr));
}

/** The expression where `fact` is known to hold. */
export function assuming(fact: Expr, expr: Expr): Expr {
  return prune(expr, prune(fact));
}

/** An operand only decides those after it, so each guard stays in front of what it guards, where a reader looks for it. */
const prune: Simplifier<Expr> = simplifierFor(NODES, BUILDER, { descend });

function descend(expr: Expr, inner: Simplifier<Expr>): Expr {
  if (expr.kind === 'named') return prunedVariable(expr);
  if (!isOperator(expr, '?'))
    return rebuild(
      expr,
      expr.args.map((one) => inner(one)),
    );
  const test = inner(arg(expr, 0));
  return choose(test, inner(arg(expr, 1), test), inner(arg(expr, 2), not(test)));
}

const prunedVariables = new WeakMap<Expr, Expr>();

/** A variable has one definition for all its uses, so no fact applies inside of it. */
function prunedVariable(expr: Expr): Expr {
  const result = prunedVariables.get(expr) ?? rebuild(expr, [prune(arg(expr, 0))]);
  prunedVariables.set(expr, result).set(result, result);
  return result;
}

function shorten(expr: Expr): Expr {
  const shared = factored(expr);
  if (shared) return shorten(shared);
  const args = expr.args.map(shorten);
  if (isOperator(expr, '<=') && arg(expr, 0).name === 'size' && arg(expr, 1).value === 0)
    return { ...expr, name: '==', args };
  if (isOperator(expr, '&&')) return and(...chained(withoutImplied(args)));
  if (isOperator(expr, '||')) return or(...chained(withoutImplied(args.map(not))).map(not));
  if (isOperator(expr, '?') && isOperator(args[0] ?? NULL, '!')) {
    const [test = NULL, yes = NULL, no = NULL] = args;
    return choose(not(test), no, yes);
  }
  return rebuild(expr, args);
}

/** `(a || b) && (a || c)` is `a || (b && c)`, and the same with the operators swapped. */
function factored(expr: Expr): Expr | undefined {
  const outer = BUILDER.junctionOf(expr);
  if (!outer) return undefined;
  const inner = outer === '&&' ? '||' : '&&';
  const rows = expr.args.map((one) => termsOf(one, inner));
  const guard = rows[0]?.[0] ?? NULL;
  if (!rows.every(([first = NULL]) => same(first, guard))) return undefined;
  return junction(inner, [
    guard,
    junction(
      outer,
      rows.map((row) => junction(inner, row.slice(1))),
    ),
  ]);
}

/** `a != [] && "x" in a` is `"x" in a`. */
function withoutImplied(terms: readonly Expr[]): readonly Expr[] {
  return terms.filter((term, index) => {
    const [subject, value, next = TRUE] = [arg(term, 0), arg(term, 1), terms[index + 1]];
    const isEmptyTest = isOperator(term, '!=') && (value.value === '' || same(value, EMPTY));
    return !isEmptyTest || substitute(next, subject, value).value !== false;
  });
}

const DEFAULTS: Partial<Record<Type['kind'], readonly Json[]>> = {
  string: [''],
  number: [0],
  bool: [false, true],
  list: [[]],
};

/** `has(a.b) && has(a.b.c) && a.b.c == "x"` is `a.?b.?c.orValue("") == "x"`. */
function chained(terms: readonly Expr[]): readonly Expr[] {
  const [first] = terms;
  if (!first) return [];
  for (let count = terms.length; count > 0; count--) {
    const [last = NULL, test = NULL] = terms.slice(count - 1);
    if (last.kind !== 'has') continue;
    const value = { expr: fieldOf(known(arg(last, 0)), arg(last, 1)).expr, present: and(...terms.slice(0, count)) };
    const optional = optionalOf(value);
    if (!optional) continue;
    const fallback = DEFAULTS[value.expr.type.kind]
      ?.map(literal)
      .find((one) => substitute(test, value.expr, one).value === false);
    if (fallback && uses(test, value.expr) === 1)
      return [substitute(test, value.expr, orElse(value, fallback)), ...chained(terms.slice(count + 1))];
    if (count > 1) return [method(optional, 'hasValue', BOOL), ...chained(terms.slice(count))];
  }
  return [first, ...chained(terms.slice(1))];
}

function uses(expr: Expr, part: Expr): number {
  return same(expr, part) ? 1 : expr.args.reduce((sum, one) => sum + uses(one, part), 0);
}
