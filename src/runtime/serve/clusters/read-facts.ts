/**
 * Reads a cluster's snapshot from the store, loads it into the decider, and returns a reference to it. It is used by a
 * full check (`read-cluster.ts`), and by reads of the snapshot alone (`refresh.ts`, `prefetch.ts`).
 *
 * It does not compare dates. `newer-facts.ts` does, when the result goes into the cluster's state.
 */
import {
  BundleError,
  type BundleStore,
  type Cluster,
  digestOf,
  factsBaseKey,
  factsKey,
  StoreError,
  snapshotSigners,
  unpackedSize,
} from '#runtime/bundle';
import { type BaseReference, MAX_PACKED_FACTS_BYTES } from '#runtime/facts';
import type { Cache } from './cache.ts';
import type { FactsState } from './state.ts';

/** Begins the `failure` of a read that has thrown. The cause follows. */
export const UNREADABLE_FACTS_PREFIX = "the cluster's facts cannot be read: ";

interface FactsReadContext {
  readonly store: Pick<BundleStore, 'get'>;
  readonly cache: Cache;
  readonly now: () => number;
}

/**
 * Loads the facts that the cluster's document asks for: its snapshot, or only the address for live facts.
 *
 * It never rejects, because a cluster without facts still decides what needs none. After a failure it returns the facts
 * from `before` with a `failure`, except that it drops them if the new snapshot is too large.
 */
export async function loadClusterFacts(
  { store, cache, now }: FactsReadContext,
  name: string,
  cluster: Cluster,
  before: FactsState | undefined,
  signal: AbortSignal,
): Promise<FactsState | undefined> {
  const { facts } = cluster;
  if (!facts) return undefined;
  if (facts.source === 'live') return { live: facts };

  // Keep what describes the held snapshot, and drop what this read determines anew.
  const { failure: _, maxAgeSeconds: __, live: ___, isTooLarge: ____, failedAt: _____, ...held } = before ?? {};
  const ageLimit = facts.maxAgeSeconds === undefined ? {} : { maxAgeSeconds: facts.maxAgeSeconds };
  const options = { trusted: snapshotSigners(cluster), maxBytes: MAX_PACKED_FACTS_BYTES, signal };

  /**
   * Loads the base that a document of changes names, and resolves to its id. A base that is held is not read again,
   * unless the state has no etag: the snapshot was then evicted, and its base may be too.
   */
  const loadBase = async ({ slot, digest }: BaseReference): Promise<string> => {
    const id = `${name} ${digest}`;
    if (held.etag && held.baseId === id) return id;

    const got = await store.get(factsBaseKey(name, slot), options);
    if (got.kind !== 'object' || (await digestOf(got.bytes)) !== digest)
      throw new BundleError('missing', 'the store lacks the base that their changes name');
    await cache.loadFacts(id, got.bytes);
    return id;
  };

  try {
    const seenInStoreAt = now();

    // A snapshot that was refused for its date is not downloaded again either.
    const got = await store.get(factsKey(name), {
      ...(held.etag && { ifNoneMatch: held.refused?.etag ?? held.etag }),
      ...options,
    });

    // If the store still has a snapshot that was refused, it has not been seen to have the held one.
    if (got.kind === 'unchanged') return { ...held, ...ageLimit, ...(!held.refused && { seenInStoreAt }) };
    if (got.kind === 'missing')
      return { ...held, ...ageLimit, failure: "the store has no snapshot of the cluster's facts" };

    // An id must begin with the cluster's name and a space (`clusterOfId` in `decider/object-cache.ts`).
    const id = `${name} ${got.etag}`;
    const size = unpackedSize(got.bytes);
    const { time, base, behind } = await cache.loadFacts(id, got.bytes);
    return {
      id,
      ...(base && { baseId: await loadBase(base) }),
      etag: got.etag,
      size,
      seenInStoreAt: got.reserve?.time ?? seenInStoreAt,
      ...(behind && { behind }),
      ...(got.reserve && { isFromReserve: true }),
      ...(time === undefined ? {} : { time }),
      ...ageLimit,
    };
  } catch (error) {
    const why = error instanceof Error ? error.message : '';
    const isTooLarge = (error instanceof BundleError || error instanceof StoreError) && error.code === 'too-large';
    const failure = UNREADABLE_FACTS_PREFIX + why;

    // Users can make the snapshot too large on purpose. The last one that fitted would admit what they have done since.
    if (isTooLarge) return { ...ageLimit, failure, isTooLarge };
    return { ...held, ...ageLimit, failure, ...(!(error instanceof BundleError) && { failedAt: now() }) };
  }
}
