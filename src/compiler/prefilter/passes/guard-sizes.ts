/**
 * Puts a size test in front of a condition, so that no object can make it exceed the API server's cost limit.
 *
 * The API server stops a condition at that limit, and no `||` absorbs that. The webhook that fails open is then
 * skipped, and the one that fails closed refuses the request. So a large object is sent to the function without running
 * the expensive tests.
 *
 * ../cost/estimate.ts bounds the cost by a polynomial in the sizes of the request, and ../cost/measure.ts writes that
 * as CEL, in tenths of a cost unit. A pass that runs after this one (index.ts) must not add cost that is not reserved.
 */
import { once } from '#engine/values';
import type { ConstantEvaluator } from '../constants.ts';
import { costBound } from '../cost/estimate.ts';
import { type Guards, guardsFor } from '../cost/guards.ts';
import { measureOf, numbersFor } from '../cost/measure.ts';
import { constantPart, grows, isIndependentOfSizes, type Polynomial } from '../cost/polynomial.ts';
import { cheapQuestion } from '../cost/thresholds.ts';
import { EXCEPTED } from '../names.ts';
import type { Roots } from '../shapes.ts';
import { unlessFalse } from '../translate/total.ts';
import { and, isExists, mapTerms, OR, operands, or } from '../tree/logic.ts';
import {
  binding,
  bodiesOf,
  call,
  freshVariable,
  ident,
  type Node,
  readsVariable,
  TooComplex,
  TRUE,
} from '../tree/node.ts';
import { joinChoices } from './join-choices.ts';
import { shorten } from './shorten.ts';
import { simplify } from './simplify.ts';

export interface SizeContext {
  /** The shapes of all names that the tree reads. */
  readonly roots: Roots;
  /** What the tree may cost together with its size test, in CEL's cost units. */
  readonly limit: number;
  readonly evaluator: ConstantEvaluator;
  /** Uses `cheapQuestion` alone where there is one, without measuring. That saves text, and sends more objects. */
  readonly isTerse?: boolean | undefined;
}

/** The share of the cost limit for what does not grow with the object: ten times what 400 small policies need. */
const FIXED_SHARE = 0.25;

/**
 * Rewrites a condition as `cheap || (isLarge ? mayHold : rest)`, where `cheap` has the alternatives with a constant
 * cost. Where `mayHold` is just `true`, the form is `cheap || isLarge || rest`. `object.items.exists(i, i == 'b')`
 * becomes:
 *
 *   size(object.items) * 60 > 9900000 || object.items.exists(x0, x0 == 'b')
 *
 * A condition with a constant cost stays as it is. Throws `TooComplex` if even a small object would cost too much.
 */
export function guardSizes(tree: Node, context: SizeContext): Node {
  const { roots, limit } = context;
  const isCheap = (part: Node): boolean => part.height === 0 && isIndependentOfSizes(costBound(part, roots));
  const alternatives = operands(OR, tree);
  const cheap = alternatives.filter(isCheap);
  const rest = or(...alternatives.filter((alternative) => !cheap.includes(alternative)));

  const whole = costBound(rest, roots);
  const whenLarge = isIndependentOfSizes(whole) ? TRUE : mayHold(rest, context);
  const reserved = constantPart(costBound(or(...cheap), roots)) + constantPart(costBound(whenLarge, roots));
  if (reserved + constantPart(whole) > limit * FIXED_SHARE) throw new TooComplex();
  if (isIndependentOfSizes(whole)) return tree;

  const isLarge = sizeTest(rest, whole, { ...context, limit: limit - reserved });
  return whenLarge.value === true ? or(...cheap, isLarge, rest) : or(...cheap, call('_?_:_', isLarge, whenLarge, rest));
}

/**
 * Builds the condition for large objects. Each test whose cost grows becomes `true`, and an `exists` keeps only the
 * tests in its body that do not read the item. The result is true wherever `tree` is.
 *
 * So an object of any size passes if an exception covers it, if its namespace is exempt, or if an update leaves its Pod
 * template as it was.
 */
function mayHold(tree: Node, { roots, evaluator }: SizeContext): Node {
  const growing = new Map([...roots].filter(([name]) => name !== EXCEPTED.name));
  const isCheap = (term: Node): boolean =>
    term.height === 0 && !readsVariable(term) && isIndependentOfSizes(costBound(term, growing));
  const relaxed = (part: Node): Node =>
    mapTerms(part, (term) => {
      if (isExists(term)) return relaxed(bodiesOf(term, [freshVariable()])[0] as Node);
      return isCheap(term) ? term : TRUE;
    });

  const total = unlessFalse(joinChoices(simplify(relaxed(tree))), roots, evaluator);
  // A new guard can have a cost that grows. Without it, its neighbours could fail.
  return isIndependentOfSizes(costBound(total, growing)) ? joinChoices(total) : TRUE;
}

/**
 * The most stages of a size test. Each has one level of loops less than the next, so this also bounds how deep a
 * filter's loops nest.
 */
const MOST_STAGES = 8;
const SPENT = ident('spent');

/**
 * Builds the condition that `tree` and this test together can cost more than the limit. `whole` is the tree's cost
 * bound without guards.
 *
 * Measuring has a cost too: adding up the environment variables of all containers walks the containers. So the test
 * runs in stages. The last stage measures what the tree costs, and each earlier one what the next stage costs. The
 * first has a constant cost.
 */
function sizeTest(tree: Node, whole: Polynomial, { roots, limit, evaluator, isTerse }: SizeContext): Node {
  const question = once(() => cheapQuestion(whole, roots, limit));
  const terseQuestion = isTerse ? question() : undefined;
  if (terseQuestion) return terseQuestion.isBig;

  // The stages are built from last to first, until one has a constant cost.
  const guards = (isFixed: boolean): Guards => guardsFor({ roots, evaluator, whole, isFixed });
  const numbers = numbersFor(whole);
  const stages: Node[] = [];
  let costToMeasure = costBound(tree, roots, guards(false));
  let reserved = constantPart(costToMeasure);
  while (!isIndependentOfSizes(costToMeasure)) {
    if (stages.length === MOST_STAGES) throw new TooComplex();
    const stage = shorten(measureOf([...costToMeasure.values()].filter(grows), numbers));
    stages.unshift(stage);
    costToMeasure = costBound(stage, roots, guards(true));
    reserved += constantPart(costToMeasure) + STAGE_COST;
  }

  // With several stages, a cheap question in front spares small objects the measuring.
  const first = stages.length > 1 ? question() : undefined;
  const left = limit - reserved - (first?.cost ?? 0);
  if (left < limit / 2) throw new TooComplex();

  // `numbers.cost` rounds up to two digits, so round down first.
  const allowed = numbers.cost(Math.floor(left / 10_000) * 10_000);
  return and(first?.isBig ?? TRUE, exceeding(stages, allowed));
}

/** The cost of binding and comparing the result of a stage. */
const STAGE_COST = 30;

/**
 * Builds the condition that the sum of the stages exceeds `most`. It stops at the first stage that does so. For two
 * stages, that is `[first].exists(spent, spent > most || spent + second > most)`.
 */
function exceeding([stage = SPENT, ...later]: readonly Node[], most: Node, before?: Node): Node {
  const spent = before ? call('_+_', before, stage) : stage;
  if (later.length === 0) return call('_>_', spent, most);
  return binding(SPENT.name, spent, or(call('_>_', SPENT, most), exceeding(later, most, SPENT)));
}
