/**
 * Measures expressions. The translation asks for these facts many times, and nodes are shared, so the results are
 * cached for each node.
 */

import { arg, declaredBy } from '../../ir/expr.ts';
import type { IrExpr } from '../../ir/types.ts';

function cachedByNode<Result>(compute: (expr: IrExpr) => Result): (expr: IrExpr) => Result {
  const results = new WeakMap<IrExpr, Result>();
  return (expr) => {
    const result = results.get(expr) ?? compute(expr);
    results.set(expr, result);
    return result;
  };
}

/** The loop variables that the expression reads and does not declare, each with the number of its uses. */
export const freeVariables: (expr: IrExpr) => ReadonlyMap<symbol, number> = cachedByNode((expr) => {
  const uses = new Map<symbol, number>(expr.id ? [[expr.id, 1]] : []);
  for (const part of expr.args)
    for (const [id, count] of freeVariables(part)) uses.set(id, count + (uses.get(id) ?? 0));
  for (const { id } of declaredBy(expr)) if (id) uses.delete(id);
  return uses;
});

/** Counts how often an expression reads a loop variable. */
export function usesOf(expr: IrExpr, { id }: IrExpr): number {
  return (id && freeVariables(expr).get(id)) ?? 0;
}

/** Whether an expression reads the variable of a loop around it. It then cannot become a variable of the policy. */
export function readsLoopVariable(expr: IrExpr): boolean {
  return freeVariables(expr).size > 0;
}

/** How long an expression is to read: the number of its nodes, where a variable of the policy counts as one. */
export const weightOf: (expr: IrExpr) => number = cachedByNode((expr) =>
  expr.kind === 'named' && !readsLoopVariable(expr) ? 1 : expr.args.reduce((sum, part) => sum + weightOf(part), 1),
);

/** How much work an expression is for a pass over it: the number of its nodes, with those of its variables. */
export const extentOf: (expr: IrExpr) => number = cachedByNode((expr) =>
  expr.args.reduce((sum, part) => sum + extentOf(part), 1),
);

/** What a chain of fields and indexes begins with: `object` for `object.spec.containers[0]`. */
export function rootOf(expr: IrExpr): IrExpr {
  return ['select', 'optional', 'named'].includes(expr.kind) ? rootOf(arg(expr, 0)) : expr;
}
