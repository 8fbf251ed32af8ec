/**
 * Writes a cost bound (a polynomial in the sizes of a request, see polynomial.ts) as CEL that computes it for a
 * request, and never fails. Such CEL is a *measure*.
 *
 * passes/guard-sizes.ts compares the measure with the cost limit, so that the filter does not run on an object that is
 * too large. A measure may round up, but never down.
 */
import { double, type Group, groupsOf } from '#engine/values';
import { simplify } from '../passes/simplify.ts';
import { and } from '../tree/logic.ts';
import { arg, call, constant, isCall, loop, method, type Node, TRUE } from '../tree/node.ts';
import { rangeAt, sizeAt } from './place.ts';
import { type CostGuard, degreeOf, type Factor, type Polynomial, type PolynomialTerm, type Sum } from './polynomial.ts';

/** Writes the numbers of a measure, either all as ints or all as doubles: CEL's arithmetic cannot mix the two. */
export interface Numbers {
  readonly zero: Node;
  /** Writes a cost in tenths, rounded up to two significant digits: 12.34 becomes 130. */
  cost(value: number): Node;
  /** Converts an int expression, such as `size(x)`, to the measure's type without scaling it. */
  count(int: Node): Node;
}

/** Both types count costs in tenths, since reading one character costs a tenth. */
const INTS: Numbers = { zero: constant(0), cost: (value) => constant(roundedUp(value * 10)), count: (int) => int };
const DOUBLES: Numbers = {
  zero: constant(double(0)),
  cost: (value) => constant(double(roundedUp(value * 10))),
  count: (int) => call('double', int),
};

/** More than any size in a request: the API server takes bodies of 3 MiB, and webhooks can add to them. */
const MOST_SIZE = 2 ** 23;

/**
 * Chooses ints for measuring a cost if they cannot overflow, and otherwise doubles. Ints are shorter, but an overflow
 * is an error. The choice also holds for measuring the cost of the measure itself (`sizeTest` in guard-sizes.ts), which
 * has no higher degree, and smaller weights.
 */
export function numbersFor(cost: Polynomial): Numbers {
  const highest = [...cost.values()].reduce(
    (sum, term) => sum + 10 * term.weight * MOST_SIZE ** degreeOf(term.factors),
    0,
  );
  return highest < 2 ** 61 ? INTS : DOUBLES;
}

/** Rounds up to two significant digits, so that a small edit of a policy mostly leaves the text as it is. */
function roundedUp(value: number): number {
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(value)) - 1);
  // `toPrecision` drops floating-point noise, so that 3.0000000000000004 does not become 4.
  return Math.ceil(Number((value / unit).toPrecision(12))) * unit;
}

/**
 * Writes the sum of terms as CEL, with weights in tenths. `6 × size(items) + 0.1 × Σ size(item)` becomes:
 *
 *   size(object.items) * 60 + object.items.map(x0, size(x0)).sum()
 *
 * Terms with a guard become `guard ? … : 0`.
 */
