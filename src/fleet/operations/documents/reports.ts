/**
 * Reads the reports that a cluster's sender has stored. They are outside input: a damaged one must not stop a command
 * from handling the other clusters.
 */
import { gunzipSync } from 'node:zlib';
import type { JsonObject } from '#engine/values';
import {
  BundleError,
  type BundleStore,
  type Cluster,
  copyNoticeKey,
  MAX_BUNDLE_BYTES,
  parseObject,
  probeKey,
  StoreError,
} from '#runtime/bundle';
import { FactError } from '#runtime/facts';
import { type CopyNotice, copyNoticeIn, type SenderReport, senderReportIn } from '#runtime/report-schemas';
import { senderKeyOf } from './connection.ts';

/**
 * Returns the public keys that may sign a cluster's reports, besides the project's: its derived key and its own keys.
 */
export function reportSigners(name: string, cluster: Cluster): readonly string[] {
  const derived = senderKeyOf(name, cluster);
  return [...(derived === undefined ? [] : [derived]), ...(cluster.keys ?? [])];
}

/**
 * A handler for `catch`. Returns the error if a document is damaged, too large, not readable for this account, or
 * signed by a key that is no longer trusted. Rethrows any other error, such as that of a store which does not answer.
 */
export function returnIfUnusable(error: unknown): Error {
  if (error instanceof BundleError || error instanceof FactError) return error;
  if (error instanceof StoreError && error.code !== 'unavailable') return error;
  throw error;
}

/**
 * Fetches a report that one of the `trusted` keys or the project has signed, and unpacks and parses it. Returns
 * `undefined` if there is none. Rejects with `StoreError` or `BundleError`.
 */
export async function signedReport(
  store: BundleStore,
  key: string,
  trusted: readonly string[],
  parse: (bytes: Buffer) => JsonObject,
): Promise<JsonObject | undefined> {
  const got = await store.get(key, { maxBytes: MAX_BUNDLE_BYTES, trusted });
  return got.kind === 'object' ? parse(unpacked(key, got.bytes)) : undefined;
}

/** Reads the sender's report. Returns an empty one if there is none, and the error if it is unusable. */
export function readReport(store: BundleStore, name: string, cluster: Cluster): Promise<SenderReport | Error> {
  return signedReport(store, probeKey(name), reportSigners(name, cluster), (bytes) => parseObject(bytes, 'probe'))
    .then((document) => (document ? senderReportIn(document) : {}))
    .catch(returnIfUnusable);
}

/**
 * Reads the notice that another cluster, such as one restored from a backup, uses this cluster's Secrets. It has
 * nothing to do with a local copy. Returns `undefined` if the notice is missing or unusable. Rejects with `StoreError`
 * if the store does not answer.
 */
export function readCopyNotice(store: BundleStore, name: string, cluster: Cluster): Promise<CopyNotice | undefined> {
  return signedReport(store, copyNoticeKey(name), reportSigners(name, cluster), (bytes) => parseObject(bytes, 'copy'))
    .then((document) => document && copyNoticeIn(document))
    .catch((error: unknown) => void returnIfUnusable(error));
}

/** A report with the webhooks of all shipped policies has 200 kB. If it fits one chunk, it need not be copied again. */
const CHUNK_BYTES = 256 * 1024;

function unpacked(key: string, bytes: Uint8Array): Buffer {
  try {
    return gunzipSync(bytes, { maxOutputLength: MAX_BUNDLE_BYTES, chunkSize: CHUNK_BYTES });
  } catch (cause) {
    throw new BundleError('corrupt', `\`${key}\` is not gzip of at most ${MAX_BUNDLE_BYTES} bytes`, cause);
  }
}
