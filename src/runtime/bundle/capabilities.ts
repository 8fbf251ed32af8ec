/** The numbers that bundles, routings and reports state. docs/maintainers/store.md lists the formats. */

/** The first store format of each capability. A document that uses the capability states at least this number. */
export const FIRST_FORMAT = {
  /** In a bundle. */
  groups: 2,
  exceptions: 2,
  nativeCopies: 2,

  prefilters: 3,
  attestors: 3,
  lookups: 3,

  lookupsByValue: 4,
  /** Exceptions for some checks or containers. */
  narrowExceptions: 4,
  /** An entry of a routing has `parts`. */
  entryParts: 4,
  /** A sender stores probes and audits. */
  senderReports: 4,

  inventories: 5,
  exceptionsForValues: 5,

  /** An exception has `allow`. */
  allowedContainerValues: 6,
  /** A policy has `help`. */
  policyHelp: 6,

  /** A routing says which fields and annotations a snapshot keeps. */
  narrowing: 7,

  exceptionsFromMutations: 8,
  /** The severities and categories of policies, in a bundle. */
  policyClasses: 8,

  /** A range of policy names in the name of an entry: `from-` and `before-`. */
  nameRanges: 9,

  /** A policy calls `images.newestAttestations`. */
  newestAttestations: 10,

  /** A mutating webhook of a routing has a `role`, and its URL can have the word `guarded`. */
  guards: 12,
} as const;

export type Capability = keyof typeof FIRST_FORMAT;
