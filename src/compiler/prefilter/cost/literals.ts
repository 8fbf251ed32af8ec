/**
 * The cost of literals (cel-go: common/cost.go). `shareConstants` names the long ones only after the size tests are
 * built, so the bounds cover both the literal and the named form.
 *
 * estimate.ts counts `costOfLiteral` at each use of a constant, and conditions.ts reserves `costOfNaming` once for each
 * match condition. All numbers are in CEL's cost units, and must not be lower than the real cost.
 */
import { groupsOf } from '#engine/values';
import { isLongConstant } from '../passes/share.ts';
import type { Node } from '../tree/node.ts';

/** What cel-go charges for building a list, and for building a map, whatever their sizes. */
export const LIST_COST = 10;
export const MAP_COST = 30;

/** The cost of naming one value: its list, the call of `dyn`, and the one turn of its loop. */
const BINDING_COST = LIST_COST + 10;

/**
 * Bounds the cost of evaluating a literal. The API server builds it only once, unless it has a call of `dyn`: then each
 * evaluation builds its lists and maps. A long literal can get a name, and reading that costs 1.
 */
export function costOfLiteral(literal: Node): number {
  const { value, text } = literal;
  if (typeof value !== 'object' || !text.includes('dyn(')) return isLongConstant(literal) ? 1 : 0;
  const count = (part: string): number => text.split(part).length - 1;
  return count('dyn(') + count('[') * LIST_COST + count('{') * MAP_COST;
}

/**
 * Bounds the cost of naming the long constants of these trees. Every request pays it, even one that never reads them.
 */
export function costOfNaming(trees: readonly Node[]): number {
  const longIn = (tree: Node): readonly Node[] => (isLongConstant(tree) ? [tree] : tree.args.flatMap(longIn));
  const distinct = (nodes: readonly Node[]): readonly Node[] =>
    groupsOf(nodes, ({ text }) => text).map(([first]) => first);
  return distinct(distinct(trees).flatMap(longIn)).reduce((sum, tree) => sum + BINDING_COST + costOfLiteral(tree), 0);
}
