/**
 * Upper bounds on cost, as polynomials in the sizes of a request. measure.ts writes a polynomial as CEL.
 *
 * The loop `containers.exists(c, c.image.startsWith('a'))` costs at most
 * `1 + 7 × size(containers) + 0.1 × Σ size(c.image)`. That has three *terms*, each a weight times some *factors*.
 *
 * estimate.ts builds these bounds. A *place* is a value in the request (place.ts). All weights are positive and
 * nothing is subtracted, so a bound only grows with the sizes. The operations throw `TooComplex` beyond `MOST_TERMS`.
 *
 * ../passes/guard-sizes.ts uses the bounds to keep a match condition within the API server's cost limit.
 */
import { type Node, TooComplex } from '../tree/node.ts';
import { ITEM, type RequestPart } from './place.ts';

/** A number that depends on the request. */
export type Factor = Size | CostGuard | Sum;

interface Identity {
  /** Equal for equal factors. */
  readonly key: string;
  /** The variables of the loops around it that it depends on. */
  readonly reads: readonly string[];
}

/** The size of a value. `isCount` says that it counts the items of a list or map, and not characters. */
interface Size extends Identity {
  readonly kind: 'size';
  readonly place: RequestPart;
  readonly isCount: boolean;
}

/** 1 where a condition holds, and 0 elsewhere. The condition never fails. */
export interface CostGuard extends Identity {
  readonly kind: 'guard';
  readonly test: Node;
}

/** The sum of a product over the items of a list, or the keys of a map. */
export interface Sum extends Identity {
  readonly kind: 'sum';
  readonly place: RequestPart;
  readonly item: RequestPart;
  readonly factors: readonly Factor[];
}

export interface PolynomialTerm {
  readonly weight: number;
  readonly factors: readonly Factor[];
}

/** Terms by the keys of their factors. The empty key is the constant. */
export type Polynomial = ReadonlyMap<string, PolynomialTerm>;
export type CostOperand = Polynomial | number;

/** The most terms of a polynomial, which bounds the compiler's time. The shipped policies need fewer than 200. */
const MOST_TERMS = 2_000;

export const ZERO: Polynomial = new Map();

function factorsKey(factors: readonly Factor[]): string {
  return factors
    .map(({ key }) => key)
    .sort()
    .join(' ');
}

/** Adds up terms, merging those with the same factors. Throws `TooComplex`. */
export function polynomialOf(terms: readonly PolynomialTerm[]): Polynomial {
  return merged([terms.map((term) => [factorsKey(term.factors), term] as const)], (a, b) => a + b);
}

/** Builds the polynomial that consists of one factor. */
const ofFactor = (factor: Factor): Polynomial => new Map([[factor.key, { weight: 1, factors: [factor] }]]);

/** Builds the polynomial `size(place)`. A place that can be a string counts as characters, unless `isCount` is set. */
export function sizeOfPlace(place: RequestPart, isCount = !place.shape.types.includes('string')): Polynomial {
  return ofFactor({
    kind: 'size',
    key: `${isCount ? 'n' : 's'}(${place.key})`,
    reads: place.node.reads,
    place,
    isCount,
  });
}

/** Builds the polynomial that is 1 where `test` holds, and 0 elsewhere. The test must never fail. */
export function whereTrue(test: Node): Polynomial {
  return ofFactor({ kind: 'guard', key: `[${test.text}]`, reads: test.reads, test });
}

/** Combines polynomials and numbers term by term. `merge` gives the weight where two terms have the same factors. */
function merged(
  operands: readonly (number | Iterable<readonly [string, PolynomialTerm]>)[],
  merge: (a: number, b: number) => number,
): Polynomial {
  const result = new Map<string, PolynomialTerm>();
  const add = (key: string, term: PolynomialTerm): void => {
    const known = result.get(key);
    if (term.weight > 0) result.set(key, known ? { ...known, weight: merge(known.weight, term.weight) } : term);
  };
  for (const operand of operands) {
    if (typeof operand === 'number') add('', { weight: operand, factors: [] });
    else for (const [key, term] of operand) add(key, term);
  }
  if (result.size > MOST_TERMS) throw new TooComplex();
  return result;
}

export const plus = (...operands: readonly CostOperand[]): Polynomial => merged(operands, (a, b) => a + b);

/** An upper bound on the maximum of the operands: each term gets its highest weight. */
export const most = (operands: readonly CostOperand[]): Polynomial => merged(operands, Math.max);

