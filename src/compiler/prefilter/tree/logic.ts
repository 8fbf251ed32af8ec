/**
 * Builds conditions from the prefilter's trees (node.ts), by the rules of `#compiler/cel-logic`.
 *
 * Use `and`, `or` and `not` from here in place of `call`. They flatten chains, drop constants and repeats, and move a
 * negation inwards: `not(a && b == 1)` is `!a || b != 1`. The passes expect that form.
 *
 * In CEL, `error || true` is true and `error && false` is false, in either order. So a guard such as `has(a.b)`
 * protects its neighbours wherever it stands.
 */
import { builderFor, type Negations, type NodeAdapter } from '#compiler/cel-logic';
import { FALSE, loop, type Node, node, readsVariable, TRUE } from './node.ts';
import { operatorName, symbolOf } from './text.ts';

export const AND = '&&';
export const OR = '||';

/**
 * Tells `#compiler/cel-logic` how to read and build these nodes. The hash is the whole text, so nodes with equal hashes
 * are the same. A node with an unknown part is opaque: it does not cancel against its own negation.
 */
export const NODES: NodeAdapter<Node> = {
  bool: (value) => (value ? TRUE : FALSE),
  operatorOf: symbolOf,
  operation: (symbol, args) => node({ kind: 'call', name: operatorName(symbol, args.length), args }),
  hashOf: ({ text }) => text,
  isSame: () => true,
  isOpaque: ({ hasUnknown }) => hasUnknown,
};

/**
 * Caches a negation in the node itself. A filter has hundreds of thousands of short-lived nodes, and in a `WeakMap`
 * they would slow down each garbage collection.
 */
const NEGATIONS: Negations<Node> = {
  get: ({ negation }) => negation,
  set(condition, negation) {
    condition.negation = negation;
  },
};

export const BUILDER = builderFor(NODES, NEGATIONS);
export const { and, or, not, either, joined, junctionOf, operands } = BUILDER;

/** Applies `change` to each leaf of a condition's `&&` and `||`: in `a && (b || !c)`, to `a`, `b` and `!c`. */
export function mapTerms(condition: Node, change: (term: Node) => Node): Node {
  const junction = junctionOf(condition);
  if (!junction) return change(condition);
  return joined(
    junction,
    condition.args.map((argument) => mapTerms(argument, change)),
  );
}

export function isExists({ kind, name }: Node): boolean {
  return kind === 'loop' && name === 'exists';
}

/**
 * Builds `range.exists(variable, body)`, and moves the operands that do not read the variable in front of the loop:
 * `l.exists(x, a && x.b)` becomes `a && l.exists(x, x.b)`.
 */
export function exists(range: Node, variable: Node, body: Node): Node {
  const terms = operands(AND, body);
  const inner = terms.filter((term) => readsVariable(term, variable));
  return and(...terms.filter((term) => !inner.includes(term)), loop('exists', range, [variable], and(...inner)));
}
