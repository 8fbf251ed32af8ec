/**
 * A cache in front of the sender's store. Each call to that store is a call of the function, which is billed. The cache
 * saves two kinds of reads:
 *
 * - A sender reads its snapshot and its report only to replace them, so it keeps what it wrote last. If somebody else
 *   has written since, the conditional write fails, and the next read asks the store.
 * - Its three loops begin their turns together, so they share one read of the cluster's document.
 */

import { timeSince } from '#engine/values';
import { type BundleStore, clusterKey, factsKey, type GetResult, type PutResult, probeKey } from '#runtime/bundle';
import { LEAST_PAUSE_MS } from './pauses.ts';

/** How long the loops share one read of the cluster's document. A loop's next turn reads it again. */
const SHARED_READ_MS = LEAST_PAUSE_MS / 2;

/**
 * Wraps `store` in the cache. `now` gives milliseconds.
 *
 * Put it below `signedStore`, so that cached bytes have their signatures and are verified like any others. A cached
 * read ignores its options, such as `ifNoneMatch`. So do not cache a key that is read to learn whether the store still
 * has it, such as a snapshot's base.
 */
export function cachedStore(store: BundleStore, cluster: string, now: () => number): BundleStore {
  const cachedKeys = [factsKey(cluster), probeKey(cluster)];
  const written = new Map<string, GetResult>();
  let documentRead: { readonly at: number; readonly result: Promise<GetResult> } | undefined;

  const get: BundleStore['get'] = async (key, options) => {
    if (key === clusterKey(cluster)) {
      if (!documentRead || timeSince(documentRead.at, now()) >= SHARED_READ_MS)
        documentRead = { at: now(), result: store.get(key, options) };
      return documentRead.result;
    }

    const known = written.get(key);
    if (known) return known;

    const got = await store.get(key, options);
    // A sync may have written this snapshot, for a newer document of the cluster. Whoever replaces the snapshot must
    // have read that document, so drop the shared read.
    if (key === factsKey(cluster) && got.kind === 'object') documentRead = undefined;
    return got;
  };

  /** Awaits a write, and keeps its bytes if it has stored this cluster's snapshot or report. */
  const remember = async (
    key: string,
    bytes: Uint8Array<ArrayBuffer>,
    putting: Promise<PutResult>,
  ): Promise<PutResult> => {
    // Forget the old value first: a write that gets no answer may or may not have been stored.
    written.delete(key);
    const put = await putting;

    // After a conflict, drop all that was kept. The other writer can be the sender of a rebuilt cluster, and only its
    // report shows that.
    if (put.kind === 'conflict') written.clear();
    else if (cachedKeys.includes(key)) written.set(key, { kind: 'object', bytes, etag: put.etag });
    return put;
  };

  return {
    ...store,
    get,
    putIfAbsent: (key, bytes) => remember(key, bytes, store.putIfAbsent(key, bytes)),
    putIfMatch: (key, bytes, etag) => remember(key, bytes, store.putIfMatch(key, bytes, etag)),
  };
}
