/** Reads a chain of fields in the parser's tree. */
import { type Expr, selectionOf } from '#engine/cel';

/** `['a', 'b', 'c', 'd']` for `a.b.?c['d']`; empty for what is no such chain. */
export function fieldPathOf(expr: Expr): readonly string[] {
  if (expr.kind === 'ident') return [expr.name];

  const selection = selectionOf(expr);
  if (!selection) return [];

  const parent = fieldPathOf(selection.operand);
  return parent.length === 0 ? [] : [...parent, selection.field];
}
