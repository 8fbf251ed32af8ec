/** Proves that a condition can never hold. merge.ts and the check for conflicts use it to tell bodies apart. */

import { arg, FALSE, isOperator, itemsOf, TRUE, unnamed } from '../../ir/expr.ts';
import { and, buildComparison, not, or, replacePart, termsOf } from '../../ir/logic.ts';
import { assuming } from '../../ir/simplify.ts';
import type { IrExpr } from '../../ir/types.ts';

/** Whether two conditions cannot hold at once. In doubt it returns false. */
export function excludes(a: IrExpr, b: IrExpr): boolean {
  return isImpossible(and(a, b));
}

/** How many substitutions and splits a proof may nest. Each split doubles the work. */
const MAX_DEPTH = 6;

/** Whether a condition is false for every request, such as `x == "a" && x == "b"`. In doubt it returns false. */
export function isImpossible(given: IrExpr, depth = MAX_DEPTH): boolean {
  const test = assuming(TRUE, expanded(given));
  if (test.kind === 'literal') return test.value === false;
  if (depth === 0) return false;

  // A term `x == "a"` gives the value of `x` in all others.
  const terms = termsOf(test, '&&');
  const equality = terms.find((term) => isOperator(term, '==') && isScalarLiteral(arg(term, 1)));
  if (equality) return isImpossible(replacePart(test, arg(equality, 0), arg(equality, 1)), depth - 1);

  // A term `a || b` splits the proof into the cases `a` and `!a && b`.
  const choice = terms.find((term) => isOperator(term, '||'));
  if (!choice) return false;
  const others = terms.filter((term) => term !== choice);
  const [head = FALSE, ...tail] = choice.args;
  return [and(head, ...others), and(not(head), or(...tail), ...others)].every((part) => isImpossible(part, depth - 1));
}

function isScalarLiteral({ value }: IrExpr): boolean {
  return typeof value === 'string' || typeof value === 'number';
}

/** Removes the `named` wrappers from a test, and writes `x in [a, b]` as `x == a || x == b` for a short list. */
function expanded(given: IrExpr): IrExpr {
  const test = unnamed(given);
  if (isOperator(test, '&&')) return and(...test.args.map(expanded));
  if (isOperator(test, '||')) return or(...test.args.map(expanded));
  if (isOperator(test, '!') && arg(test, 0).kind === 'named') return expanded(not(unnamed(arg(test, 0))));

  const items = isOperator(test, 'in') ? itemsOf(arg(test, 1)) : undefined;
  return items && items.length < 3 ? or(...items.map((item) => buildComparison(arg(test, 0), '==', item))) : test;
}
