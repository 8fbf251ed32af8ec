/**
 * Bounds the CEL cost of the look-up of exceptions (lookup.ts). conditions.ts subtracts that from the cost limit of a
 * match condition, and the filter may use the rest.
 *
 * The bound must never be below the real cost, so a change to the CEL in lookup.ts can need one here. It holds only
 * within the limits below, which the look-up tests first.
 */
import { regexOfNames } from '#compiler/native';
import { type CompiledException, GENERATED_NAMES, isPattern } from '#engine/policy';

/** A request beyond these limits has no exceptions in the closed webhook. k8s: a name has at most 253 characters. */
export const NAME_LENGTH = 253;
export const MOST_OWNERS = 100;
/** The most characters that the cost bound allows for an owner's kind and name together. */
export const OWNER_LENGTH = 512;

/** The cost of finding the owners of a request at those limits, and of reading the table. */
const BASE_COST = 20_000;
/** The further cost for each kind that the exceptions name. */
const KIND_COST = 200;

/**
 * The most ids (`<kind>/<name>`) of a request. They are the object's own, and for both the new and the old object two
 * controllers and three workloads above them.
 */
const MOST_IDS = 12;
/** The cost of testing a namespace or one id without a regular expression. */
const TEST_COST = 12;
/** k8s: a namespace has at most 63 characters. */
const NAMESPACE_LENGTH = 63;

/**
 * What searching for patterns may cost. They get more if they need it for ids with `USUAL_CHARACTERS` in all. The ids
 * of a Deployment's Pod with long names have 200.
 */
const PATTERN_BUDGET = 50_000;
const USUAL_CHARACTERS = 300;

export interface LookUpCost {
  readonly cost: number;
  /** Set if the cost only holds while all ids of a request have at most so many characters together. */
  readonly mostCharacters?: number;
}

/**
 * Bounds the cost of looking up `all` exceptions. Most are found in one table. `tested` has those that are tested one
 * by one instead, for example because they have a pattern.
 */
export function costOfLookUp(all: readonly CompiledException[], tested: readonly CompiledException[]): LookUpCost {
  const kinds = new Set(all.flatMap(({ objects = [] }) => objects.map(({ kind }) => kind)));
  const ofNamespaces = tested.reduce(
    (sum, { namespaces = [] }) => sum + TEST_COST + searchCost(patternWeight(namespaces), NAMESPACE_LENGTH, 1),
    0,
  );
  const ofIds = inOneNamespace(tested, () => MOST_IDS * TEST_COST);
  const plain = BASE_COST + kinds.size * KIND_COST + ofNamespaces + ofIds;

  const weight = inOneNamespace(tested, weightOfNames);
  const worst = searchCost(weight, MOST_IDS * (OWNER_LENGTH + 1), MOST_IDS);
  const budget = Math.max(PATTERN_BUDGET, searchCost(weight, USUAL_CHARACTERS, MOST_IDS));
  if (worst <= budget) return { cost: plain + worst };

  // The longest ids would cost too much. So solve `searchCost` for the characters that the budget allows.
  return { cost: plain + budget, mostCharacters: Math.floor((budget / weight - MOST_IDS) * 10) };
}

/**
 * Bounds the cost of searching some `texts` with so many `characters` in all. cel-go: a search costs a tenth of the
 * text's length, rounded up, times the weight of the pattern.
 */
function searchCost(weight: number, characters: number, texts: number): number {
  return weight * (characters / 10 + texts);
}

/**
 * Returns cel-go's cost factor for searching the patterns among these names: a quarter of the length of their regular
 * expression. Plain names add nothing.
 */
function patternWeight(names: readonly string[]): number {
  const patterns = names.filter(isPattern);
  return patterns.length === 0 ? 0 : Math.ceil(regexOfNames(patterns).length / 4);
}

/**
 * Adds up the weights of the regular expressions that an exception runs on one id: those for the patterns in its
 * `objects`, and those for names that controllers generate from them.
 */
function weightOfNames(exception: CompiledException): number {
  const { objects } = exception;
  if (!objects) return 0;
  const generated = [...GENERATED_NAMES.values()].map((patternOf) =>
    Math.ceil((patternOf(exception)?.length ?? 0) / 4),
  );
  return generated.reduce(
    (sum, weight) => sum + weight,
    patternWeight(objects.map(({ kind, name }) => `${kind}/${name}`)),
  );
}

/**
 * Sums `of` over the exceptions that can hold in one namespace, and returns the highest such sum. Only the exceptions
 * of a request's namespace get as far as testing names.
 */
function inOneNamespace(
  exceptions: readonly CompiledException[],
  of: (exception: CompiledException) => number,
): number {
  const sums = new Map<string, number>();
  let everywhere = 0;
  for (const exception of exceptions) {
    const { namespaces } = exception;
    if (!namespaces || namespaces.some(isPattern)) everywhere += of(exception);
    else for (const namespace of namespaces) sums.set(namespace, (sums.get(namespace) ?? 0) + of(exception));
  }
  return everywhere + Math.max(0, ...sums.values());
}
