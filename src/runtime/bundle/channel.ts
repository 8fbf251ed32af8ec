/**
 * A channel is a small document that points at one bundle; clusters follow channels. It moves by compare-and-swap. Each move raises
 * its revision and leaves a copy behind, so there is a history to go back to.
 */
import * as v from 'valibot';
import type { Read } from '#engine/schema';
import type { EncodedBundle } from './bundle.ts';
import { timeAfter } from './cluster.ts';
import { digestOf } from './digest.ts';
import { DOCUMENT_FORMAT, OLDEST_PEER_FORMAT, parseDocument, readFields, toBytes } from './document.ts';
import { DIGEST, LABELS, NAME, PIN_FIELDS, REVISION, TIME } from './fields.ts';
import { bundleKey, channelKey, revisionKey } from './keys.ts';
import { normalizeChannel } from './older-shapes.ts';
import { type BundleStore, checkSize } from './store.ts';

/** The values of a channel's `bundleFormat`: the store formats from 4 on that brought a feature of bundles. */
export const BUNDLE_FORMATS = [4, 5, 6, 8, 10] as const;

/** Version 3: the labels by which each cluster sees a bundle. */
const CLUSTER_LABELS = v.array(v.strictObject({ cluster: NAME, labels: LABELS }));

/** Another bundle: a canary for the clusters that are named, or a shadow that is only compared, in all of them. */
const CANDIDATE = v.strictObject({
  digest: DIGEST,
  clusters: v.exactOptional(v.array(NAME)),
  /** The share that was asked for. Without `clusters`, as in format 1, a hash of the name chooses. */
  percent: v.exactOptional(v.pipe(v.number(), v.minValue(0), v.maxValue(100))),
  shadow: v.exactOptional(v.literal(true)),
  labels: v.exactOptional(CLUSTER_LABELS),
});
export type Candidate = Read<typeof CANDIDATE>;

const CHANNEL = v.strictObject({
  /** Rises from 1, also when the channel was deleted and made again. */
  revision: REVISION,
  /** The bundle that the clusters of the channel run. */
  digest: DIGEST,
  /** When the channel moved here, RFC 3339. */
  createdAt: v.optional(v.string(), ''),
  /** The bundle is used until this time. So nobody can make functions use an old bundle forever. */
  expires: v.exactOptional(TIME),
  candidate: v.exactOptional(CANDIDATE),
  /**
   * Why the channel moved: `publish`, `rollback to 12`, `promote from staging 7`. Commands parse some of these texts,
   * so they must not change (`fleet/operations/publish/intent.ts`).
   */
  reason: v.exactOptional(v.string()),
  /** The policies that differ from the revision before, for people: `+ ValidatingAdmissionPolicy a`. */
  changes: v.exactOptional(v.array(v.string())),
  /** The revision that a rollback went back to. The next rollback begins there. */
  restored: v.exactOptional(v.number()),
  /** Version 2: who moved the channel, and the Git commit of the project. A rollback has that of the restored policies. */
  author: v.exactOptional(v.string()),
  commit: v.exactOptional(v.string()),
  /** Version 2: for each routing of each cluster, the newest revision that it covers. */
  pins: v.exactOptional(v.array(v.strictObject({ ...PIN_FIELDS, clusters: v.array(NAME) }))),
  labels: v.exactOptional(CLUSTER_LABELS),
  /** Version 3: a cluster has other labels than in the revision before, so a rollback stops there. */
  relabels: v.exactOptional(v.literal(true)),
  /** Version 3: the revisions that were rollbacks, since a sync last published. */
  rollbacks: v.exactOptional(v.array(REVISION)),
  /** Version 3: the last bundles that rollbacks took back. No retired routing serves them. */
  withdrawn: v.exactOptional(v.array(DIGEST)),
  /** From version 4 on: the newest format among the bundles that the channel, its candidate and its pins serve. */
  bundleFormat: v.exactOptional(v.picklist(BUNDLE_FORMATS)),
});
export type Channel = Read<typeof CHANNEL>;

/** Largest channel or cluster document in bytes. A channel names each of its clusters once for each routing. */
export const MAX_DOCUMENT_BYTES = 4 * 1024 * 1024;

/** Encodes a channel, with the store format that its readers need. */
export function encodeChannel(channel: Channel): Uint8Array<ArrayBuffer> {
  const format = Math.max(OLDEST_PEER_FORMAT, channel.bundleFormat ?? 0);
  return toBytes(`${JSON.stringify({ channel: format, ...channel })}\n`);
}

/** Decodes a channel. Throws `BundleError`. */
export function decodeChannel(bytes: Uint8Array): Channel {
  return readFields(CHANNEL, normalizeChannel(parseDocument(bytes, 'channel', DOCUMENT_FORMAT)), 'channel');
}

/** The bundle that a cluster of the channel should run. */
export function digestFor({ digest, candidate }: Pick<Channel, 'digest' | 'candidate'>, cluster: string): string {
  return candidate && isCanary({ candidate }, cluster) ? candidate.digest : digest;
}

