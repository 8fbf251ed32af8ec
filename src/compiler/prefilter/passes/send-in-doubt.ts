/**
 * Removes what a webhook cannot evaluate, such as a fact, in such a way that the request is sent to the function.
 *
 * A *fact* is what a policy reads besides the request, such as its namespace. The translation leaves an `unknown` node
 * there, which is not valid CEL. So this pass (index.ts) must see each translated tree before it goes into a webhook.
 */
import { FALSE, mapArgs, type Node } from '../tree/node.ts';
import { simplify } from './simplify.ts';

/**
 * Replaces each unknown node with `false`, and simplifies.
 *
 * An unknown node stands for "this part of the policy surely passes", and a filter is the negation of that. So
 * `!unknown && object.spec.hostPID` becomes `object.spec.hostPID`: every request that gets as far as the unknown part
 * is sent.
 */
export function sendInDoubt(tree: Node): Node {
  if (!tree.hasUnknown) return tree;
  return tree.kind === 'unknown' ? FALSE : simplify(mapArgs(tree, sendInDoubt));
}
