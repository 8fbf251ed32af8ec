/**
 * Reads and replaces the snapshot that the store has for a cluster.
 *
 * The document under `facts/<cluster>.json.gz` is a whole snapshot, or the changes to a base in one of two slots. Its
 * "head" is its etag and its first members, and has nothing to do with the store's `head.json`. Each write is
 * conditional, because senders and commands can write at the same time. `name` is always the cluster's.
 *
 * Signing and verifying are left to the `store` that is passed in (`signedStore`).
 */
import { constants, gunzipSync, gzipSync } from 'node:zlib';
import { type Json, type JsonObject, parseJson, stringifyJson } from '#engine/values';
import {
  BundleError,
  type BundleStore,
  type Cluster,
  digestOf,
  factsBaseKey,
  factsKey,
  gunzipText,
  isSigned,
  snapshotSigners,
} from '#runtime/bundle';
import { readBeginning, type Snapshot, type SnapshotBeginning, snapshotWithChanges } from '#runtime/facts';
import { decodeSnapshot } from '#runtime/serve';

/** What a writer must know of the document that it replaces. */
export interface StoredHead extends SnapshotBeginning {
  /** Absent if the store has no snapshot. */
  readonly etag?: string | undefined;
}

/** Ends the line of signatures. */
const NEWLINE = 0x0a;
/** With this in place of a key, Secrets stay sealed. */
const NO_UNSEALING_KEY = '';

/** How many bytes of gzip to unpack for a `SnapshotBeginning`. The Huffman tables before it take fewer than 300. */
const PACKED_BEGINNING = 1_024;

/**
 * Reads the etag, time and slot of the stored snapshot; `time` is `NaN` if there is none to read. It checks no
 * signature and tolerates damage, because such a snapshot must be replaced too. Rejects with `StoreError`.
 */
export async function readHead(store: BundleStore, name: string): Promise<StoredHead> {
  const got = await store.get(factsKey(name), { isUnverified: true });
  if (got.kind !== 'object') return { time: Number.NaN };

  return { etag: got.etag, ...readBeginning(beginningOf(got.bytes)) };
}

/**
 * Replaces the snapshot `head` with `bytes`. Resolves to the new head, or to `undefined` if another writer was first.
 */
export async function putHead(
  { store, name, head }: { readonly store: BundleStore; readonly name: string; readonly head: StoredHead },
  bytes: Uint8Array<ArrayBuffer>,
): Promise<StoredHead | undefined> {
  const etag = await putOver(store, factsKey(name), bytes, head.etag);
  return etag === undefined ? undefined : { etag, ...readBeginning(beginningOf(bytes)) };
}

/** Unpacks only the start of a stored document, after its signature line if it has one. `''` if that is not gzip. */
function beginningOf(stored: Uint8Array): string {
  const start = isSigned(stored) ? stored.indexOf(NEWLINE) + 1 : 0;
  try {
    const packed = stored.subarray(start, start + PACKED_BEGINNING);
    return gunzipSync(packed, { finishFlush: constants.Z_SYNC_FLUSH }).toString();
  } catch {
    return '';
  }
}

/**
 * Stores a document in place of the one with this etag, or without an etag as the first one. Resolves to its new etag,
 * or to `undefined` if another writer was first.
 */
export async function putOver(
  store: BundleStore,
  key: string,
  bytes: Uint8Array<ArrayBuffer>,
  etag: string | undefined,
): Promise<string | undefined> {
  const put = etag === undefined ? await store.putIfAbsent(key, bytes) : await store.putIfMatch(key, bytes, etag);
  return put.kind === 'stored' ? put.etag : undefined;
}

/**
 * Gzips a document, and stores it in place of the cluster's snapshot with this etag, or without an etag as the first
 * one. Resolves to false if another writer was first.
 */
export async function putFacts(
  store: BundleStore,
  name: string,
  document: JsonObject,
  etag?: string,
): Promise<boolean> {
  const bytes = new Uint8Array(gzipSync(stringifyJson(document)));
  return (await putOver(store, factsKey(name), bytes, etag)) !== undefined;
}

/**
 * Reads and verifies the stored snapshot. A document of changes is combined with its base, and Secrets stay sealed.
 * Resolves to `undefined` if there is none. Rejects with `StoreError`, `BundleError` or `FactError`.
 */
export async function readStored(store: BundleStore, name: string, cluster: Cluster): Promise<Snapshot | undefined> {
  const options = { trusted: snapshotSigners(cluster) };
  const got = await store.get(factsKey(name), options);
  if (got.kind !== 'object') return undefined;

  const stored = await decodeSnapshot(got.bytes, NO_UNSEALING_KEY, parseWithZlib);
  if (!('base' in stored)) return stored;

  const found = await store.get(factsBaseKey(name, stored.base.slot), options);
  const hasExpectedDigest = found.kind === 'object' && (await digestOf(found.bytes)) === stored.base.digest;
  const base = hasExpectedDigest ? await decodeSnapshot(found.bytes, NO_UNSEALING_KEY, parseWithZlib) : undefined;
  if (!base || 'base' in base) throw new BundleError('missing', 'the store lacks the base of its snapshot');
  return snapshotWithChanges(base, stored);
}

/**
 * Unpacks and parses a snapshot with Node's zlib. Setting up the streams of `gunzipText` costs more than unpacking a
 * usual snapshot, so only one that zlib refuses goes there, to get the usual error.
 */
async function parseWithZlib(bytes: Uint8Array<ArrayBuffer>, maxBytes: number): Promise<Json> {
  let text: string;
  try {
    text = new TextDecoder().decode(gunzipSync(bytes, { maxOutputLength: maxBytes }));
  } catch {
    text = await gunzipText(bytes, maxBytes);
  }
  return parseJson(text);
}
