/**
 * Tightens a cost bound with *guards*: factors that are 1 where a condition holds, and 0 elsewhere.
 *
 * In `a && b`, most requests never pay for `b`: few rules of a role are for the core group, and few volumes have an
 * image. So a size test can evaluate `a` too, and count `b` only where it is reached. That takes text and cost, so it
 * is only done where it pays. Leaving a guard out is always sound.
 *
 * A *size test* computes the bound for a request, to tell whether the filter stays within the API server's cost limit
 * (passes/guard-sizes.ts). estimate.ts offers a candidate at each `&&`, `||` and `? :`. A guard must never fail, and
 * must be true wherever the guarded part is evaluated.
 *
 * For example, let `b` cost 50 in `volumes.exists(v, has(v.image) && b)`. Without a guard, the bound counts
 * `50 × size(volumes)` for it. With one, it counts `50 × Σ (has(v.image) ? 1 : 0)`.
 *
 * A *large object* below is one with the sizes of `TYPICAL` in polynomial.ts.
 */
import { memo } from '#engine/values';
import type { ConstantEvaluator } from '../constants.ts';
import { CASE, EXCEPTED } from '../names.ts';
import { joinChoices } from '../passes/join-choices.ts';
import { withoutOptionals } from '../passes/shorten.ts';
import type { Roots } from '../shapes.ts';
import { unlessFalse } from '../translate/total.ts';
import { AND, mapTerms, operands } from '../tree/logic.ts';
import { arg, ident, type Node, readsAny, readsVariable, replaceNode, select, TRUE } from '../tree/node.ts';
import { type Extent, extentOfValue } from './extent.ts';
import { ITEM, type RequestPart } from './place.ts';
import {
  type CostOperand,
  costAtSizes,
  degreeOf,
  type Factor,
  isIndependentOfSizes,
  type Polynomial,
  plus,
  polynomialOf,
  TYPICAL,
  times,
  typical,
  whereTrue,
} from './polynomial.ts';

/** Where in a filter a part stands, as far as its cost depends on that. */
export interface CostScope {
  /** The extent of each variable in scope: the roots, such as `object`, and those of the enclosing loops. */
  readonly names: ReadonlyMap<string, Extent>;
  /** How often the part is evaluated for a large object. */
  readonly turns: number;
}

/** A possible guard. Evaluating `test` costs `cost`, and `rest` is only paid where `test` is not false. */
interface GuardCandidate {
  readonly test: () => Node;
  readonly cost: CostOperand;
  readonly rest: CostOperand;
}

/** Returns `rest` with the guard as a factor, or `undefined` if the guard is not worth it. */
export type Guards = (candidate: GuardCandidate, scope: CostScope) => Polynomial | undefined;

// No rule of Kubernetes gives the values in this file. They trade text for tightness, and any value is sound. After a
// change, run test/compiler/prefilter/sizes.long.test.ts, which demands that the large compliant objects of
// docs/reference/limits.md pass in an outage.

/** The share of a large object's whole cost that a guard must be able to save. */
const GAIN_SHARES = {
  /** About 1 in 60: the part of one policy, if all shipped policies cost the same. */
  inLoop: 0.015,
  /** About three times that, because a test outside of loops is mostly true, and then saves nothing. */
  outside: 0.05,
};
/**
 * What a guard must save, as a multiple of its own cost. The size test evaluates it once more, so it breaks even at 1.
 * The other 0.2 is a margin for the estimate.
 */
const GAIN_PER_COST = 1.2;
/**
 * The length of a usual guard, in characters: about two tests like `has(x0.image) && x0.image.reference != ''`. A
 * longer guard must save more in proportion.
 */
const USUAL_LENGTH = 80;
/**
 * The longest guard, in characters: five usual ones. Each is written a second time in the size test, and a condition
 * has room for only 99,000.
 */
const MOST_LENGTH = 400;
/** A test in front of this share of the cost, like "this namespace is not exempt", is true for nearly all requests. */
const NEARLY_ALL = 0.9;

export interface GuardOptions {
  readonly roots: Roots;
  readonly evaluator: ConstantEvaluator;
  /** The cost of the filter without any guards. */
  readonly whole: Polynomial;
  /** Allows only guards whose own cost does not grow with the request. Set when bounding the cost of a size test. */
  readonly isFixed: boolean;
}

/**
 * Returns the function that `costBound` asks whether a test should become a guard. It relaxes the test to the terms
 * that a size test can evaluate, and accepts it if it saves enough for a large object.
 */
