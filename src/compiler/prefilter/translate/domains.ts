/**
 * The functions that a filter may call, each with its *domain*: the condition under which it succeeds for arguments of
 * the right types. That of `s.substring(i)`, for example, is `0 <= i && i <= size(s)`.
 *
 * INVARIANT: a domain is exact, or it is marked by `roughly`. Where it is false the filter counts the policy as failed,
 * and the webhook that fails closed would refuse the request in an outage.
 *
 * functions.ts asks `domainOf` for each overload of a call, and tests the types of the arguments itself. A policy that
 * calls a function without a domain on data of the request is not filtered. To allow a function, add it to `TOTAL` or
 * `DOMAINS`, and check that ../cost/calls.ts bounds its cost. A domain itself must not fail for arguments of the right
 * types.
 */
import { GLOB_QUOTING } from '#compiler/cel-text';
import { isValidPattern } from '#engine/cel';
import { DIFFERENCES } from '#engine/kubernetes';
import { Double, double, MAX_INT64, MIN_INT64, normalizeInt } from '#engine/values';
import { and, not, or } from '../tree/logic.ts';
import { arg, call, constant, isCall, method, type Node, TRUE, unknown } from '../tree/node.ts';
import { type ComputedValue, Inexpressible } from './values.ts';

/** Builds a domain for these arguments. `minor` is the minor number of the cluster's Kubernetes version. */
type Domain = (args: Arguments, minor: number) => Node;
type Arguments = readonly [ComputedValue, ComputedValue, ...ComputedValue[]];

/** These succeed for all arguments of the right types. Each word is a function's name, or the id of one overload. */
const TOTAL = `contains startsWith endsWith lowerAscii upperAscii trim replace split join strings.quote type
  isQuantity isGreaterThan isLessThan compareTo sign isInteger
  isIP isCIDR family isUnspecified isLoopback isGlobalUnicast isLinkLocalUnicast isLinkLocalMulticast
  prefixLength masked isMask isSemver major minor patch getScheme getHost getHostname getPort getEscapedPath
  sets.contains sets.intersects sets.equivalent distinct add_list add_string
  string_to_string int64_to_string bool_to_string double_to_string int64_to_int64
  int64_to_double double_to_double bool_to_bool cidr_contains_ip_ip cidr_ip`.split(/\s+/);

/**
 * Marks a domain as inexact: the call succeeds if `guard` holds, and maybe elsewhere too. That keeps the binding from
 * being filtered.
 */
function roughly(name: string, guard: Node): Node {
  return or(guard, unknown(`no exact guard tells when \`${name}\` fails`));
}

const matches = (text: ComputedValue, pattern: string): Node => method('matches', text.node, constant(pattern));
const int = (value: bigint): Node => constant(normalizeInt(value));
const MIN = int(MIN_INT64);
const MAX = int(MAX_INT64);
const ZERO = constant(0);
/** The domain of a function that has a matching test, as `isIP(s)` is for `ip(s)`. */
const passes =
  (test: string): Domain =>
  (args) =>
    call(test, ...args.map((argument) => argument.node));

/** Builds `a <= b && b <= c`, and so on. */
function ascending(...nodes: readonly Node[]): Node {
  return and(...nodes.slice(1).map((later, index) => atMost(nodes[index] as Node, later)));
}

/** Takes an offset such as `size(a) - 2` apart into `size(a)` and 2. Returns `undefined` for any other form. */
function fromEnd(offset: Node): { readonly size: Node; readonly back: number } | undefined {
  if (!isCall(offset, '_-_')) return undefined;

  const size = arg(offset);
  const back = arg(offset, 1).value;
  return isCall(size, 'size') && typeof back === 'number' && back > 0 ? { size, back } : undefined;
}

/**
 * Builds `low <= high`, or `true` where that always holds: a size is not negative, and what `find` finds is not longer
 * than its string.
 *
 * `0 <= size(a) - 2` is written as policies test it, `size(a) > 1`, so that the simplifier can drop it after their own
 * test.
 */
function atMost(low: Node, high: Node): Node {
  if (fromEnd(low)?.size.text === high.text) return TRUE;

  const end = low.value === 0 ? fromEnd(high) : undefined;
  if (end) return end.back === 1 ? call('_!=_', end.size, ZERO) : call('_>_', end.size, constant(end.back - 1));

  const found = isCall(low, 'size') && arg(low).kind === 'method' && arg(low).name === 'find' ? arg(low) : undefined;
  const isPart = found !== undefined && arg(found).text === high.args[0]?.text;
  return isCall(high, 'size') && (low.value === 0 || isPart) ? TRUE : call('_<=_', low, high);
}

/** The domain of `substring`, `charAt` and `slice`: the offsets are in order, from 0 to the size. */
const offsetsInRange: Domain = ([of, ...offsets]) =>
  ascending(ZERO, ...offsets.map((offset) => offset.node), call('size', of.node));

