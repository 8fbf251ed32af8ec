/**
 * Handles the calls that can panic in the API server.
 *
 * k8s: the cost tracker panics when `distinct` or `sort` gets an error, or a value that is not a list. Unlike an error,
 * a panic ends the whole expression: `a.distinct() == b || true` fails without `a`. cel-go also panics if the key of a
 * map is a value that Go cannot hash, as in `dyn(bytes(a)) in {'b': c}`.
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

/** Matches the literals and calls that give bytes, a semantic version or a named format. */
const UNHASHABLE = /\b(?:b['"]|bytes\(|semver\(|format\.\w+\()/;

/** Whether an expression can make a value that Go cannot hash. Variables and loops can carry it to any key. */
export function makesUnhashable({ text }: Node): boolean {
  return UNHASHABLE.test(text);
}

/** Like `mayPanic`, for a policy that `makesUnhashable`. */
export function mayPanicOnKey(part: Node): boolean {
  return mayPanic(part) || hasUncertainKey(part);
}

function hasUncertainKey(part: Node): boolean {
  return keysOf(part).some((key) => key.kind !== 'const' || makesUnhashable(key)) || part.args.some(hasUncertainKey);
}

/** Returns the operands that an operation may hash. An index checks the type of its key first. */
function keysOf({ kind, name, args }: Node): readonly Node[] {
  if (kind === 'map') return args.filter((_, index) => index % 2 === 0);
  return name === '@in' ? args.slice(0, 1) : [];
}

const ENDS_EXPRESSION =
  'an error in a call of `distinct`, `sort` or `flatten`, or bytes as the key of a map, would end the whole expression';

/**
 * Builds the guard for an operation that would absorb the error of such a part. `ok` is the condition under which the
 * part succeeds. Elsewhere the result is unknown.
 */
export function unlessPanicked(ok: Node, { place }: Node): Node {
  return or(ok, unknown(ENDS_EXPRESSION, place));
}
