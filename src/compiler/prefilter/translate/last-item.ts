/**
 * Rewrites a loop that only tests the last item of a list, so that it needs no index.
 *
 * A filter cannot read the index of a loop. `import` uses one only to ask about the last item, because Kyverno's
 * `foreach` ignores the errors of all others.
 *
 * `import` is the command that converts Kyverno's policies to CEL. translate.ts tries this on each loop, and tests
 * itself that the range is a list. Without the rewriting, such a policy would not be filtered.
 */
import {
  arg,
  bodiesOf,
  call,
  constant,
  freshVariable,
  isCall,
  list,
  loop,
  type Node,
  readsVariable,
} from '../tree/node.ts';

/**
 * Rewrites `l.all(i, x, i != size(l) - 1 || test)` as `size(l) == 0 || [l[size(l) - 1]].all(x, test)`. The two are
 * equal where `l` is a list. Returns `undefined` for any other loop.
 */
export function ofLastItem(tree: Node): Node | undefined {
  if (tree.name !== 'all' || tree.variables?.length !== 2) return undefined;

  const range = arg(tree);
  const index = freshVariable();
  const item = freshVariable();
  const last = call('_-_', call('size', range), constant(1));
  const alternatives = alternativesOf(bodiesOf(tree, [index, item])[0] as Node);
  const itemTests = alternatives.filter(({ text }) => text !== call('_!=_', index, last).text);
  if (itemTests.length === alternatives.length || itemTests.some((itemTest) => readsVariable(itemTest, index)))
    return undefined;

  const test = itemTests.reduce((left, right) => call('_||_', left, right), constant(false));
  const isEmpty = call('_==_', call('size', range), constant(0));
  return call('_||_', isEmpty, loop('all', list(call('_[_]', range, last)), [item], test));
}

/** Flattens nested `||` into its operands. The policy's trees are as parsed, so their chains are not flat yet. */
function alternativesOf(tree: Node): readonly Node[] {
  return isCall(tree, '_||_') ? tree.args.flatMap(alternativesOf) : [tree];
}
