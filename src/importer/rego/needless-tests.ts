/**
 * Removes tests that a later test makes needless. Rego tests things in the order of its statements, and `simplify` only
 * uses what earlier terms say.
 */

import { arg, isOperator, same } from '../ir/expr.ts';
import { and, not, or } from '../ir/logic.ts';
import type { IrExpr } from '../ir/types.ts';

/**
 * Drops and reorders terms of `&&` and `||`. The result is the same for every request: in CEL, the order of these terms
 * does not count, even where one fails.
 */
export function withoutNeedlessTests(expr: IrExpr): IrExpr {
  const args = expr.args.map(withoutNeedlessTests);
  const isConjunction = isOperator(expr, '&&');
  if (!isConjunction && !isOperator(expr, '||')) return { ...expr, args };

  // `a || b` is `!(!a && !b)`, so the rule for `&&` also serves the negated terms of `||`.
  const asDemand = (term: IrExpr): IrExpr => (isConjunction ? term : not(term));
  const demands = args.map(asDemand);
  const kept = args.filter((term) => !demands.some((other) => excludesFalse(other, asDemand(term))));
  return isConjunction ? and(...withDecidingFirst(kept, '||')) : or(...withDecidingFirst(kept, '&&'));
}

/** Whether `test` implies `other`, in the one way that is looked for: `type(a) == map` implies `a != false`. */
function excludesFalse(test: IrExpr, other: IrExpr): boolean {
  if (!isOperator(other, '!=') || arg(other, 1).value !== false || !isOperator(test, '==')) return false;
  const typeOf = arg(test, 0);
  const type = arg(test, 1);
  const isTypeOfIt = typeOf.kind === 'call' && typeOf.name === 'type' && same(arg(typeOf, 0), arg(other, 0));
  return isTypeOfIt && type.name !== 'bool';
}

/**
 * Moves a term in front of an earlier one that contains its opposite. `inner` is the operator of that earlier term.
 * `(!has(a.b) || a.b == 1) && has(a.b)` becomes `has(a.b) && (!has(a.b) || a.b == 1)`, from which `simplify` removes
 * the second test.
 */
function withDecidingFirst(terms: readonly IrExpr[], inner: string): readonly IrExpr[] {
  const result: IrExpr[] = [];
  for (const term of terms) {
    const opposite = not(term);
    const position = result.findIndex(
      (earlier) => isOperator(earlier, inner) && earlier.args.some((part) => same(part, opposite)),
    );
    result.splice(position < 0 ? result.length : position, 0, term);
  }
  return result;
}
