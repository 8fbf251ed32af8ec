/** Reads the operations of a JSON Patch out of its CEL, whether the import or an author wrote that. */
import { type Expr, type ParsedExpr, parse, unparse } from '#engine/cel';

export type Struct = Extract<Expr, { readonly kind: 'struct' }>;

/** `undefined` for CEL that does not parse. The last pass of the import reports that. */
export function parsedCel(source: string): ParsedExpr | undefined {
  const result = parse(source, { quotedNames: true });
  return 'issues' in result ? undefined : result.parsed;
}

export function textOf(parsed: ParsedExpr, expr: Expr): string {
  return unparse({ ...parsed, expr });
}

export function isOperation(expr: Expr): expr is Struct {
  return expr.kind === 'struct' && expr.type === 'JSONPatch';
}

export function fieldOf({ fields }: Struct, name: 'op' | 'path' | 'value'): Expr | undefined {
  return fields.find((one) => one.name === name)?.value;
}
