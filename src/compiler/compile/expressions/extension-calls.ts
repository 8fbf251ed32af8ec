/** Finds the calls of functions that only postern has. */

import { dottedNameOf, type Expr, parse, partsOf } from '#engine/cel';
import { type CompiledPolicy, expressionsOf, isExtension } from '#engine/policy';

export interface ExtensionCall {
  /** The function's name, such as `images.verify`. */
  readonly name: string;
  readonly args: readonly Expr[];
}

/** Lists an expression's calls of postern's extensions. None for a text that is not CEL. */
export function extensionCalls(source: string): readonly ExtensionCall[] {
  const result = parse(source, { quotedNames: true });
  if ('issues' in result) return [];
  return partsOf(result.parsed.expr).flatMap((expr) => {
    if (expr.kind !== 'call' || !expr.target) return [];
    const name = `${dottedNameOf(expr.target)}.${expr.name}`.replace(/^\./, '');
    return isExtension(name) ? [{ name, args: expr.args }] : [];
  });
}

/** The names of those that a policy calls. */
export function extensionsOf(policy: CompiledPolicy): readonly string[] {
  return [...new Set(expressionsOf(policy).flatMap(({ source }) => extensionCalls(source).map(({ name }) => name)))];
}

/** Why no API server can run a policy itself; `undefined` when one can. */
export function whyNotNative(policy: CompiledPolicy): string | undefined {
  const names = extensionsOf(policy);
  return names.length === 0 ? undefined : `only the function has \`${names.join('`, `')}\``;
}