/** Multiplies two polynomials or numbers, term by term. */
export function times(left: CostOperand, right: CostOperand): Polynomial {
  const lefts = [...plus(left).values()];
  const rights = [...plus(right).values()];
  if (lefts.length * rights.length > MOST_TERMS) throw new TooComplex();
  // A guard is 0 or 1, so once is enough.
  const isRepeated = (factor: Factor, { factors }: PolynomialTerm): boolean =>
    factor.kind === 'guard' && factors.some(({ key }) => key === factor.key);
  return polynomialOf(
    lefts.flatMap((a) =>
      rights.map((b) => ({
        weight: a.weight * b.weight,
        factors: [...a.factors, ...b.factors.filter((factor) => !isRepeated(factor, a))],
      })),
    ),
  );
}

/**
 * Sums the polynomial `ofItem` over the items of a place. A factor that does not read the item moves out of the sum:
 * `2 + 3 × size(c.image)` over `containers` gives `2 × size(containers) + 3 × Σ size(c.image)`.
 */
export function summed(place: RequestPart, item: RequestPart, ofItem: Polynomial): Polynomial {
  const variable = item.node.name;
  const terms = [...ofItem.values()].flatMap(({ weight, factors: allFactors }) => {
    const factors = allFactors.filter(({ reads }) => reads.includes(variable));
    const reads = [...place.node.reads, ...factors.flatMap((factor) => factor.reads)].filter(
      (name) => name !== variable,
    );
    const key = `sum(${item.key}: ${factorsKey(factors)})`;
    const sum =
      factors.length > 0 ? ofFactor({ kind: 'sum', key, reads, place, item, factors }) : sizeOfPlace(place, true);
    const outsideFactors = allFactors.filter((factor) => !factors.includes(factor));
    return [...sum.values()].map((term) => ({ weight, factors: [...outsideFactors, ...term.factors] }));
  });
  return polynomialOf(terms);
}

/** Whether a term depends on a size. A guard is at most 1, so it does not count. */
export const grows = ({ factors }: PolynomialTerm): boolean => factors.some(({ kind }) => kind !== 'guard');

/** Adds up the terms that do not grow, as if every guard held. */
export function constantPart(of: Polynomial): number {
  return [...of.values()].reduce((sum, term) => (grows(term) ? sum : sum + term.weight), 0);
}

/** Whether a bound is independent of all sizes. It can still have guards. */
export const isIndependentOfSizes = (of: Polynomial): boolean => ![...of.values()].some(grows);

/**
 * Counts how many sizes a product multiplies. A sum of sizes over a list counts as one size, since all its items
 * together must fit into one object. `onlyCounts` leaves out the lengths of strings.
 */
export function degreeOf(factors: readonly Factor[], onlyCounts = false): number {
  const degrees = factors.map((factor) => {
    if (factor.kind === 'sum') return Math.max(1, degreeOf(factor.factors, onlyCounts));
    return factor.kind === 'size' && (factor.isCount || !onlyCounts) ? 1 : 0;
  });
  return degrees.reduce((sum, degree) => sum + degree, 0);
}

/** A size for each place. `isCount` tells a number of items from a number of characters. */
export type Sizes = (place: RequestPart, isCount: boolean) => number;

/**
 * Evaluates terms for these sizes, assuming that every guard holds and that all values at a path have the same size.
 */
export function costAtSizes(terms: Iterable<PolynomialTerm>, sizes: Sizes): number {
  const product = (factors: readonly Factor[]): number => factors.reduce((all, factor) => all * factorAt(factor), 1);
  const factorAt = (factor: Factor): number => {
    if (factor.kind === 'guard') return 1;
    if (factor.kind === 'size') return sizes(factor.place, factor.isCount);
    return sizes(factor.place, true) * product(factor.factors);
  };
  return [...terms].reduce((sum, { weight, factors }) => sum + weight * product(factors), 0);
}

/**
 * The sizes of a large object: 100 items in a list, 10 in a list inside of those, and 40 characters in a string. The
 * compiler uses them only to choose between bounds that are all sound.
 *
 * The steps of a `path` are not plain field names (place.ts). A field has a leading dot, a Pod's three container lists
 * are together `*`, and an item is `#`. So a container's `env` is `['pod', '.spec', '*', '#', '.env']`.
 */
export const TYPICAL: Sizes = ({ path }, isCount) => {
  if (!isCount) return 40;
  return path.includes(ITEM) ? 10 : 100;
};

/** Evaluates a cost for the sizes of `TYPICAL`. */
export const typical = (of: CostOperand): number => costAtSizes(plus(of).values(), TYPICAL);
