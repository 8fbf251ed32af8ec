/**
 * A pass (index.ts) that orders the operands of `&&`, so that the expensive ones are mostly not evaluated for a
 * compliant object. It runs on each clause of a binding, and changes only the cost, never the value.
 */
import { AND, isExists, joined, junctionOf, not } from '../tree/logic.ts';
import { arg, isCall, mapArgs, type Node } from '../tree/node.ts';

/**
 * Sorts the operands of each `&&` by how deep their loops nest. `!old.exists(o, o == a) && a != 'ok'` becomes
 * `a != 'ok' && !old.exists(o, o == a)`.
 *
 * Many policies allow what the old object had too: they object if "an image is new, and not allowed". The first test
 * compares each container with each old one. With the second test in front, only a violator pays for that.
 *
 * The sort is stable, so a guard stays in front of what it guards, unless the guard has a loop. CEL's `&&` then absorbs
 * the error (logic.ts).
 */
export function cheapFirst(tree: Node): Node {
  if (tree.height === 0 && !junctionOf(tree)) return tree;
  if (isCall(tree, '!_')) return not(cheapFirst(arg(tree)));
  if (isExists(tree)) return mapArgs(tree, cheapFirst);
  const junction = junctionOf(tree);
  if (!junction) return tree;

  const terms = tree.args.map(cheapFirst);
  return joined(junction, junction === AND ? terms.toSorted((a, b) => depthOf(a) - depthOf(b)) : terms);
}

/**
 * Counts the nested walks through lists of the request. A constant list counts half. `[value].exists(…)` does not
 * count, since it only names a value.
 */
function depthOf(tree: Node): number {
  const inner = tree.args.reduce((most, part) => Math.max(most, depthOf(part)), 0);
  if (isCall(tree, '@in')) return inner + (isListOfRequest(arg(tree, 1)) ? 1 : 0);
  if (tree.kind !== 'loop' || arg(tree).kind === 'list') return inner;
  return inner + (arg(tree).kind === 'const' ? 0.5 : 1);
}

/**
 * Whether an `in` on this collection counts as a walk. The lists that matter come from the old object. Other uses, such
 * as `'a' in labels`, are guards and cost the same for any size.
 */
function isListOfRequest({ reads }: Node): boolean {
  return reads.includes('old') || reads.includes('oldObject');
}
