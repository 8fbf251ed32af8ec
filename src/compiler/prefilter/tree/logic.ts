/** Builds conditions by the rules of `#compiler/cel-logic`. */
import { builderFor, type Nodes } from '#compiler/cel-logic';
import { call, FALSE, isOpen, loop, type Node, TRUE } from './node.ts';
import { symbolOf } from './text.ts';

export const AND = '&&';
export const OR = '||';

export const NODES: Nodes<Node> = {
  bool: (value) => (value ? TRUE : FALSE),
  operatorOf: symbolOf,
  operation: (symbol, args) => call(args.length === 1 ? `${symbol}_` : `_${symbol}_`, ...args),
  hashOf: ({ text }) => text,
  isSame: () => true,
  isOpaque: ({ hasUnknown }) => hasUnknown,
};

export const BUILDER = builderFor(NODES);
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
