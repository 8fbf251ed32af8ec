/**
 * A document is written in the oldest format that holds it, so that older functions and commands can read it for as long as possible.
 * The types here name only the fields that a later format added.
 */
import { FIRST_FORMAT } from '../capabilities.ts';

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
  if (bundleFormat !== undefined) return bundleFormat;
  if (labels) return FIRST_FORMAT.labels;
  return pins ? FIRST_FORMAT.routings : 1;
}

/** The oldest format that holds a cluster's document. */
export function clusterFormatOf(cluster: ClusterFields | { readonly removed: true }): number {
  if ('keys' in cluster && cluster.keys) return FIRST_FORMAT.clusterKeys;
  if (!('routings' in cluster)) return 1;

  const { connection, routings = [] } = cluster;
  if (connection?.['prefilter']) return FIRST_FORMAT.prefilters;
  if (routings.some(({ before }) => before?.labels)) return FIRST_FORMAT.labels;
  if (routings.some(({ facts }) => facts?.lookups)) return FIRST_FORMAT.lookups;
  return FIRST_FORMAT.routings;
}
