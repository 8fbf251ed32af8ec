/** Which capability needs which store format. docs/maintainers/architecture.md says what older readers do with each. */

/**
 * The first store format of each capability. A function or a sender states the newest format that it reads, so
 * `format >= FIRST_FORMAT.suspensions` asks whether it obeys suspensions.
 */
export const FIRST_FORMAT = {
  /** Routings in a cluster's document, and pins in a channel. */
  routings: 2,
  /** In a bundle. */
  groups: 2,
  exceptions: 2,
  nativeCopies: 2,

  /** The clusters' labels in a revision. */
  labels: 3,
  prefilters: 3,
  retiredRoutings: 3,
  attestors: 3,
  lookups: 3,

  /** A channel states the format that its bundles need, in `bundleFormat`. */
  bundleFormatInChannel: 4,
  lookupsByValue: 4,
  /** Exceptions for some checks or containers. */
  narrowExceptions: 4,
  /** An entry of a routing has `parts`. */
  entryParts: 4,
  /** A sender stores probes and audits. */
  senderReports: 4,

  /** A cluster makes its own keys. */
  clusterKeys: 5,
  inventories: 5,
  exceptionsForValues: 5,

  /** An exception has `allow`. */
  allowedContainerValues: 6,
  /** A policy has `help`. */
  policyHelp: 6,
  /** A sender notices that it runs in a copy of its cluster, and then stores nothing. */
  senderIdentity: 6,
  /** A sender probes the configuration `postern-preflight`. */
  preflight: 6,

  /** A routing says which fields and annotations a snapshot keeps. */
  narrowing: 7,
  /** A mutating entry of a routing has carried access checks. */
  carriedChecksInMutations: 7,

  exceptionsFromMutations: 8,
  /** The severities and categories of policies, in a bundle. */
  policyClasses: 8,
  /** `events-` and `rules-` in the name of a mutating entry. */
  conversionsInMutations: 8,
  /** The sources of a snapshot fail alone, and a snapshot can have a base. */
  sourceStates: 8,
  /** A server states its format in its answer to a probe, and a sender asks for that. */
  formatInProbes: 8,

  /** A range of policy names in the name of an entry: `from-` and `before-`. */
  nameRanges: 9,
  /** A function obeys the suspension of a policy. */
  suspensions: 9,

  /** A policy calls `images.newestAttestations`. */
  newestAttestations: 10,

  /** A trusted key can be like `ed25519-sha256:…`. No document has this format. */
  digestKeys: 11,
} as const;

export type Capability = keyof typeof FIRST_FORMAT;

/** The first release of each format that a message names. */
export const FIRST_RELEASE = { 7: '0.6.0', 8: '0.7.0', 9: '0.8.0' } as const;
