/** Helpers for the code that rewrites a policy's expressions for an API server. */
import type { CompiledExpression } from '#engine/policy';

/**
 * Wraps generated CEL as an expression without compiled code. `nativeManifestsOf` can write it, but the engine cannot run it.
 */
export function sourceOnly(source: string): CompiledExpression {
  return { source, code: undefined, type: 'dyn' };
}

/**
 * Returns the API server's message for a validation that has none, on one line. Code that rewrites a validation must
 * set this as its `message`, or the API server would quote the rewritten expression.
 */
export function defaultMessage({ source }: CompiledExpression): string {
  return `failed expression: ${source.trim().replace(/\s*[\r\n]\s*/g, ' ')}`;
}
