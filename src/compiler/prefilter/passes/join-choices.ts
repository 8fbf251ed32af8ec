/**
 * A pass (index.ts) that joins comparisons of one value with constants into one `in`. That is shorter, and the API
 * server searches a literal list by a hash. The value of the condition stays the same.
 *
 * A `Choice` says that a subject is among some constants, or without `isAmong` that it is not.
 */
import { type Choice, choiceOf } from '#compiler/cel-logic';
import { groupsOf } from '#engine/values';
import { isExists, joined, junctionOf, NODES, not, OR } from '../tree/logic.ts';
import { arg, inList, isCall, mapArgs, type Node } from '../tree/node.ts';

/**
 * Joins the comparisons in each `||` and `&&`. `a == 1 || a in [2, 3]` becomes `a in [1, 2, 3]`, and
 * `a != 'x' && a != 'y'` becomes `!(a in ['x', 'y'])`. The result takes the position of the first comparison.
 */
export function joinChoices(tree: Node): Node {
  if (isCall(tree, '!_')) return not(joinChoices(arg(tree)));
  if (isExists(tree)) return mapArgs(tree, joinChoices);
  const junction = junctionOf(tree);
  if (!junction) return tree;

  // An `||` can join only "is among", and an `&&` only "is not among". Each other term stays by itself.
  const terms = tree.args.map(joinChoices).map((term) => {
    const choice = choiceOf(term, NODES);
    return { term, choice: choice?.isAmong === (junction === OR) ? choice : undefined };
  });

  const groups = groupsOf(terms, ({ term, choice }) => (choice && choiceKey(choice)) ?? term.text);
  const joinedTerms = groups.map((group) => {
    const [{ term, choice }] = group;
    if (!choice || group.length === 1) return term;

    const values = new Set(group.flatMap((member) => member.choice?.values ?? []));
    const isAmong = inList(choice.subject, [...values]);
    return choice.isAmong ? isAmong : not(isAmong);
  });
  return joined(junction, joinedTerms);
}

/**
 * Returns a key that comparisons share if they can be joined, or `undefined` if the constants have mixed types. k8s:
 * the items of a literal list must have one type.
 */
function choiceKey({ subject, values }: Choice<Node>): string | undefined {
  const [type, other] = new Set(values.map((value) => typeof value));
  return other ? undefined : `${type}: ${subject.text}`;
}
