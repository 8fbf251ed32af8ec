/**
 * Removes the tests whose result their neighbours decide: `a && (!a || b)` becomes `a && b`. The rules are in
 * `#compiler/cel-logic`.
 *
 * This file adapts those rules to the prefilter's trees, and to their loops. Simplifying may turn an error into a
 * value, but never changes a value. It is a pass (index.ts), and the translation and other passes call it too. A
 * *guard* is a test such as `has(a.b)` that keeps its neighbour from failing.
 */
import { type Simplifier, simplifierFor } from '#compiler/cel-logic';
import { BUILDER, exists, isExists, junctionOf, NODES, not } from '../tree/logic.ts';
import { arg, bodiesOf, call, dyn, freshVariable, isCall, mapArgs, type Node } from '../tree/node.ts';

/**
 * Simplifies a condition, assuming the fact in its second argument if there is one. The translation repeats each guard
 * at each use, so this removes most of its text.
 */
export const simplify: Simplifier<Node> = simplifierFor(NODES, BUILDER, {
  descend,
  // Plain tests go first, since loops repeat them.
  goesFirst: (term) => term.height === 0 && !junctionOf(term),
});

/**
 * Like `simplify`, but a guard stays in front of what it guards. It is for the finished filter, because the API server
 * is slow to build an error and drop it.
 */
export const simplifyInOrder: Simplifier<Node> = simplifierFor(NODES, BUILDER, { descend });

/** Simplifies inside of a node that is not `&&` or `||`: a negation, an `exists`, or anything with a `? :`. */
function descend(tree: Node, inner: Simplifier<Node>): Node {
  if (isCall(tree, '!_')) return not(inner(arg(tree)));
  if (isExists(tree)) return simplifyLoop(tree, inner);
  if (!tree.hasChoice) return tree;

  const result = mapArgs(tree, (part) => inner(part));
  if (!isCall(result, '_?_:_') || arg(result).kind !== 'const') return result;

  // The test of `test ? yes : no` has become a constant, so only one side is left.
  return arg(result).value ? arg(result, 1) : arg(result, 2);
}

/** Simplifies the body of `m.exists(k, …)`, assuming `k in m`. So `m[k]` needs no guard there. */
function simplifyLoop(tree: Node, inner: Simplifier<Node>): Node {
  const key = freshVariable();
  const [body] = bodiesOf(tree, [key]) as readonly [Node];
  return exists(arg(tree), key, inner(body, call('@in', key, dyn(arg(tree)))));
}
