/**
 * Reads a chain of fields in the parser's tree (`Expr`, not the `Node` of this folder). ../versions.ts and
 * ../../webhook/null-metadata.ts use it to find the fields that an expression reads.
 */
import { type Expr, selectionOf } from '#engine/cel';

/** Returns the names in a chain of fields: `['a', 'b', 'c', 'd']` for `a.b.?c['d']`. Empty for any other expression. */
export function fieldPathOf(expr: Expr): readonly string[] {
  if (expr.kind === 'ident') return [expr.name];

  const selection = selectionOf(expr);
  if (!selection) return [];

  const parent = fieldPathOf(selection.operand);
  return parent.length === 0 ? [] : [...parent, selection.field];
}