export function measureOf(allTerms: readonly PolynomialTerm[], numbers: Numbers): Node {
  const { zero } = numbers;

  /**
   * Writes terms, with the most common guard factored out first. `known` holds wherever the result is evaluated. `unit`
   * writes the weights.
   */
  const writeTerms = (terms: readonly PolynomialTerm[], known: Node, unit: Numbers['cost']): Node => {
    const guard = commonest(terms, (factor): factor is CostGuard => factor.kind === 'guard');
    if (!guard) return writeSum(byLoop(terms).map((group) => writeLoop(group, known, unit)));

    const guarded = terms.filter((term) => hasFactor(term, guard)).map((term) => withoutFactor(term, guard));
    const withoutGuard = terms.filter((term) => !hasFactor(term, guard));
    const value = writeTerms(guarded, and(known, guard.test), unit);
    return writeSum([writeGuard(simplify(guard.test, known), value), writeTerms(withoutGuard, known, unit)]);
  };

  /**
   * Writes one group of `byLoop` as one loop. Plain sizes move into it, and further sums are computed once beside it.
   * With `a` and `b` over the same list, `n × Σa × Σc + Σb × Σc` becomes `Σ(n × a + b) × Σc`.
   */
  const writeLoop = (terms: Group<PolynomialTerm>, known: Node, unit: Numbers['cost']): Node => {
    const [first, ...furtherSums] = sumsOf(terms[0]);
    if (!first) return writeSizes(terms, unit);

    const inner = terms.map((term) => ({
      weight: term.weight,
      factors: [...(sumsOf(term)[0]?.factors ?? []), ...term.factors.filter(({ kind }) => kind === 'size')],
    }));
    const sum = method('sum', loop('map', rangeAt(first.place), [first.item.node], writeTerms(inner, known, unit)));
    // `sum` already has the weights, in tenths, so the other factors must not be scaled again.
    const unscaled = (factor: Sum): Node =>
      writeTerms([{ weight: 1, factors: [factor] }], known, () => numbers.count(constant(1)));
    return furtherSums.reduce((product, factor) => call('_*_', product, unscaled(factor)), sum);
  };

  /** Writes terms that have only sizes, with common sizes factored out: `2ab + 3a + 4` becomes `a × (2b + 3) + 4`. */
  const writeSizes = (terms: readonly PolynomialTerm[], unit: Numbers['cost']): Node => {
    const size = commonest(terms, (factor) => factor.kind === 'size');
    if (!size) return terms.length === 0 ? zero : unit(terms.reduce((sum, { weight }) => sum + weight, 0));
    const value = numbers.count(sizeAt(size.place));

    const quotients = terms.filter((term) => hasFactor(term, size)).map((term) => withoutFactor(term, size));
    const withoutSize = terms.filter((term) => !hasFactor(term, size));
    const factor = writeSizes(quotients, unit);
    return writeSum([factor.value === 1 ? value : call('_*_', value, factor), writeSizes(withoutSize, unit)]);
  };

  /** Writes `guard ? value : 0`, and joins nested guards with `&&`. */
  const writeGuard = (guard: Node, value: Node): Node => {
    if (guard.kind === 'const') return guard.value ? value : zero;
    // Only this function puts a `? :` at the top of a value, so its other side is always 0.
    return isCall(value, '_?_:_')
      ? writeGuard(and(guard, arg(value)), arg(value, 1))
      : call('_?_:_', guard, value, zero);
  };

  /** Adds up nodes as a balanced tree, because the parser limits nesting. */
  const writeSum = (sums: readonly Node[]): Node => {
    const parts = sums.flatMap(summands).filter((summand) => summand !== zero);
    const half = Math.ceil(parts.length / 2);
    return parts.length < 2
      ? (parts[0] ?? zero)
      : call('_+_', writeSum(parts.slice(0, half)), writeSum(parts.slice(half)));
  };

  return writeTerms(allTerms, TRUE, numbers.cost);
}

/** Groups the terms that one loop can add up: their first sums have one range, and their other sums are equal. */
function byLoop(terms: readonly PolynomialTerm[]): readonly Group<PolynomialTerm>[] {
  return groupsOf(terms, (term) => {
    const [first, ...furtherSums] = sumsOf(term);
    return first ? [first.item, ...furtherSums].map(({ key }) => key).join(' ') : '';
  });
}

/**
 * Returns a term's sums, the one with the longest key first. A key has the text of the sum's guards, so that is most
 * likely the sum with guards, which only one loop should evaluate.
 */
function sumsOf({ factors }: PolynomialTerm): readonly Sum[] {
  return factors.filter((factor) => factor.kind === 'sum').sort((a, b) => b.key.length - a.key.length);
}

/** The factor that occurs in the most terms, among those that pass `test`. */
function commonest<F extends Factor>(
  terms: readonly PolynomialTerm[],
  test: (factor: Factor) => factor is F,
): F | undefined {
  const occurrences = terms.flatMap(({ factors }) => factors.filter(test));
  return groupsOf(occurrences, ({ key }) => key).toSorted((a, b) => b.length - a.length)[0]?.[0];
}

/** Whether a term has this factor. */
const hasFactor = ({ factors }: PolynomialTerm, { key }: Factor): boolean =>
  factors.some((factor) => factor.key === key);

/** Removes one occurrence of a factor, which the term must have. */
function withoutFactor({ weight, factors }: PolynomialTerm, { key }: Factor): PolynomialTerm {
  const index = factors.findIndex((factor) => factor.key === key);
  return { weight, factors: factors.toSpliced(index, 1) };
}

/** Flattens nested `+` into its operands. */
function summands(sum: Node): readonly Node[] {
  return isCall(sum, '_+_') ? sum.args.flatMap(summands) : [sum];
}
