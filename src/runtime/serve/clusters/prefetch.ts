/**
 * Refreshes the snapshots of all active clusters together, so that one review in a refresh period waits for the store,
 * and not one of each cluster. It is best effort: a snapshot that it skips or fails to read stays due, and the next
 * review of its cluster reads it.
 *
 * Only a busy instance does this. In an idle one, the snapshots would be due again before anybody needs them.
 *
 * `refresh.ts` starts it when a review renews its own cluster's state by the head of the store (`head-watch.ts`).
 */

import { timeSince } from '#engine/values';
import { abortable, type BundleStore, FOLDERS, factsKey } from '#runtime/bundle';
import { after } from '../deadline.ts';
import type { Cache } from './cache.ts';
import type { HeadWatch } from './head-watch.ts';
import type { HeldStates } from './held-states.ts';
import { loadClusterFacts } from './read-facts.ts';
import { type ClusterState, clusterOf } from './state.ts';

/** An instance is busy for this long after a review: two refresh periods of the default length. */
const BUSY_MS = 30_000;
/** A cluster is active for so many refresh periods after a review. */
const ACTIVE_PERIODS = 20;
/** With more clusters than this, their etags are listed first. At S3 and R2, a listing costs as much as 12.5 reads. */
const READS_PER_LISTING = 12;
/** What one review may have to wait for: reads, and bytes of JSON by the last known sizes. */
const MAX_READS = 32;
const MAX_BYTES = 2_000_000;

export interface PrefetchParts {
  readonly store: Pick<BundleStore, 'get' | 'listEtags'>;
  readonly cache: Cache;
  readonly head: HeadWatch;
  readonly now: () => number;
  /** The refresh period: how old a state may be before it is checked again. */
  readonly refreshMs: number;
  /** The most snapshots that one prefetch reads. */
  readonly maxReads?: number | undefined;
  readonly states: HeldStates;
}

export interface Prefetch {
  /**
   * Starts a prefetch for all clusters but `caller`. `undefined` when there are none, the instance is idle, or one began
   * within `maxAgeMs`. Never rejects.
   */
  start(caller: string, maxAgeMs: number, budgetMs: number): Promise<void> | undefined;
  /** Notes that a review was answered, so that the next ones find the instance busy. A probe must not count. */
  noteReview(): void;
}

export function createPrefetch(parts: PrefetchParts): Prefetch {
  const { store, cache, head, now, refreshMs, states, maxReads = MAX_READS } = parts;
  let startedAt = Number.NEGATIVE_INFINITY;
  let reviewedAt = Number.NEGATIVE_INFINITY;

  /** Whether a cluster is active, has a snapshot without a failure, and has documents that the head confirms. */
  const isCandidate = (state: ClusterState): boolean =>
    state.facts?.id !== undefined &&
    state.facts.failure === undefined &&
    head.confirmedAt(state) !== undefined &&
    timeSince(state.confirmedAt ?? state.checkedAt ?? 0, now()) < ACTIVE_PERIODS * refreshMs;

  /** Reads one cluster's snapshot, and keeps it unless another read has replaced the facts meanwhile. */
  const refreshSnapshot = async (name: string, held: ClusterState, signal: AbortSignal): Promise<void> => {
    const cluster = clusterOf(held);
    const factsReadAt = now();

    // Give up if the snapshot needs a new base. That can have megabytes, and the review of another cluster must not
    // wait for it.
    let needsBase = false;
    const get: BundleStore['get'] = async (key, options) => {
      needsBase = key !== factsKey(name);
      return needsBase ? { kind: 'missing' } : store.get(key, options);
    };
    const facts =
      cluster && (await loadClusterFacts({ store: { get }, cache, now }, name, cluster, held.facts, signal));
    if (needsBase) return;

    const latest = states.peek(name);
    if (!facts || latest?.facts !== held.facts) return;

    // A failed read gets no `factsReadAt`, so that the snapshot stays due.
    states.keep(name, { ...latest, facts, ...(!facts.failure && { factsReadAt }) });
  };

  /** Refreshes the snapshots of these clusters, and waits at most `budgetMs` for that. */
  const refreshSnapshots = async (names: readonly string[], budgetMs: number): Promise<void> => {
    const signal = after(budgetMs);

    // For many clusters, one listing tells which snapshots have changed.
    const listedAt = now();
    const listing = names.length > READS_PER_LISTING ? store.listEtags?.(FOLDERS.facts) : undefined;
    const etags = listing && (await abortable(listing, after(budgetMs / 2)).catch(() => undefined));

    // Mark the unchanged snapshots as seen, and read the others, up to the limits.
    const reads: Promise<void>[] = [];
    let bytes = 0;
    for (const name of names) {
      const state = states.peek(name) ?? {};
      const { etag, size = 0, refused } = state.facts ?? {};
      const isUnchanged = etag && !refused && etag === etags?.get(factsKey(name));
      if (isUnchanged) {
        states.keep(name, { ...state, facts: { ...state.facts, seenInStoreAt: listedAt }, factsReadAt: listedAt });
      } else if (reads.length < maxReads && bytes + size <= MAX_BYTES) {
        bytes += size;
        reads.push(refreshSnapshot(name, state, signal));
      }
    }

    await abortable(Promise.all(reads), signal).catch(() => undefined);
  };

  return {
    start(caller, maxAgeMs, budgetMs) {
      const isIdle = timeSince(reviewedAt, now()) > BUSY_MS;
      if (isIdle || timeSince(startedAt, now()) <= maxAgeMs) return undefined;

      startedAt = now();
      const names = [...states.known]
        .filter(([name, state]) => name !== caller && isCandidate(state))
        .map(([name]) => name);
      return names.length > 0 ? refreshSnapshots(names, budgetMs) : undefined;
    },
    noteReview() {
      reviewedAt = now();
    },
  };
}
