/** Folds calls whose arguments are literals, with the evaluator of the prefilter. */

import { constantEvaluatorFor } from '#compiler/prefilter/constants.ts';
import { constant, node } from '#compiler/prefilter/tree/node.ts';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import { once } from '#engine/values';
import { literal } from './expr.ts';
import type { IrExpr } from './types.ts';

const evaluator = once(() => constantEvaluatorFor(DEFAULT_VERSION));

/**
 * Evaluates a function or method whose arguments are all string, bool or int literals: `"ab".startsWith("a")` becomes
 * `true`. The call stays if it fails, or if its result has another type.
 */
export function folded(expr: IrExpr): IrExpr {
  const { kind, name, args } = expr;
  if ((kind !== 'call' && kind !== 'method') || name === 'dyn') return expr;
  const values = args.map(({ value }) => value);
  if (!values.every(isScalar)) return expr;
  const result = evaluator().call(node({ kind, name, args: values.map((value) => constant(value)) }));
  return isScalar(result) ? literal(result) : expr;
}

function isScalar(value: unknown): value is string | boolean | number {
  return typeof value === 'string' || typeof value === 'boolean' || Number.isInteger(value);
}
