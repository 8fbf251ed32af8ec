/** A cluster's document: which tokens may ask in its name, which channel it runs, where its facts come from. */

import * as v from 'valibot';
import type { Read } from '#engine/schema';
import { FACTS_SCOPE } from '#runtime/facts';
import { DOCUMENT_FORMAT, OLDEST_PEER_FORMAT, parseDocument, readFields, toBytes } from './document.ts';
import { DIGEST, MINOR_VERSION, NAME, PIN_FIELDS, PUBLIC_KEY, TIME } from './fields.ts';
import { normalizeCluster } from './older-shapes.ts';
import { SOURCE_RANGES } from './source-ranges.ts';
import { POLICY_SUSPENSION } from './suspensions.ts';

/** Which of several documents of a cluster is the newest. A function that runs never goes back to an older one. */
export interface Revision {
  /** The document's revision. It goes up by one with each change, except one of the suspensions. */
  readonly revision?: number;
  /** RFC 3339. */
  readonly createdAt?: string;
}

/**
 * Whether a document is older than another one. The time decides, because a document that was deleted and made again begins at revision 1;
 * the revision decides between two of one time.
 */
export function isOlder(document: Revision, other: Revision): boolean {
  const [time = '', otherTime = ''] = [document.createdAt, other.createdAt];
  return time === otherTime ? (document.revision ?? 0) < (other.revision ?? 0) : time < otherTime;
}

/** The time for the revision after `before`: never an earlier one, also when somebody's clock is wrong. Both are RFC 3339. */
export function timeAfter(before: Revision | undefined, now: string): string {
  const { createdAt = '' } = before ?? {};
  return createdAt > now ? createdAt : now;
}

const SNAPSHOT_FACTS = v.strictObject({
  /** Facts are in the store, and somebody sends new ones. */
  source: v.literal('snapshot'),
  /** Older ones are not used. */
  maxAgeSeconds: v.exactOptional(v.pipe(v.number(), v.gtValue(0))),
  /** A public key that may sign the facts of this cluster, and nothing else. */
  key: v.exactOptional(v.string()),
});

const LIVE_FACTS = v.strictObject({
  /** The function asks the API of the cluster. */
  source: v.literal('live'),
  server: v.pipe(v.string(), v.regex(/^https:\/\/[^/]/, 'an address with https://')),
  /** PEM; absent for one of a public authority. */
  certificate: v.exactOptional(v.string()),
  /** The token of a service account, sealed for the function (`seal`). */
  token: v.pipe(v.string(), v.nonEmpty('a sealed token')),
});
export type LiveFacts = Read<typeof LIVE_FACTS>;

/** A routing that the cluster may be using, and what it served when this document was written. */
export const CLUSTER_ROUTING = v.strictObject({
  ...PIN_FIELDS,
  /** The facts that are provided for it. */
  facts: v.exactOptional(FACTS_SCOPE),
  /** When it was last written to a file, which somebody may still apply. */
  exportedAt: v.exactOptional(TIME),
});
export type ClusterRouting = Read<typeof CLUSTER_ROUTING>;

const REVISION_FIELDS = { revision: v.exactOptional(v.number()), createdAt: v.exactOptional(v.string()) };

const CLUSTER = v.strictObject({
  channel: NAME,
  /** Without it, policies decide as in the version that they were compiled for. */
  kubernetes: v.exactOptional(MINOR_VERSION),
  /** The minor version whose CEL costs count, where the vendor of the cluster has another cel-go than Kubernetes. */
  celCosts: v.exactOptional(MINOR_VERSION),
  /** Digests of the accepted tokens, the newest last: one, or more during a rotation. */
  tokens: v.pipe(v.array(DIGEST), v.minLength(1, 'a list with at least one digest')),
  /**
   * Version 5: the cluster's own public keys, the newest last: one, or two during a rotation. They sign its requests to the function's
   * store routes, and its snapshot, probe and audit.
   */
  keys: v.exactOptional(v.pipe(v.array(PUBLIC_KEY), v.minLength(1, 'a list with at least one key'))),
  /** Tokens count only from these ranges. `probeToken` is the digest of a bearer token that lets a probe come from anywhere. */
  sources: v.exactOptional(v.strictObject({ ranges: SOURCE_RANGES, probeToken: DIGEST })),
  /** Without it the cluster has no facts, and bindings that need one cannot be decided. */
  facts: v.exactOptional(v.variant('source', [SNAPSHOT_FACTS, LIVE_FACTS])),
  /** The newest last. Absent in version 1. */
  routings: v.exactOptional(v.array(CLUSTER_ROUTING)),
  /** The revision of the channel that the pins in `routings` were chosen for. */
  pinnedFor: v.exactOptional(v.strictObject(REVISION_FIELDS)),
  /** Format 9: the suspended policies, and the last suspensions that have ended. The newest last. */
  suspensions: v.exactOptional(v.array(POLICY_SUSPENSION)),
  /** How the command connected the cluster. The function does not use it. */
  connection: v.exactOptional(v.record(v.string(), v.unknown())),
  ...REVISION_FIELDS,
});
export type Cluster = Read<typeof CLUSTER>;

/** The public keys that may sign the snapshot of a cluster, besides those of the project. */
export function snapshotSigners({ keys = [], facts }: Pick<Cluster, 'keys' | 'facts'>): readonly string[] {
  return facts?.source === 'snapshot' && facts.key !== undefined ? [facts.key, ...keys] : keys;
}

/** The cluster is gone on purpose, whatever else the document says. A document that is missing is a failure. */
const REMOVED_CLUSTER = v.object({ removed: v.literal(true), ...REVISION_FIELDS });
export type RemovedCluster = Read<typeof REMOVED_CLUSTER>;

/** Encodes a cluster's document. */
export function encodeCluster(cluster: Cluster | RemovedCluster): Uint8Array<ArrayBuffer> {
  return toBytes(`${JSON.stringify({ cluster: OLDEST_PEER_FORMAT, ...cluster })}\n`);
}

/** Decodes a cluster's document. Throws `BundleError`. */
export function decodeCluster(bytes: Uint8Array): Cluster | RemovedCluster {
  const { removed, ...fields } = parseDocument(bytes, 'cluster', DOCUMENT_FORMAT);
  return removed === true
    ? readFields(REMOVED_CLUSTER, { removed, ...fields }, 'cluster')
    : readFields(CLUSTER, normalizeCluster(fields), 'cluster');
}
