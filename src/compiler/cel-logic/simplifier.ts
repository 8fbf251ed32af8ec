/**
 * Removes the tests whose result their neighbours decide. In `a && b`, `b` only matters where `a` is true; in `a || b`, where it is false.
 * So `a && (!a || b)` becomes `a && b`, and `n == 1 && n in [1, 2]` becomes `n == 1`. Front ends repeat each guard at each use, and
 * leave the rest to this.
 */
import type { Builder, Junction } from './builder.ts';
import { KnownConditions } from './facts.ts';
import type { NodeAdapter, Tree } from './nodes.ts';

/** Simplifies a tree for the places where `fact` holds. */
export type Simplifier<T> = (tree: T, fact?: T) => T;

export interface SimplifierRules<T> {
  /** The node with each of its parts simplified by `inner`, and folded. It is not a chain of `&&` or `||`. */
  descend(tree: T, inner: Simplifier<T>): T;
  /** Operands of a chain that may decide the earlier ones too. Without it, an operand only decides those after it. */
  goesFirst?(term: T): boolean;
}

export function simplifierFor<T extends Tree<T>>(
  nodes: NodeAdapter<T>,
  builder: Builder<T>,
  rules: SimplifierRules<T>,
): Simplifier<T> {
  return (whole, given) => {
    if (whole.value !== undefined) return whole;
    const facts = new KnownConditions(nodes, builder);

    const simplify: Simplifier<T> = (tree, fact) => {
      if (fact)
        return facts.temporarily(() => {
          facts.learn(fact);
          return simplify(tree);
        });
      if (tree.value !== undefined) return tree;
      const value = facts.valueOf(tree);
      if (value !== undefined) return nodes.bool(value);
      const junction = builder.junctionOf(tree);
      const result = junction ? chain(junction, tree.args) : rules.descend(tree, simplify);
      const after = result === tree ? undefined : facts.valueOf(result);
      return after === undefined ? result : nodes.bool(after);
    };

    const chain = (junction: Junction, terms: readonly T[]): T => {
      const results = [...terms];
      let left = terms.length;
      facts.temporarily(() => {
        for (const isFirst of [true, false])
          for (const [index, term] of terms.entries()) {
            if ((rules.goesFirst?.(term) ?? false) !== isFirst) continue;
            const result = simplify(term);
            results[index] = result;
            // The last operand decides no other, and is often the largest to negate.
            if (--left > 0) facts.learn(junction === '&&' ? result : builder.not(result));
          }
      });
      return builder.joined(junction, results);
    };

    return simplify(whole, given);
  };
}
