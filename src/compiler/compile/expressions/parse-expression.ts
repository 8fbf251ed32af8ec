/** A sync parses each expression for the bundle, the type check, its Kubernetes version, the lint and the prefilter. They share one tree. */
import { type Env, type Expr, parse } from '#engine/cel';
import { memo } from '#engine/values';

type Parsed = ReturnType<typeof parse>;

/** The size is that of about 150 policies. */
const trees = memo<Parsed>(2_000);
/** In characters. Longer texts are mostly conditions of a prefilter, which are parsed once and have large trees. */
const LONGEST_KEPT = 2_000;

/** Gives what `parse` gives. Of a dialect, only `quotedNames` concerns the syntax. */
export function parseExpression(source: string, { quotedNames = false }: Env['dialect'] = {}): Parsed {
  const parsed = (): Parsed => parse(source, { quotedNames });
  if (source.length > LONGEST_KEPT) return parsed();
  return trees(`${quotedNames && source.includes('`')} ${source}`, parsed);
}

/** One syntax tree, or none for a source that does not parse. */
export function syntaxOf(source: string): readonly Expr[] {
  const result = parseExpression(source, { quotedNames: true });
  return 'parsed' in result ? [result.parsed.expr] : [];
}
