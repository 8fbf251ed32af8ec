/**
 * What differs between minor versions of Kubernetes. A row is one difference. The compiler, the engine and `postern upgrade-check` read it
 * here, so a new version is a new row in `EXACT_VERSIONS` and one row for each thing that it changes.
 */

/** The versions that postern has the types of, and that bundles are compiled for, oldest first. */
export const EXACT_VERSIONS = ['1.36', '1.37', '1.38'] as const;
export type ExactVersion = (typeof EXACT_VERSIONS)[number];

/** The versions whose differences are known, oldest first. */
export const KNOWN_VERSIONS = ['1.30', '1.31', '1.32', '1.33', '1.34', '1.35', ...EXACT_VERSIONS] as const;
export type KnownVersion = (typeof KNOWN_VERSIONS)[number];

/** The versions that `--kubernetes` takes, oldest first. Before 1.30, API servers have no policies of their own. */
export const SUPPORTED_VERSIONS = ['1.25', '1.26', '1.27', '1.28', '1.29', ...KNOWN_VERSIONS] as const;

/** The version of everything that does not name one. */
export const DEFAULT_VERSION: ExactVersion = '1.36';

/** Its language and its types have all that those of older versions have. */
export const NEWEST_VERSION: ExactVersion = EXACT_VERSIONS.at(-1) ?? DEFAULT_VERSION;

interface Difference {
  /** The first minor version of Kubernetes 1 with this rule. */
  readonly since?: number;
  /** The first one without it. */
  readonly before?: number;
  /** Costs belong to cel-go, which some vendors update without the rest. */
  readonly changes: 'outcomes' | 'costs';
}

export const DIFFERENCES = {
  // the rules of `Dialect` in src/engine/cel
  searchRangeErrors: { before: 32, changes: 'outcomes' },
  flatLibraryCosts: { before: 32, changes: 'costs' },
  sameStartCidrs: { before: 33, changes: 'outcomes' },
  flatOptionalCosts: { before: 33, changes: 'costs' },
  emptySearchErrors: { before: 34, changes: 'outcomes' },
  quotedNames: { since: 37, changes: 'outcomes' },
  globalNames: { since: 37, changes: 'outcomes' },
  dynamicTypeNames: { since: 37, changes: 'outcomes' },
  noIntDurations: { since: 37, changes: 'outcomes' },
  strictOptionals: { since: 37, changes: 'outcomes' },
  wholeOptionals: { since: 37, changes: 'outcomes' },
  boundedSearches: { since: 37, changes: 'outcomes' },
  boundedRanges: { since: 37, changes: 'outcomes' },
  separateQuantities: { since: 37, changes: 'outcomes' },
  affixCosts: { since: 37, changes: 'costs' },
  globalMatchCosts: { since: 37, changes: 'costs' },
  positiveCosts: { since: 37, changes: 'costs' },
  nameSuggestions: { since: 38, changes: 'outcomes' },
  checkedTypeParameters: { since: 38, changes: 'outcomes' },
  unorderedNaN: { since: 38, changes: 'outcomes' },
  emptyLoops: { since: 38, changes: 'outcomes' },
  boundedQuantities: { since: 38, changes: 'outcomes' },
  unconvertedSlices: { since: 38, changes: 'outcomes' },
  genericCollections: { since: 38, changes: 'outcomes' },
  listLengthCosts: { since: 38, changes: 'costs' },
  freeErrors: { since: 38, changes: 'costs' },
  optionalErrorCosts: { since: 38, changes: 'costs' },
  flatOptionalCostsAgain: { since: 38, changes: 'costs' },
  /** Metadata without a `creationTimestamp`, such as that of a template, has it as null. */
  nullTimestamps: { before: 34, changes: 'outcomes' },
  /** Expressions read objects of built-in kinds as Go types. Comparing a list or map of theirs with a text is an error, not false. */
  typedObjects: { since: 37, changes: 'outcomes' },
  /** The audit annotation `validation_failure` lists up to 50 failures, not only the first one. */
  everyFailureAudited: { since: 37, changes: 'outcomes' },
  /** An `Object.…{…}` that cannot be converted fails the object that has it as a field. Before, the merge refused it. */
  nestedObjectErrors: { since: 38, changes: 'outcomes' },
} as const satisfies Readonly<Record<string, Difference>>;

/** Which rules apply. */
export type VersionRules = Readonly<Record<keyof typeof DIFFERENCES, boolean>>;

/** What a cluster runs. */
export interface ClusterVersion {
  readonly kubernetes: KnownVersion;
  /** The version whose costs count, where a vendor has another cel-go than Kubernetes. */
  readonly celCosts?: KnownVersion;
}

export function versionRulesOf({ kubernetes, celCosts = kubernetes }: ClusterVersion): VersionRules {
  const applies = ([name, { since = 0, before = Infinity, changes }]: readonly [string, Difference]) => {
    const minor = minorOf(changes === 'costs' ? celCosts : kubernetes);
    return [name, since <= minor && minor < before];
  };
  return Object.fromEntries(Object.entries(DIFFERENCES).map(applies)) as VersionRules;
}

/** The types of `1.33` and the like: those of the newest exact version that is not newer, or else of the oldest. */
export function exactVersion(version: string): ExactVersion {
  return EXACT_VERSIONS.findLast((exact) => minorOf(exact) <= minorOf(version)) ?? EXACT_VERSIONS[0];
}

/** The version whose rules a cluster gets. One that has no policies of its own has none to follow, and gets the default. */
export function knownVersion(version: string): KnownVersion {
  return KNOWN_VERSIONS.findLast((known) => minorOf(known) <= minorOf(version)) ?? DEFAULT_VERSION;
}

/** What a cluster runs, by the minor versions that its document states; `undefined` when it states none. */
export function clusterVersion(stated: {
  readonly kubernetes?: string;
  readonly celCosts?: string;
}): ClusterVersion | undefined {
  if (stated.kubernetes === undefined) return undefined;
  const kubernetes = knownVersion(stated.kubernetes);
  return { kubernetes, ...(stated.celCosts === undefined ? {} : { celCosts: knownVersion(stated.celCosts) }) };
}

/** The minor version of `1.36`. */
export function minorOf(version: string): number {
  return Number(version.slice(2));
}

/** Since when the kinds of policies are stable. */
const KINDS: ReadonlyMap<string, number> = new Map([
  ['ValidatingAdmissionPolicy', 30],
  ['MutatingAdmissionPolicy', 36],
]);

/** The first minor version in which a cluster can have a kind of policy, unless somebody switches on a beta. */
export function kindSince(kind: string): number {
  return KINDS.get(kind) ?? 0;
}

/** Functions of CEL that not all exact versions can evaluate, each with its first minor version. */
const FUNCTIONS: ReadonlyMap<string, number> = new Map([
  ['includes', 37],
  ['isMask', 38],
]);

/** The first exact version that can evaluate a function, as its minor; 0 when all can. */
export function functionSince(name: string): number {
  return FUNCTIONS.get(name) ?? 0;
}
