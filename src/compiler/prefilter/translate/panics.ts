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

/**
 * Matches those calls in the text of a node. `flatten` can panic only when it is given a depth.
 *
 * A missed call would let the filter skip a request that the API server denies. The pattern misses none, because:
 *
 * - It sees no source text. tree/text.ts prints each node anew, with the text of all its arguments, and writes a method
 *   as `.name(` without spaces or comments.
 * - These functions exist only as methods, so there is no `sort(list)` without a dot.
 * - No other function panics when an argument is an error. panics.test.ts tries each function of the language.
 *
 * It can also match inside a string literal. That only makes the filter call the function without need.
 *
 * One panic is no call, and is not covered: bytes as the key of a map literal, as in `dyn(bytes(a)) in {'b': c}`. That
 * fails for every value, so no working policy has it.
 */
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
