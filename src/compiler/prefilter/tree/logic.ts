/** Builds conditions by the rules of `#compiler/cel-logic`. */
import { builderFor, type Negations, type Nodes } from '#compiler/cel-logic';
import { FALSE, isOpen, loop, type Node, node, TRUE } from './node.ts';
import { operatorName, symbolOf } from './text.ts';

export const AND = '&&';
export const OR = '||';

export const NODES: Nodes<Node> = {
  bool: (value) => (value ? TRUE : FALSE),
  operatorOf: symbolOf,
  operation: (symbol, args) => node({ kind: 'call', name: operatorName(symbol, args.length), args }),
  hashOf: ({ text }) => text,
  isSame: () => true,
  isOpaque: ({ hasUnknown }) => hasUnknown,
};

/** A filter has hundreds of thousands of short-lived nodes. In a `WeakMap`, they would slow down each garbage collection. */
const NEGATIONS: Negations<Node> = {
  get: ({ negation }) => negation,
  set(condition, negation) {
    condition.negation = negation;
  },
};

export const BUILDER = builderFor(NODES, NEGATIONS);
export const { and, or, not, either, joined, junctionOf, operands } = BUILDER;

/** The condition with each operand of its `&&` and `||` changed that is not such a chain itself. */
export function mapTerms(condition: Node, change: (term: Node) => Node): Node {
  const junction = junctionOf(condition);
  if (!junction) return change(condition);
  return joined(
    junction,
    condition.args.map((one) => mapTerms(one, change)),
  );
}

export function isExists({ kind, name }: Node): boolean {
  return kind === 'loop' && name === 'exists';
}

/** `range.exists(variable, body)`. What does not depend on the variable is tested before the loop. */
export function exists(range: Node, variable: Node, body: Node): Node {
  const terms = operands(AND, body);
  const inner = terms.filter((term) => isOpen(term, variable));
  return and(...terms.filter((term) => !inner.includes(term)), loop('exists', range, [variable], and(...inner)));
}