/** Whether a cluster of the channel should run its candidate. */
export function isCanary({ candidate }: Pick<Channel, 'candidate'>, cluster: string): boolean {
  if (!candidate || candidate.shadow) return false;
  return candidate.clusters?.includes(cluster) ?? shareOf(cluster) < (candidate.percent ?? 0);
}

/** A cluster's number from 0 to 99, for a canary with only a `percent`. The cluster stays in a share that grows. */
function shareOf(name: string): number {
  let hash = 0;
  for (let index = 0; index < name.length; index++) hash = (hash * 31 + name.charCodeAt(index)) % 65_521;
  return hash % 100;
}

/** Stores a bundle. A damaged object of the same name is replaced, and the result says so. Rejects with `StoreError`. */
export function storeBundle(store: BundleStore, { digest, bytes }: EncodedBundle): Promise<{ isRepaired: boolean }> {
  return storeImmutable(store, bundleKey(digest), bytes);
}

/** The same for any object whose key says its content. */
export async function storeImmutable(
  store: BundleStore,
  key: string,
  bytes: Uint8Array<ArrayBuffer>,
): Promise<{ isRepaired: boolean }> {
  if ((await store.putIfAbsent(key, bytes)).kind === 'stored') return { isRepaired: false };
  const found = await store.get(key);
  if (found.kind !== 'object' || (await digestOf(found.bytes)) === (await digestOf(bytes)))
    return { isRepaired: false };
  return { isRepaired: (await store.putIfMatch(key, bytes, found.etag)).kind === 'stored' };
}

/** A channel as it was read. */
export interface StoredChannel {
  readonly channel: Channel;
  readonly etag: string;
}

/** The channel as it is stored now; `undefined` when there is none. */
export async function readChannel(store: BundleStore, name: string): Promise<StoredChannel | undefined> {
  const got = await store.get(channelKey(name), { maxBytes: MAX_DOCUMENT_BYTES });
  return got.kind === 'object' ? { channel: decodeChannel(got.bytes), etag: got.etag } : undefined;
}

/** One revision of a channel; `undefined` when there is none. */
export async function readRevision(store: BundleStore, name: string, revision: number): Promise<Channel | undefined> {
  const got = await store.get(revisionKey(name, revision), { maxBytes: MAX_DOCUMENT_BYTES });
  return got.kind === 'object' ? decodeChannel(got.bytes) : undefined;
}

/**
 * Moves a channel from the state that the caller has read to its next revision. `now` is RFC 3339. Returns the new revision, or
 * `undefined` when somebody else moved the channel since: of several writers one wins, and nothing is lost. Rejects with `StoreError`.
 */
export async function moveChannel(
  store: BundleStore,
  name: string,
  found: StoredChannel | undefined,
  content: Omit<Channel, 'revision' | 'createdAt'>,
  now: string,
): Promise<Channel | undefined> {
  const current = found?.channel;
  // The copy of the current revision is missing when its writer stopped half-way.
  if (current) await store.putIfAbsent(revisionKey(name, current.revision), encodeChannel(current));
  const revision = await nextRevision(store, name, current);
  const channel = { revision, createdAt: timeAfter(current, now), ...content };
  const bytes = encodeChannel(channel);
  checkSize(channelKey(name), bytes.byteLength, MAX_DOCUMENT_BYTES);
  const put = found
    ? await store.putIfMatch(channelKey(name), bytes, found.etag)
    : await store.putIfAbsent(channelKey(name), bytes);
  if (put.kind === 'conflict') return undefined;
  // The channel has moved, whatever happens to the copy: the next move writes one that is missing.
  await store.putIfAbsent(revisionKey(name, revision), bytes).catch(() => undefined);
  return channel;
}

/** The number that the next move gives a channel. */
export async function nextRevision(store: BundleStore, name: string, current: Channel | undefined): Promise<number> {
  return 1 + (current?.revision ?? (await lastRevision(store, name)));
}

/** The last revision that has a copy, 0 when there is none. Revisions have no gaps, so few reads find it. */
async function lastRevision(store: BundleStore, name: string): Promise<number> {
  // A copy keeps its number even if the key that signed it is no longer trusted.
  const exists = async (revision: number): Promise<boolean> =>
    (await store.get(revisionKey(name, revision), { isUnverified: true })).kind === 'object';
  let low = 0;
  let high = 1;
  while (await exists(high)) [low, high] = [high, high * 2];
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (await exists(middle)) low = middle;
    else high = middle;
  }
  return low;
}

/** Stores a bundle and points a channel at it. Returns the same as `moveChannel`. */
export async function publish(
  store: BundleStore,
  name: string,
  bundle: EncodedBundle,
  now: string,
): Promise<Channel | undefined> {
  const found = await readChannel(store, name);
  await storeBundle(store, bundle);
  return moveChannel(store, name, found, { digest: bundle.digest, reason: 'publish' }, now);
}