/** k8s: since 1.38, the items that `slice` and `reverse` take from a list of Go structs are errors. */
const unlessOfObjects =
  (domain: Domain): Domain =>
  (args, minor) => {
    if (minor >= DIFFERENCES.unconvertedSlices.since && args[0].shape.item().types.includes('map'))
      throw new Inexpressible('it calls `slice` or `reverse` on a list of objects');
    return domain(args, minor);
  };

/** Drops an overflow check for small operands. No sum, difference or product of two ints of 32 bits overflows. */
const unlessSmall =
  (domain: Domain): Domain =>
  (args, minor) =>
    args.every(({ shape }) => shape.isSmall) ? TRUE : domain(args, minor);

/**
 * Chooses a guard by the sign of `b`. So a limit such as `MAX - b` is computed only where it cannot overflow itself.
 */
function bySign(b: ComputedValue, ifPositive: Node, ifNegative: Node): Node {
  const isNegative = call('_<_', b.node, ZERO);
  return or(and(not(isNegative), ifPositive), and(isNegative, ifNegative));
}

/** The domains of `+`, `-`, and of `/` and `%` on ints: no overflow, and no division by zero. */
const sum: Domain = ([a, b]) =>
  bySign(b, ascending(a.node, call('_-_', MAX, b.node)), ascending(call('_-_', MIN, b.node), a.node));
const difference: Domain = ([a, b]) =>
  bySign(b, ascending(call('_+_', MIN, b.node), a.node), ascending(a.node, call('_+_', MAX, b.node)));
const quotient: Domain = ([a, b]) =>
  and(call('_!=_', b.node, ZERO), or(call('_!=_', b.node, constant(-1)), call('_!=_', a.node, MIN)));

/** The domain of `*` on ints. It is exact only if one operand is a constant that is not negative. */
const product: Domain = ([a, b]) => {
  const known = a.node.kind === 'const' ? a.node.value : b.node.value;
  const other = a.node.kind === 'const' ? b : a;
  if (known === 0) return TRUE;
  if (typeof known === 'number' && known > 0)
    return ascending(int(MIN_INT64 / BigInt(known)), other.node, int(MAX_INT64 / BigInt(known)));
  return roughly('*', and(...[a, b].map(({ node }) => ascending(constant(-(2 ** 31)), node, constant(2 ** 31)))));
};

/**
 * The domain of arithmetic on doubles. That never fails, but comparing NaN does, so a result that can be NaN is
 * unknown. NaN needs an infinite operand, as in `Inf × 0` and `Inf - Inf`.
 */
const neverNaN: Domain = (args) => {
  const isHarmless = ({ node: { value } }: ComputedValue): boolean =>
    value !== undefined && (value instanceof Double ? value.value : value) !== 0;
  if (args.some(isHarmless) || !args.some(({ shape }) => shape.mayBeInfinite)) return TRUE;

  // Without a schema, the lists in `a + b + c` could be doubles too, but their author did not think of numbers.
  const isUntyped = args.every(({ shape }) => shape.types.includes('list'));
  return unknown(
    isUntyped
      ? 'it has an operator on values whose types are not known, as when it joins three lists of a custom resource'
      : 'it computes with doubles that can be infinite',
  );
};

/** The domain of `int(double)`. cel-go: common/types/overflow.go excludes both ends. */
const fitsInt: Domain = ([value]) =>
  and(call('_>_', value.node, constant(double(-(2 ** 63)))), call('_<_', value.node, constant(double(2 ** 63))));

/**
 * The domain of `int(string)`. Up to 18 digits always fit. With 19, comparing the digits as strings gives the order of
 * the numbers.
 */
const isIntText: Domain = ([text]) => {
  const digits = method('find', text.node, constant('[0-9]{19}$'));
  const fits = (sign: string, most: bigint): Node =>
    and(matches(text, `^${sign}0*[0-9]{19}$`), call('_<=_', digits, constant(String(most))));
  return or(matches(text, '^[+-]?0*[0-9]{1,18}$'), fits('[+]?', MAX_INT64), fits('-', -MIN_INT64));
};

/**
 * The domain of `indexOf` and `lastIndexOf` on strings. k8s: before the minor version `errorsBefore`, searching an
 * empty string for a non-empty one is an error.
 */
const searchable =
  (errorsBefore: number): Domain =>
  ([text, needle], minor) =>
    minor >= errorsBefore ? TRUE : or(call('_!=_', text.node, constant('')), call('_==_', needle.node, constant('')));

/** Rules out hosts with brackets or several colons, on which versions of Go differ. */
const isUsualUrl = (text: ComputedValue): Node => not(matches(text, '\\[|//[^/]*:[^/]*:'));

/**
 * Whether a pattern is `'(?s)^\Q' + text.replace(…) + '\E$'`. That compiles for any text, since all of the text is
 * quoted.
 */
