/**
 * Cuts a policy whose filter would be too large down to its short conditions, such as an exemption of controllers or
 * nodes. The rest becomes `unknown` nodes, so each request that depends on it is sent to the function.
 *
 * This relies on CEL's `&&` and `||`: one operand can decide them whatever the others give, even errors.
 */
import type { PolicyTrees } from './policy-trees.ts';
import { AND, junctionOf, OR } from './tree/logic.ts';
import { isCall, mapArgs, type Node, nodesOf, readsAny, unknown } from './tree/node.ts';

/** In characters, with the variables that a part reads. It holds a list of about twenty service accounts. */
const LONGEST_PART = 1_200;
/** For a part that reads an object. The guards for its fields can make it twenty times as long. */
const LONGEST_PART_FOR_OBJECTS = 300;
/** For all parts of one policy. */
const MOST_TEXT = 3_000;

const LEFT_OUT = unknown('its filter would be too large');

/**
 * Keeps the short parts of the match conditions, without nested loops. Of the other expressions it keeps only parts
 * that read no object: those are exemptions, while the others are what made the filter large.
 */
export function shortParts(trees: PolicyTrees): PolicyTrees {
  const { variables, conditions, validations, annotations, needsPatch } = trees;
  let textLeft = MOST_TEXT;

  // One operand of the junction `deciding` is enough to exempt a request. Below any other, short parts are of no use.
  const cut = (tree: Node, deciding: typeof AND | typeof OR, mayReadObjects: boolean): Node => {
    const parts = withVariables(tree, variables);
    const length = parts.reduce((sum, { text }) => sum + text.length, 0);
    const readsObjects = parts.some((part) => readsAny(part, 'object', 'oldObject'));
    const longest = Math.min(readsObjects ? LONGEST_PART_FOR_OBJECTS : LONGEST_PART, textLeft);

    if (length <= longest && parts.every(({ height }) => height <= 1) && (mayReadObjects || !readsObjects)) {
      textLeft -= length;
      return tree;
    }
    if (isCall(tree, '!_')) return mapArgs(tree, (part) => cut(part, deciding === AND ? OR : AND, mayReadObjects));
    return junctionOf(tree) === deciding ? mapArgs(tree, (part) => cut(part, deciding, mayReadObjects)) : LEFT_OUT;
  };

  return {
    variables,
    conditions: conditions.map((tree) => cut(tree, AND, true)),
    validations: validations.map((tree) => cut(tree, OR, false)),
    annotations: annotations.map(() => LEFT_OUT),
    needsPatch: needsPatch && cut(needsPatch, AND, false),
  };
}

/** Returns a tree and the definitions of the variables that it reads, directly or through others. */
function withVariables(tree: Node, variables: PolicyTrees['variables']): readonly Node[] {
  const found = new Set([tree]);
  for (const part of found) {
    for (const { kind, name } of nodesOf(part)) {
      const definition = kind === 'ident' ? variables.get(name) : undefined;
      if (definition) found.add(definition);
    }
  }
  return [...found];
}
