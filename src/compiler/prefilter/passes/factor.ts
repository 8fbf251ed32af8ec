/**
 * Factors out what several alternatives share, so that it is written and evaluated once. Guards stay in front of what
 * they guard, so the API server builds no error only to drop it.
 *
 * It is the first of `FAMILY_PASSES` (index.ts), where the clauses of many policies meet in one `||`. A *guard* is a
 * test such as `has(a.b)` that keeps its neighbour from failing. The value of the condition stays the same.
 */
import { type Group, groupsOf } from '#engine/values';
import { AND, and, exists, isExists, junctionOf, not, OR, operands, or } from '../tree/logic.ts';
import { arg, bodiesOf, freshVariable, isCall, type Node } from '../tree/node.ts';

/**
 * Factors common operands and loops out of a condition. An `&&` is handled as the negation of an `||`.
 *
 *   a && b || a && c                      becomes  a && (b || c)
 *   a && long || b && long                becomes  (a || b) && long
 *   l.exists(x, x.b) || l.exists(x, x.c)  becomes  l.exists(x, x.b || x.c)
 */
export function factor(tree: Node): Node {
  if (junctionOf(tree) === AND) return not(factor(not(tree)));
  if (isCall(tree, '!_')) return not(factor(arg(tree)));
  if (isExists(tree)) return exists(...openLoops([tree], factor));
  if (junctionOf(tree) !== OR) return tree;

  const alternatives = withLaterOperands(groupsOf(tree.args, startOf).map(withFirstOperand));
  return or(...alternatives.map(factor));
}

/** Returns a key that alternatives share if they loop over the same list, or have the same first operand. */
function startOf(alternative: Node): string {
  return isExists(alternative) ? `in ${arg(alternative).text}` : (operands(AND, alternative)[0] as Node).text;
}

/** Joins alternatives with the same `startOf` into one. */
function withFirstOperand(group: Group<Node>): Node {
  const [first, second] = group;
  if (!second) return first;
  if (isExists(first)) return exists(...openLoops(group, (body) => body));
  const rests = group.map((alternative) => and(...operands(AND, alternative).slice(1)));
  return and(operands(AND, first)[0] as Node, or(...rests));
}

/** Joins the bodies of loops over the same list with `||`, and returns the arguments for `exists`. */
function openLoops(loops: Group<Node>, change: (body: Node) => Node): [range: Node, item: Node, body: Node] {
  const item = freshVariable();
  return [arg(loops[0]), item, change(or(...loops.flatMap((loop) => bodiesOf(loop, [item]))))];
}

/**
 * The fewest characters that sharing a later operand must save. Less is not worth the parentheses, and the second
 * evaluation of what stands before that operand.
 */
const LEAST_GAIN = 30;

/**
 * Joins the alternatives that share an operand at any position, starting with the one that saves the most text.
 * `a && x && b || c && x && d` becomes `(a || c) && x && (a && b || c && d)`. That is shorter where `x` is long, as the
 * exemptions of a policy are.
 */
function withLaterOperands(alternatives: readonly Node[]): readonly Node[] {
  const uses = alternatives.flatMap((whole) => {
    const terms = operands(AND, whole);
    return terms.map((shared, index) => ({
      whole,
      shared,
      before: terms.slice(0, index),
      after: terms.slice(index + 1),
    }));
  });

  const lengthOf = (nodes: readonly Node[]): number => nodes.reduce((sum, { text }) => sum + text.length, 0);
  const candidates = groupsOf(uses, ({ shared }) => shared.text).map((group) => {
    const repeated = group.some(({ after }) => after.length > 0) ? lengthOf(group.flatMap(({ before }) => before)) : 0;
    return { group, gain: (group.length - 1) * group[0].shared.text.length - repeated };
  });
  const [best] = candidates.filter(({ gain }) => gain >= LEAST_GAIN).sort((a, b) => b.gain - a.gain);
  if (!best) return alternatives;

  const { group } = best;
  const joined = and(
    or(...group.map(({ before }) => and(...before))),
    group[0].shared,
    or(...group.map(({ before, after }) => and(...before, ...after))),
  );

  // The joined alternative takes the position of the group's first member, and the other members are dropped.
  const remaining = alternatives.filter(
    (alternative) => alternative === group[0].whole || !group.some(({ whole }) => whole === alternative),
  );
  return withLaterOperands(remaining.map((alternative) => (alternative === group[0].whole ? joined : alternative)));
}
