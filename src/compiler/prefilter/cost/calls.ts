/**
 * For each function that a filter may call, upper bounds on its cost and on its result. They hold for all Kubernetes
 * versions (cel-go: interpreter/runtimecost.go; API server: pkg/cel/library/cost.go).
 *
 * estimate.ts asks `callBound` at each call. It computes with *extents*, which are bounds on the sizes of values
 * (extent.ts). A bound that is too low lets a filter exceed the API server's cost limit. One that is too high only
 * sends more large objects to the function.
 *
 * When translate/domains.ts allows a new function, add a row to `ROWS` unless the rule `OTHER` bounds it.
 */
import { TooComplex } from '../tree/node.ts';
import { concatenated, EMPTY_EXTENT, type Extent, pieces, text, unionOfExtents } from './extent.ts';
import {
  type CostOperand,
  constantPart,
  isIndependentOfSizes,
  most,
  type Polynomial,
  plus,
  times,
  typical,
} from './polynomial.ts';

/** Bounds the cost and the result of a call, from the extents of its arguments. */
type CostRule = (...args: readonly Extent[]) => readonly [cost: CostOperand, result: Extent];

/** cel-go's `StringTraversalCostFactor`: the cost of reading one character. */
const PER_CHARACTER = 0.1;
/** The API server counts twice that for a function that also builds a result, such as `split`. */
const PER_COPIED_CHARACTER = 2 * PER_CHARACTER;
/** cel-go's `RegexStringLengthCostFactor`: the cost of one character of a pattern. */
const PER_PATTERN_CHARACTER = 0.25;
/** In UTF-8. Sizes count characters, but some costs count bytes. */
const MOST_BYTES_PER_CHARACTER = 4;
/** The longest number as a string is a double, such as `-1.7976931348623157e+308`. */
const LONGEST_NUMBER = 24;

/** A function that builds a list pays 1 for the call, and cel-go's `ListCreateBaseCost` of 10. The rest is a margin. */
const NEW_LIST = 12;
/** cel-go counts 2 for each pair of items in `distinct`, and a tenth more for strings. */
const PER_DISTINCT_PAIR = 2.1;
/** The loop that tree/text.ts writes around `distinct` costs 29 in 1.32 to 1.37. The rest is a margin. */
const AROUND_DISTINCT = NEW_LIST + 62;

/**
 * Bounds the cost of reading a value: its size times `factor`, rounded up. A value without a size, such as a number or
 * an error, counts as 1.
 */
function scanCost({ size }: Extent, factor = PER_CHARACTER): Polynomial {
  if (!isIndependentOfSizes(size)) return plus(times(size, factor), 1);

  const length = Math.max(constantPart(size), 1);
  return plus(Math.ceil(length * factor));
}

/** Bounds the cost of a regular expression: that of the string, with one more character, times that of the pattern. */
function regexCost(of: Extent, pattern: Extent): Polynomial {
  const ofString = plus(times(of.size, PER_CHARACTER), 1);
  return times(ofString, scanCost(pattern, PER_PATTERN_CHARACTER));
}

/** A pass over the bytes of a string, or over those of each item of a list. */
function walkCost(of: Extent): Polynomial {
  const byBytes = (value: Extent): Polynomial => scanCost(value, MOST_BYTES_PER_CHARACTER * PER_CHARACTER);
  return plus(byBytes(of), of.sum(byBytes));
}

/**
 * Bounds the cost of a comparison. That depends on the shorter side, so either side gives a bound. This takes a
 * constant side, or else the one that is typically smaller.
 */
function comparisonCost(left: Extent, right: Extent): Polynomial {
  const ofLeft = scanCost(left);
  const ofRight = scanCost(right);

  const isOneConstant = isIndependentOfSizes(ofLeft) !== isIndependentOfSizes(ofRight);
  const haveBothCost = typical(ofLeft) > 0 && typical(ofRight) > 0;
  if (isOneConstant && haveBothCost) return isIndependentOfSizes(ofLeft) ? ofLeft : ofRight;

  return typical(ofLeft) <= typical(ofRight) ? ofLeft : ofRight;
}

/**
 * Bounds the length of a value in the result of `format`. Throws `TooComplex` for a list or a map, whose text has no
 * bound in the sizes that a test measures.
 */
function formattedSize(value: Extent): Polynomial {
  const hasItems = value.sum(() => plus(1)).size > 0;
  if (hasItems) throw new TooComplex();

  return plus(value.size, LONGEST_NUMBER);
}

