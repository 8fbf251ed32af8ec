/**
 * Replaces chains of `has` with optional selections. Those are shorter, and the API server runs them in one step.
 *
 * This is a pass (index.ts), and the size tests use it on their own CEL too. The value of the tree stays the same.
 */
import { AND, joined, junctionOf, not } from '../tree/logic.ts';
import { arg, call, constant, has, isCall, mapArgs, method, type Node, select } from '../tree/node.ts';
import { isFieldName } from '../tree/text.ts';

/**
 * Shortens each chain in a tree. `has(a.b) && has(a.b.c)` becomes `has(a.?b.c)`, and `has(a.b) ? a.b : c` becomes
 * `a.?b.orValue(c)`. Only operands that stand next to each other, with the parent first, are joined.
 */
export function shorten(tree: Node): Node {
  const junction = junctionOf(tree);
  if (junction) {
    // `!has(a.b) || !has(a.b.c)` is the negation of the same chain.
    const signed = (term: Node): Node => (junction === AND ? term : not(term));
    return joined(
      junction,
      chained(tree.args.map(signed)).map((term) => shorten(signed(term))),
    );
  }

  const inner = mapArgs(tree, shorten);

  const [test, yes, no] = isCall(inner, '_?_:_') ? inner.args : [];
  if (test?.kind !== 'has' || !isFieldName(test.name) || !no) return inner;
  const isSame = select(withoutOptionals(arg(test)), test.name).text === yes?.text;
  return isSame ? method('orValue', call('_?._', arg(test), constant(test.name)), no) : inner;
}

/** Rewrites the optional selections in a path as plain ones: `a.?b.c` gives `a.b.c`. */
export function withoutOptionals(path: Node): Node {
  if (isCall(path, '_?._')) return select(withoutOptionals(arg(path)), String(arg(path, 1).value));
  return path.kind === 'select' ? select(withoutOptionals(arg(path)), path.name) : path;
}

/** Joins each `has` with the one before it, if that tests its parent. */
function chained(terms: readonly Node[]): readonly Node[] {
  const result: Node[] = [];
  /** The field that the previous operand tested, if it was a `has`: as `a.b.c`, and as the optional `a.?b.c`. */
  let last: { readonly path: Node; readonly optional: Node } | undefined;
  for (const term of terms) {
    if (term.kind !== 'has' || !isFieldName(term.name)) {
      result.push(term);
      last = undefined;
      continue;
    }

    const path = select(arg(term), term.name);
    if (last?.path.text === arg(term).text) {
      result[result.length - 1] = has(last.optional, term.name);
      last = { path, optional: select(last.optional, term.name) };
    } else {
      result.push(term);
      last = { path, optional: call('_?._', arg(term), constant(term.name)) };
    }
  }
  return result;
}
