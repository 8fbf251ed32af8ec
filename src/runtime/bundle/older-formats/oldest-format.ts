/**
 * A document is written in the oldest format that holds it, so that older functions and commands can read it for as long as possible.
 * The types here name only the fields that a later format added.
 */

interface ChannelFields {
  readonly pins?: unknown;
  readonly labels?: unknown;
  readonly bundleFormat?: number;
}

interface ClusterFields {
  readonly keys?: readonly string[];
  readonly connection?: Readonly<Record<string, unknown>>;
  readonly routings?: readonly {
    readonly before?: { readonly labels?: unknown };
    readonly facts?: { readonly lookups?: unknown };
  }[];
}

/** The oldest format that holds a channel. */
export function channelFormatOf({ bundleFormat, labels, pins }: ChannelFields): number {
  return bundleFormat ?? (labels ? 3 : pins ? 2 : 1);
}

/** The oldest format that holds a cluster's document. */
export function clusterFormatOf(cluster: ClusterFields | { readonly removed: true }): number {
  if ('keys' in cluster && cluster.keys) return 5;
  if (!('routings' in cluster)) return 1;
  return cluster.connection?.['prefilter'] ||
    cluster.routings?.some(({ before, facts }) => before?.labels || facts?.lookups)
    ? 3
    : 2;
}
