/** Reads the operations of a JSON Patch out of its CEL, whether the import or an author wrote that. */
import { type Expr, type ParsedExpr, parse, unparse } from '#engine/cel';

export type PatchLiteral = Extract<Expr, { readonly kind: 'struct' }>;

/** Parses CEL. Returns `undefined` if that fails, which the last pass of the import (../verify.ts) reports. */
export function parsedCel(source: string): ParsedExpr | undefined {
  const result = parse(source, { quotedNames: true });
  return 'issues' in result ? undefined : result.parsed;
}

/** Writes a part of a parsed expression as CEL again. */
export function sourceTextOf(parsed: ParsedExpr, expr: Expr): string {
  return unparse({ ...parsed, expr });
}

/** Whether the node is a `JSONPatch{…}`. */
export function isOperation(expr: Expr): expr is PatchLiteral {
  return expr.kind === 'struct' && expr.type === 'JSONPatch';
}

export function patchFieldOf({ fields }: PatchLiteral, name: 'op' | 'path' | 'value'): Expr | undefined {
  return fields.find((field) => field.name === name)?.value;
}
