/**
 * Handles the calls that can panic in the API server.
 *
 * k8s: the cost tracker panics when `distinct` or `sort` gets an error, or a value that is not a list. Unlike an error,
 * a panic ends the whole expression: `a.distinct() == b || true` fails without `a`.
 *
 * The translation assumes that `||`, `&&`, `exists` and `all` can absorb an error. So translate.ts asks `mayPanic` at
 * each of them, and adds `unlessPanicked` where that assumption can be wrong.
 */
import { or } from '../tree/logic.ts';
import { type Node, unknown } from '../tree/node.ts';

/** Matches those calls. `flatten` can panic only when it is given a depth. */
const PANICKING = /\.(?:distinct\(|sort\(|sortBy\(|flatten\([^)])/;

/**
 * Whether a part of a policy has a call that can panic.
 *
 * Only nodes from a policy count, and only those have a `place`: a filter writes its own `distinct` so that it cannot
 * panic. A variable is an expression of its own, so its panic is an ordinary error.
 */
export function mayPanic({ place, text, args }: Node): boolean {
  return PANICKING.test(text) && (place !== undefined || args.some(mayPanic));
}

/**
 * Builds the guard for an operation that would absorb the error of such a part. `ok` is the condition under which the
 * part succeeds. Elsewhere the result is unknown.
 */
export function unlessPanicked(ok: Node, { place }: Node): Node {
  return or(ok, unknown('an error in a call of `distinct`, `sort` or `flatten` would end the whole expression', place));
}