function isQuotedWildcard(pattern: Node): boolean {
  const [front, end] = isCall(pattern, '_+_') ? pattern.args : [];
  const [start, quoted] = front && isCall(front, '_+_') ? front.args : [];
  const isReplacement = (tree: Node | undefined, [from, to]: readonly string[]): tree is Node =>
    tree?.name === 'replace' && tree.args.length === 3 && arg(tree, 1).value === from && arg(tree, 2).value === to;
  const text = GLOB_QUOTING.reduceRight((tree, step) => (isReplacement(tree, step) ? arg(tree) : undefined), quoted);
  return start?.value === '(?s)^\\Q' && end?.value === '\\E$' && text !== undefined;
}

/**
 * The domain of `indexOf` and `lastIndexOf` on lists, which must hold scalars. The cost of the search grows with all
 * that is in the items, and a size test knows that only for scalars.
 */
const searchableList: Domain = ([{ shape }]) => {
  const { types } = shape.item();
  if (types.includes('list') || types.includes('map'))
    throw new Inexpressible('it calls `indexOf` on a list of objects');
  return TRUE;
};

/** The domain of functions that take a regular expression. It must be a constant, or pass `isQuotedWildcard`. */
const constantPattern: Domain = ([, { node }]) => {
  const { value } = node;
  if (isQuotedWildcard(node)) return TRUE;
  if (typeof value !== 'string') throw new Inexpressible('a pattern depends on the request');
  if (/\\[pP]\{\w{3}|\(\?</.test(value))
    throw new Inexpressible('older API servers do not know the syntax of a pattern');
  return constant(isValidPattern(value));
};

/**
 * The domain of `double(string)`. It is the only one that is inexact and still counts as exact.
 *
 * No pattern tells where Go's `ParseFloat` overflows, so a filter takes `1e100` for a failure, and also `0x1p3`,
 * `1_000`, `Inf` and `NaN`. Only an outage shows that: docs/guides/fail-modes.md says so.
 */
const DECIMAL = '^[-+]?([0-9]{1,99}([.][0-9]*)?|[.][0-9]+)([eE](-[0-9]+|[+]?[0-9]{1,2}))?$';
/** The usual forms of a duration, with too few digits to overflow. `duration` accepts more than these. */
const DURATION = '^(0|([0-9]{1,5}([.][0-9]{1,6})?h|[0-9]{1,7}([.][0-9]{1,6})?(m|[mun]?s)){1,6})$';

/** By the id of an overload, or by the name of the function. */
const DOMAINS: ReadonlyMap<string, Domain> = new Map<string, Domain>([
  ...TOTAL.map((name): [string, Domain] => [name, () => TRUE]),
  ['matches', constantPattern],
  ['find', constantPattern],
  ['findAll', constantPattern],
  ['substring', offsetsInRange],
  ['charAt', offsetsInRange],
  ['slice', unlessOfObjects(offsetsInRange)],
  ['reverse', unlessOfObjects(() => TRUE)],
  ['string_index_of_string', searchable(DIFFERENCES.searchRangeErrors.before)],
  ['string_last_index_of_string', searchable(DIFFERENCES.emptySearchErrors.before)],
  ['list_a_index_of_int', searchableList],
  ['list_a_last_index_of_int', searchableList],
  ['add_int64', unlessSmall(sum)],
  ['subtract_int64', unlessSmall(difference)],
  ['multiply_int64', unlessSmall(product)],
  ['negate_int64', unlessSmall(([value]) => call('_!=_', value.node, MIN))],
  ['divide_int64', quotient],
  ['modulo_int64', quotient],
  ['double_to_int64', fitsInt],
  ['string_to_int64', isIntText],
  ['string_to_double', ([text]) => matches(text, DECIMAL)],
  ...['add_double', 'subtract_double', 'multiply_double'].map((id): [string, Domain] => [id, neverNaN]),
  ['string_to_bool', ([text]) => matches(text, '^(true|false|True|False|TRUE|FALSE|[01tfTF])$')],
  ['string_to_duration', ([text]) => roughly('duration', matches(text, DURATION))],
  ['quantity', ([text]) => (text.shape.isQuantity ? TRUE : call('isQuantity', text.node))],
  ['asInteger', ([amount]) => method('isInteger', amount.node)],
  ['semver', passes('isSemver')],
  ['string_to_ip', passes('isIP')],
  ['cidr', passes('isCIDR')],
  ['cidr_contains_ip_string', ([, address]) => call('isIP', address.node)],
  ['isURL', ([text]) => roughly('isURL', isUsualUrl(text))],
  ['url', ([text]) => roughly('url', and(isUsualUrl(text), not(matches(text, '#')), call('isURL', text.node)))],
]);

/**
 * Builds the domain of one overload of a function, for these arguments. Returns `undefined` if none is known. Throws
 * `Inexpressible` for arguments that a filter cannot handle.
 */
export function domainOf(
  overload: string,
  name: string,
  args: readonly ComputedValue[],
  minor: number,
): Node | undefined {
  // INVARIANT: the overload has been chosen for these arguments, so a row reads only those that are there.
  return (DOMAINS.get(overload) ?? DOMAINS.get(name))?.(args as Arguments, minor);
}
