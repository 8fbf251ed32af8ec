/**
 * Finds the objects of a list that have certain values in a field, such as the Ingresses with a given host. Look-ups by
 * value use it, and so does the search for a namespace's params.
 *
 * A list is indexed at its first look-up, so later ones do not scan it. The index is cached by the array's identity:
 * pass the same array each time, and never change it. test/runtime/facts/namespace-index.test.ts checks that the index
 * of namespaces follows the rules here.
 */
import { comparedTextOf, type ValueFilter } from '#engine/policy';
import { groupBy, isList, isObject, type Json, type JsonObject, own } from '#engine/values';

/** The index of one field. */
interface FieldIndex {
  /** For each value, the positions in the list of the objects that have it. */
  readonly positions: ReadonlyMap<string, readonly number[]>;
  /**
   * All values, each written backwards, sorted, so that the names below one domain are neighbours. Built when the first
   * wildcard host is looked up.
   */
  backwards?: readonly string[];
  /** All values, sorted. Made for the first wildcard. */
  sorted?: readonly string[];
  /** The values with a wildcard, by their fixed beginning. Made for the first look-up with wildcards. */
  patterns?: ReadonlyMap<string, readonly string[]>;
}

/**
 * For each kind of match, expands the values that are asked for into those to fetch from the index. The result may have
 * repeats, and values that no object has.
 */
const MATCHES: Readonly<
  Record<ValueFilter['match'], (asked: readonly string[], index: FieldIndex) => readonly string[]>
> = {
  equal: (asked) => asked,
  host: (asked, index) => asked.flatMap((host) => overlappingHosts(host, index)),
  wildcards: withSameBeginning,
};

/** By list, then by field. INVARIANT: a list does not change once it has been looked up. */
const indexes = new WeakMap<readonly JsonObject[], Map<string, FieldIndex>>();

/** The objects that pass a filter, in the order of the list. */
export function objectsWhere(objects: readonly JsonObject[], filter: ValueFilter): readonly JsonObject[] {
  const index = valueIndex(objects, filter.path);
  const values = new Set(MATCHES[filter.match]([...new Set(filter.values)], index));
  const found = new Set([...values].flatMap((value) => index.positions.get(value) ?? []));
  return [...found].sort((a, b) => a - b).map((position) => objects[position] as JsonObject);
}

/** Returns the index of a list for one field, which is built on first use. */
function valueIndex(objects: readonly JsonObject[], path: readonly string[]): FieldIndex {
  const byField = indexes.get(objects) ?? new Map<string, FieldIndex>();
  const field = JSON.stringify(path);
  const index = byField.get(field) ?? { positions: positionsOf(objects, path) };
  indexes.set(objects, byField.set(field, index));
  return index;
}

function positionsOf(objects: readonly JsonObject[], path: readonly string[]): FieldIndex['positions'] {
  const positions = new Map<string, number[]>();
  for (const [position, object] of objects.entries()) {
    for (const text of textsAt(object, path)) {
      const known = positions.get(text);
      if (known) known.push(position);
      else positions.set(text, [position]);
    }
  }
  return positions;
}

/**
 * Returns the values at a path as texts. The step `*` takes all children, and a list at the end counts as its items.
 */
export function textsAt(object: JsonObject, path: readonly string[]): readonly string[] {
  let values: readonly Json[] = [object];
  for (const step of path) values = values.flatMap((value) => childrenOf(value, step));
  return values.flatMap((value) => (isList(value) ? value : [value])).flatMap((value) => comparedTextOf(value) ?? []);
}

function childrenOf(value: Json, step: string): readonly Json[] {
  if (isList(value)) return step === '*' ? value : [];
  if (!isObject(value)) return [];
  return step === '*' ? Object.values(value) : [own(value, step) ?? null];
}

/** RFC 1035. The limit also bounds the work for a string with many dots, which can be no host name. */
export const MAX_HOST_LENGTH = 253;

/** The domains above a host: `.example.com` and `.com` for `a.example.com`. */
export function domainsOf(host: string): readonly string[] {
  return [...host.slice(-MAX_HOST_LENGTH).matchAll(/\./g)].map((dot) => dot.input.slice(dot.index));
}

/**
 * Returns the values that stand for some of the same hosts: the name itself, the wildcards above it, and for a wildcard
 * all names below it. `*.example.com` gives itself, `*.com`, and each indexed value that ends in `.example.com`.
 */
function overlappingHosts(host: string, index: FieldIndex): readonly string[] {
  const above = domainsOf(host).map((domain) => `*${domain}`);
  return [host, ...above, ...(host.startsWith('*.') ? endingIn(host.slice(1), index) : [])];
}

/** Returns the indexed values that end in `suffix`. */
function endingIn(suffix: string, index: FieldIndex): readonly string[] {
  index.backwards ??= [...index.positions.keys()].map(reversed).sort();
  return startingWith(reversed(suffix), index.backwards).map(reversed);
}

/**
 * Only this many characters before a wildcard are compared. That limits the work. It can add matches, but loses none.
 */
const MAX_BEGINNING = 256;

/** The text before the first wildcard; `undefined` if there is none. */
function fixedBeginning(value: string): string | undefined {
  const end = value.search(/[*?]/);
  return end < 0 ? undefined : value.slice(0, Math.min(end, MAX_BEGINNING));
}

/**
 * Returns the values that could match when either side may have wildcards. Only the text before the first wildcard is
 * compared, so the result can have too many. It consists of:
 *
 * - the values that are asked for;
 * - for an asked pattern such as `web-*`, each indexed value that begins with `web-`;
 * - each indexed pattern whose fixed beginning starts an asked value, such as `w*` for `web-1`.
 */
function withSameBeginning(asked: readonly string[], index: FieldIndex): readonly string[] {
  index.patterns ??= patternsIn(index);

  const beginnings = new Set(asked.flatMap((value) => fixedBeginning(value) ?? []));
  const matchedValues = [...beginnings].flatMap((beginning) => {
    index.sorted ??= [...index.positions.keys()].sort();
    return startingWith(beginning, index.sorted);
  });

  const matchingPatterns = new Set<readonly string[]>();
  for (const value of asked)
    for (let length = Math.min(value.length, MAX_BEGINNING); length >= 0; length--) {
      const patterns = index.patterns.get(value.slice(0, length));
      if (patterns) matchingPatterns.add(patterns);
    }
  return [...asked, ...matchedValues, ...[...matchingPatterns].flat()];
}

function patternsIn({ positions }: FieldIndex): ReadonlyMap<string, readonly string[]> {
  const patterns = [...positions.keys()].filter((value) => fixedBeginning(value) !== undefined);
  return groupBy(patterns, (value) => fixedBeginning(value) ?? '');
}

/** Returns the strings of a sorted list that begin with `prefix`, by binary search. */
function startingWith(prefix: string, sorted: readonly string[]): readonly string[] {
  const start = firstFailing(sorted, (text) => text < prefix);
  const end = firstFailing(sorted, (text) => text < prefix || text.startsWith(prefix));
  return sorted.slice(start, end);
}

/** Binary search for the first string that fails the test. All strings that pass must come before those that fail. */
function firstFailing(sorted: readonly string[], test: (text: string) => boolean): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (test(sorted[middle] ?? '')) low = middle + 1;
    else high = middle;
  }
  return low;
}

function reversed(text: string): string {
  return text.split('').reverse().join('');
}