export function guardsFor({ roots, evaluator, whole, isFixed }: GuardOptions): Guards {
  const safeTests = memo<Node>(1_000);
  const wholeCost = linearCost(whole);
  return ({ test, cost, rest }, { names, turns }) => {
    const leastGain = wholeCost * GAIN_SHARES[turns > 1 ? 'inLoop' : 'outside'];
    const isWorth = (gain: number, { text }: Node): boolean =>
      text.length <= MOST_LENGTH &&
      gain * turns >= leastGain * Math.max(1, text.length / USUAL_LENGTH) &&
      gain >= GAIN_PER_COST * typical(cost);
    // Give up before building the test if even a short guard that saved all of `rest` would not pay.
    if (!isWorth(typical(rest), TRUE) || (isFixed && !isIndependentOfSizes(plus(cost)))) return undefined;

    // The variables of the loops over the request around the test, with their places.
    const items = new Map(
      [...names].flatMap(([name, { place }]) => (place?.path.at(-1) === ITEM ? [[name, place] as const] : [])),
    );
    // Inside of a loop over pairs, a guard would make the size test walk the pairs too.
    const outermostItems = [...items.values()].filter(({ path }) => path.indexOf(ITEM) === path.length - 1);
    if (outermostItems.length > 1) return undefined;

    const written = test();
    // Outside of loops, the terms that test the case or the exceptions save most, and others are mostly true. So keep
    // only those if the test has any, or if it stands in front of nearly all of the cost.
    const keepsOnlyCaseTerms = turns === 1 && (isOfCase(written) || linearCost(plus(rest)) > wholeCost * NEARLY_ALL);
    const isKnownToSizeTest = (name: string): boolean => roots.has(name) || items.has(name) || !names.has(name);
    const isUsable = (term: Node): boolean => {
      if (!term.reads.every(isKnownToSizeTest) || readsAny(term, 'old', 'oldObject')) return false;
      return keepsOnlyCaseTerms ? isOfCase(term) : turns > 1 || term.height === 0;
    };

    // Any other term counts as true, so the guard still holds wherever the test does.
    const usable = joinChoices(mapTerms(written, (term) => (isUsable(term) ? term : TRUE)));
    const gain = gainOf(usable, plus(rest), names);
    if (usable.kind === 'const' || !isWorth(gain, usable)) return undefined;

    // Rewrite the test for the size test's own loop variables, in a form that cannot fail.
    const renamed = [...items].reduce((tree, [name, { node }]) => replaceNode(tree, ident(name), node), usable);
    const shapes = [...items.values()].map(({ node, shape }) => [node.name, shape] as const);
    const safeTest = safeTests(renamed.text, () => unlessFalse(renamed, new Map([...roots, ...shapes]), evaluator));
    return safeTest.kind !== 'const' && isWorth(gain, safeTest)
      ? guardTerms(safeTest, plus(rest), leastGain / turns)
      : undefined;
  };
}

/** Whether a test reads the request's case (`c`: its operation and resource) or the marks of its exceptions (`e`). */
const isOfCase = (test: Node): boolean => readsAny(test, CASE.name, EXCEPTED.name);

/**
 * Evaluates a cost for a large object, without the products of list sizes. Those would dwarf all else, although a
 * compliant object mostly does not reach them.
 */
function linearCost(cost: Polynomial): number {
  return costAtSizes(
    [...cost.values()].filter(({ factors }) => degreeOf(factors, true) < 2),
    TYPICAL,
  );
}

/**
 * A term of the cost is small if it is below this share of what a guard must save. Small terms are counted without the
 * guard, where they add up with equal terms and take no text. It takes ten of them to lose as much as one guard gains.
 */
const SMALL_TERM = 0.1;

/** Multiplies the terms of `rest` by the guard `test`, except for small terms that have no guard yet. */
function guardTerms(test: Node, rest: Polynomial, leastGain: number): Polynomial {
  const terms = [...rest.values()];
  const large = terms.filter(
    (term) => term.factors.some(hasGuard) || costAtSizes([term], TYPICAL) >= leastGain * SMALL_TERM,
  );
  const small = terms.filter((term) => !large.includes(term));
  return plus(times(whereTrue(test), polynomialOf(large)), polynomialOf(small));
}

const hasGuard = (factor: Factor): boolean =>
  factor.kind === 'guard' || (factor.kind === 'sum' && factor.factors.some(hasGuard));

/**
 * Estimates how much of `rest` a guard can save for a large object.
 *
 * Two kinds of terms do not count, unless the guard tests the case or the exceptions. One already has a guard on an
 * item, which is enough. The other grows with `a.b` where the guard ends in `has(a.b)`: that size is 0 anyway where the
 * field is absent.
 */
function gainOf(test: Node, rest: Polynomial, names: CostScope['names']): number {
  const last = operands(AND, test).at(-1) as Node;
  const key = last.kind === 'has' ? placeOfPath(select(withoutOptionals(arg(last)), last.name), names)?.key : undefined;
  const isSavedAlready = (factor: Factor): boolean => {
    if (factor.kind === 'guard') return readsVariable(factor.test);
    return (
      `${factor.place.key}/`.startsWith(`${key}/`) || (factor.kind === 'sum' && factor.factors.some(isSavedAlready))
    );
  };
  return costAtSizes(
    [...rest.values()].filter(({ factors }) => isOfCase(test) || !factors.some(isSavedAlready)),
    TYPICAL,
  );
}

/**
 * Returns the place in the request that a chain of fields such as `x0.a.b` reads, or `undefined` if it is not known.
 */
function placeOfPath(path: Node, names: CostScope['names']): RequestPart | undefined {
  const extentOf = (part: Node): Extent | undefined =>
    part.kind === 'select' ? extentOf(arg(part))?.at(extentOfValue(part.name)) : names.get(part.name);
  return extentOf(path)?.place;
}
