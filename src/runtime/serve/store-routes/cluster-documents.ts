/**
 * Finds the document of a cluster that calls the store routes. It has the public keys that verify the request, and the
 * channel and routings that decide what the cluster may read.
 *
 * Reviews cache the same documents in `clusters/clusters.ts`. The caches are separate, so neither waits for the other.
 */
import { timeSince } from '#engine/values';
import { type BundleStore, type Cluster, clusterKey, decodeCluster, MAX_DOCUMENT_BYTES } from '#runtime/bundle';
import { createSharedLoads } from '../clusters/shared-load.ts';
import { createUnknownNameLimit } from '../clusters/unknown-names.ts';

/** How long a document is cached. So a key that was removed from it works for at most this long. */
const MAX_AGE_MS = 1_000;
/** How often the clusters are listed while too many unknown names are asked for. */
const LISTING_MS = 15_000;

export interface ClusterDocuments {
  /**
   * Returns a cluster's document, cached for `MAX_AGE_MS`; `undefined` if the cluster is unknown or removed. Rejects
   * with `StoreError`, `BundleError` or `TooManyUnknownNames`.
   */
  find(name: string, signal: AbortSignal): Promise<Cluster | undefined>;
  /** Reads the cluster's document from the store, also if the cache has it. */
  reread(name: string, signal: AbortSignal): Promise<Cluster | undefined>;
}

/** Creates the cache. `shareReads` is `Platform.sharesReads`. */
export function createClusterDocuments(store: BundleStore, now: () => number, shareReads: boolean): ClusterDocuments {
  const loads = createSharedLoads({ now, shareReads });
  const unknownNames = createUnknownNameLimit(store, now, LISTING_MS, loads);
  /** Only names that have a document: anybody can make up others. */
  const documents = new Map<string, { readonly cluster: Cluster | undefined; readonly readAt: number }>();

  const reread: ClusterDocuments['reread'] = async (name, signal) => {
    const readAt = now();
    const got = await store.get(clusterKey(name), { maxBytes: MAX_DOCUMENT_BYTES, signal });
    if (got.kind !== 'object') return void documents.delete(name);

    const document = decodeCluster(got.bytes);
    const cluster = 'removed' in document ? undefined : document;
    documents.set(name, { cluster, readAt });
    return cluster;
  };

  return {
    reread,
    async find(name, signal) {
      const known = documents.get(name);
      if (known && timeSince(known.readAt, now()) < MAX_AGE_MS) return known.cluster;

      // A name that is not cached may be made up, so it counts against a rate limit until its document is found.
      if (!known) await unknownNames.take(name, signal);
      const isReread = (): boolean => documents.get(name) !== known;
      await loads.run(name, signal, isReread, (loadSignal) => reread(name, loadSignal));
      if (!known && documents.has(name)) unknownNames.refund();
      return documents.get(name)?.cluster;
    },
  };
}
