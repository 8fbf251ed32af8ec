/**
 * Loads bundles and snapshots into the decider, and tells it when to forget those that no cluster uses any more.
 * `clusters.ts` has one such cache for all clusters.
 *
 * This file only tracks ids. The objects themselves, and their eviction for lack of memory, are in
 * `decider/object-cache.ts`.
 */
import { BundleError, type BundleStore, bundleKey, MAX_BUNDLE_BYTES } from '#runtime/bundle';
import type { Decider } from '../decider/decider.ts';
import type { SharedLoads } from './shared-load.ts';

export interface Cache {
  /**
   * Reads a bundle into the decider, unless it is loaded. With `mustCheck`, every part of it must be able to run.
   * Rejects with `StoreError` or `BundleError`.
   */
  loadBundle(digest: string, mustCheck: boolean, signal: AbortSignal): Promise<void>;
  /** Hands a snapshot's bytes to the decider, and touches its id. */
  readonly loadFacts: Decider['loadFacts'];
  /** Keeps a bundle or snapshot for `LONGEST_REVIEW_MS` from now, even if no cluster's state names it. */
  touch(id: string): void;
  /**
   * Makes the decider forget all that is neither in use nor touched lately. It does nothing, and does not call `inUse`,
   * until a touch has expired. So touch an id when a cluster stops using it.
   */
  evict(inUse: () => readonly string[]): void;
}

/**
 * How long a bundle or snapshot stays after it was touched. A review that has begun needs the one that was current
 * then. The API server waits no longer than this for a review, nor does a check.
 */
const LONGEST_REVIEW_MS = 30_000;

export function createCache(store: BundleStore, decider: Decider, now: () => number, loads: SharedLoads): Cache {
  /** When each id was last touched, the oldest first. */
  const touchedAt = new Map<string, number>();
  /** The digests of the bundles that the decider has. */
  const loaded = new Set<string>();

  const touch = (id: string): void => {
    touchedAt.delete(id);
    touchedAt.set(id, now());
  };

  return {
    touch,

    async loadBundle(digest, mustCheck, signal) {
      const load = async (loadSignal: AbortSignal): Promise<void> => {
        const got = await store.get(bundleKey(digest), { maxBytes: MAX_BUNDLE_BYTES, signal: loadSignal });
        if (got.kind !== 'object') throw new BundleError('missing', `the store has no bundle ${digest}`);
        touch(digest);
        await decider.loadBundle(digest, got.bytes);
        loaded.add(digest);
      };

      // This load can fail although that of another request has succeeded.
      const isLoaded = (): boolean => loaded.has(digest);
      const unlessLoaded = (error: unknown): void => {
        if (!isLoaded()) throw error;
      };

      // Touch a bundle that is already loaded, so that it is not evicted before a cluster holds it.
      if (isLoaded()) touch(digest);
      else await loads.run(digest, signal, isLoaded, load).catch(unlessLoaded);

      if (mustCheck) await decider.checkBundle(digest);
    },

    loadFacts(id, bytes) {
      touch(id);
      return decider.loadFacts(id, bytes);
    },

    evict(inUse) {
      const isOld = (time: number): boolean => now() - time > LONGEST_REVIEW_MS;
      const [oldest = now()] = touchedAt.values();
      if (!isOld(oldest)) return;

      for (const [id, time] of touchedAt) if (isOld(time)) touchedAt.delete(id);
      const kept = new Set([...inUse(), ...touchedAt.keys()]);
      decider.retain(kept);
      for (const digest of loaded) if (!kept.has(digest)) loaded.delete(digest);
    },
  };
}
