/**
 * In a loop over a long constant list, evaluates at compile time the tests that read only the item. The translation has
 * already unrolled the loops over short lists.
 *
 * Such a list mostly comes from a param, such as the allowed registries. This pass (index.ts) saves the API server
 * those tests at each request, and keeps the value of the condition.
 */
import { groupsOf, memo } from '#engine/values';
import type { ConstantEvaluator } from '../constants.ts';
import { exists, isExists, mapTerms, not, or } from '../tree/logic.ts';
import { arg, bodiesOf, constant, freshVariable, isCall, loop, type Node, replaceNode } from '../tree/node.ts';
import { simplify } from './simplify.ts';

/** The most loops that one loop is split into. Each repeats the body. */
const MOST_GROUPS = 3;

/**
 * Groups the items of a constant list by their results for those tests, and writes one simpler loop for each group.
 *
 * `prefixes.exists(p, image.startsWith(p) && (p.endsWith('/') || more))` becomes one loop over the prefixes that end
 * with a slash, and one over the others. Mostly one of the two is empty.
 */
export function splitConstants(whole: Node, { evaluator }: { readonly evaluator: ConstantEvaluator }): Node {
  const results = memo<unknown>(10_000);
  const evaluate = (test: Node): unknown => results(test.text, () => evaluator.folded(test).value);

  const split = (tree: Node): Node =>
    mapTerms(tree, (term) => {
      if (isCall(term, '!_')) return not(split(arg(term)));
      if (!isExists(term)) return term;

      const range = arg(term);
      const hasInnerLoop = term.height > 1;
      if (range.kind !== 'const' && !hasInnerLoop) return term;

      const item = freshVariable();
      const body = split(bodiesOf(term, [item])[0] as Node);
      return splitLoop(range, item, body, evaluate) ?? loop('exists', range, [item], body);
    });
  return split(whole);
}

/**
 * Splits `range.exists(item, body)`. Returns `undefined` if the range is not constant, if no test reads only the
 * item, if such a test gives no bool, or if there would be too many loops.
 */
function splitLoop(range: Node, item: Node, body: Node, evaluate: (test: Node) => unknown): Node | undefined {
  if (!Array.isArray(range.value)) return undefined;
  const tests = testsOf(item, body);
  if (tests.length === 0) return undefined;

  const answersFor = (value: Node): readonly unknown[] => tests.map((test) => evaluate(replaceNode(test, item, value)));
  const rows = range.value.map((value) => ({ value, answers: answersFor(constant(value)) }));
  const groups = groupsOf(rows, ({ answers }) => String(answers));
  const isDecided = rows.every(({ answers }) => answers.every((answer) => typeof answer === 'boolean'));
  if (groups.length === 0 || groups.length > MOST_GROUPS || !isDecided) return undefined;

  const loops = groups.map((group) => {
    const [{ answers }] = group;
    const decided = tests.reduce(
      (inner, test, index) => replaceNode(inner, test, constant(answers[index] === true)),
      body,
    );
    return exists(constant(group.map(({ value }) => value)), item, simplify(decided));
  });
  return or(...loops);
}

/** Lists the leaves of a condition's `&&` and `||` that have no loop, and read nothing but the item. */
function testsOf(item: Node, body: Node): readonly Node[] {
  const found: Node[] = [];
  mapTerms(body, (term) => {
    if (term.height === 0 && term.reads.join() === item.name) found.push(term);
    return term;
  });
  return found;
}