/** Bounds `of.replace(old, by, limit)`. The result can grow by the length of `by` at each match. */
const replace: CostRule = (of, old, by, limit) => {
  // A constant of three characters is found at most once in three. Anything else may be empty, and match at each
  // position.
  const isKnown = typeof old.constant === 'string' && old.constant !== '';
  const mostMatches = isKnown ? times(of.size, 1 / constantPart(old.size)) : plus(of.size, 1);

  const replacements = typeof limit?.constant === 'number' && limit.constant >= 0 ? limit.constant : mostMatches;
  const resultSize = plus(of.size, times(replacements, by.size));

  return [scanCost(of, PER_COPIED_CHARACTER), text(resultSize)];
};

const join: CostRule = (of, separator = EMPTY_EXTENT) => {
  const result = text(of.sum((item) => plus(item.size, separator.size)));
  return [scanCost(result, PER_COPIED_CHARACTER), result];
};

const distinct: CostRule = (of) => {
  const pairs = times(of.size, of.size);
  return [plus(times(pairs, PER_DISTINCT_PAIR), AROUND_DISTINCT), unionOfExtents([of])];
};

/**
 * Returns the rule for a function of `sets`. It compares each pair of items, and `equivalent` does so in two passes.
 */
function overPairs(passes: number): CostRule {
  return (left, right) => {
    const comparisons = times(scanCost(left, passes), scanCost(right, 1));
    return [plus(comparisons, passes), EMPTY_EXTENT];
  };
}

/**
 * The rule of each function. A key lists several names, separated by spaces.
 *
 * The target of a method is the first argument. `EMPTY_EXTENT` is the extent of a result without a size, such as a bool.
 */
const ROWS: Readonly<Record<string, CostRule>> = {
  '!_ -_ _-_ _*_ _/_ _%_ size type int double bool isGreaterThan isLessThan compareTo': () => [1, EMPTY_EXTENT],
  dyn: (of) => [1, of],
  orValue: (of, other) => [0, unionOfExtents([of, other])],
  '_==_ _!=_ _<_ _<=_ _>_ _>=_': (left, right) => [comparisonCost(left, right), EMPTY_EXTENT],
  '@in': (_, among) => [most([among.size, 1]), EMPTY_EXTENT],
  '_+_': (left, right) => [scanCost(concatenated([left, right])), concatenated([left, right])],
  // By the text up to Kubernetes 1.36, and by the prefix from then on.
  'startsWith endsWith': (of, part) => [most([scanCost(of), scanCost(part)]), EMPTY_EXTENT],
  contains: (of, part) => [times(scanCost(of), scanCost(part)), EMPTY_EXTENT],
  'matches find': (of, pattern) => [regexCost(of, pattern), text(of.size)],
  findAll: (of, pattern) => [regexCost(of, pattern), pieces(of)],
  split: (of) => [scanCost(of, PER_COPIED_CHARACTER), pieces(of)],
  'lowerAscii upperAscii trim substring charAt': (of) => [scanCost(of), text(of.size)],
  'quantity isQuantity': (of) => [scanCost(of), EMPTY_EXTENT],
  string: (of) => [scanCost(of), text(most([of.size, LONGEST_NUMBER]))],
  replace,
  join,
  format: (of, values) => [scanCost(of), text(plus(of.size, values.sum(formattedSize)))],
  'indexOf lastIndexOf': (of) => [walkCost(of), EMPTY_EXTENT],
  // Only a size test calls it, with numbers.
  sum: (of) => [plus(of.size, 1), EMPTY_EXTENT],
  'sets.contains sets.intersects': overPairs(1),
  'sets.equivalent': overPairs(2),
  'slice reverse': (of) => [plus(of.size, NEW_LIST), unionOfExtents([of])],
  distinct,
};

const RULES = new Map(
  Object.entries(ROWS).flatMap(([names, rule]) => names.split(' ').map((name) => [name, rule] as const)),
);

/** A margin for the fixed cost of any other function. */
const OTHER_CALL = 10;
/** Escaping makes a string longer: `%2F` for `/`, or `\\n` for a line break. Four times the length is assumed. */
const MOST_GROWTH = 4;

/** The rule for all other functions. They parse or escape strings, or read a part of what was parsed. */
const OTHER: CostRule = (...args) => {
  const input = concatenated(args);
  return [plus(scanCost(input, PER_COPIED_CHARACTER), OTHER_CALL), text(scanCost(input, MOST_GROWTH))];
};

/**
 * Bounds the cost of one call, without that of its arguments, and the size of its result. `name` is cel-go's name, such
 * as `_==_`. Throws `TooComplex` if it cannot find a bound.
 */
export function callBound(name: string, args: readonly Extent[]): ReturnType<CostRule> {
  return (RULES.get(name) ?? OTHER)(...args);
}
