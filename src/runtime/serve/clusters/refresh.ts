/**
 * The two ways to keep a cluster's state fresh that are cheaper than a full check (`read-cluster.ts`):
 *
 * - `confirm` reads the head of the store, which shows whether any document has changed (`head-watch.ts`).
 * - `recentFacts` reads only the snapshot, for a review that depends on it (`steps/fresh-facts.ts`).
 *
 * Other requests can replace a state during any `await`. So each step calls `peek` again before it calls `keep`.
 */
import { timeSince } from '#engine/values';
import { after } from '../deadline.ts';
import { createPrefetch, type Prefetch, type PrefetchParts } from './prefetch.ts';
import { loadClusterFacts } from './read-facts.ts';
import type { SharedLoads } from './shared-load.ts';
import { clusterOf, type FactsState, factsCheckedAt, freshAt, hasFactsFailedSince, isFailing } from './state.ts';
import { isMoreRecent } from './state-age.ts';

export interface SnapshotRead {
  /** A read that began less than this time ago will do. */
  readonly maxAgeMs: number;
  /** When the review came. A read that has failed since then will not do: the review's own could have succeeded. */
  readonly arrivedAt: number;
  /** How long to wait for the store. */
  readonly budgetMs: number;
  /**
   * A longer wait to use in place of `budgetMs`. It is not used while checks fail, or if such a wait has timed out
   * since the store last answered.
   */
  readonly patientMs?: number;
  /** The snapshot is no longer in memory, so it must be downloaded even if it is recent and unchanged. */
  readonly isEvicted: boolean;
}

export interface RefreshParts extends PrefetchParts {
  readonly loads: SharedLoads;
  readonly onConfirmed: (name: string) => void;
}

/** Keeps the clusters' states current. No method rejects. */
export interface Refresh extends Pick<Prefetch, 'noteReview'> {
  /**
   * Renews a state by the head of the store, and reads its snapshot if that is due. Resolves to whether the state is
   * now no older than `maxAgeMs`. If not, its documents must be read. The head and the snapshots of other clusters may
   * take `budgetMs`, and its own snapshot `snapshotMs`.
   */
  confirm(name: string, maxAgeMs: number, budgetMs: number, snapshotMs?: number): Promise<boolean>;
  /** Returns a cluster's facts, and first reads its snapshot unless that was done within `read.maxAgeMs`. */
  recentFacts(name: string, read: SnapshotRead): Promise<FactsState | undefined>;
}

export function createRefresh(parts: RefreshParts): Refresh {
  const { store, cache, head, now, loads, onConfirmed } = parts;
  const { peek, keep } = parts.states;
  const prefetch = createPrefetch(parts);
  /** By cluster: when a wait of `patientMs` for its snapshot last ended without an answer. */
  const timedOutAt = new Map<string, number>();

  /** Whether the last check failed, or a wait of `patientMs` has timed out since the snapshot was last seen. */
  const isStoreDown = (name: string): boolean => {
    const state = peek(name) ?? {};
    return isFailing(state) || isMoreRecent(timedOutAt.get(name), state.facts?.seenInStoreAt, now());
  };

  /** Reads a cluster's snapshot alone, and keeps it unless a later read or another document has come meanwhile. */
  const loadSnapshot = async (name: string, isEvicted: boolean, signal: AbortSignal): Promise<void> => {
    const held = peek(name) ?? {};
    const cluster = clusterOf(held);
    if (!cluster) return;

    // Without an etag, the store sends the snapshot also if it has not changed.
    const known = isEvicted ? { ...held.facts, etag: '' } : held.facts;
    const factsReadAt = now();
    const facts = await loadClusterFacts({ store, cache, now }, name, cluster, known, signal);
    if (!facts) return;

    // Reads can overlap. The one that began last has the newest snapshot, unless it has failed.
    const latest = peek(name) ?? held;
    const hasLaterRead = latest.facts !== held.facts && factsCheckedAt(latest) > factsReadAt;
    const isNewest = !hasLaterRead || (latest.facts?.failedAt !== undefined && facts.failedAt === undefined);
    // Another document of the cluster can trust other keys than those that verified this snapshot.
    const hasSameDocument = latest.document?.etag === held.document?.etag;
    if (isNewest && hasSameDocument) keep(name, { ...latest, facts, factsReadAt }, isEvicted);
  };

  /** Runs `loadSnapshot`, unless the read of another request `isEnough`. It never rejects. */
  const readSnapshot = (name: string, signal: AbortSignal, isEnough: () => boolean, isEvicted = false): Promise<void> =>
    loads
      .run(`facts ${name} ${isEvicted}`, signal, isEnough, (loadSignal) => loadSnapshot(name, isEvicted, loadSignal))
      .catch(() => undefined);

  return {
    noteReview: prefetch.noteReview,

    async confirm(name, maxAgeMs, budgetMs, snapshotMs = budgetMs) {
      const held = peek(name);
      if (!held || head.confirmedAt(held) === undefined) return false;

      const mustBeFreshAt = now() - maxAgeMs;
      const signal = after(budgetMs);

      // The head says nothing about snapshots, because a sender may not write it. So they must be read. `prefetch`
      // reads those of the other active clusters, and returns `undefined` if it reads none.
      const otherSnapshots = prefetch.start(name, maxAgeMs, budgetMs);
      // If a prefetch runs, read this snapshot and the head early too. All are then due together the next time.
      const allowedAgeMs = otherSnapshots ? 0 : maxAgeMs;
      const isSnapshotDue = factsCheckedAt(held) < now() - allowedAgeMs;
      // If the read of another request fails, `recentFacts` repeats it for a review that needs the snapshot.
      const ownSnapshot = isSnapshotDue && readSnapshot(name, after(snapshotMs), () => true);
      await Promise.all([head.refresh(allowedAgeMs, signal), ownSnapshot, otherSnapshots]);

      const latest = peek(name);

      // Ask the head again: the read may have shown that it has changed.
      const confirmedAt = latest && head.confirmedAt(latest);
      if (confirmedAt === undefined) return false;

      const state = keep(name, { ...latest, confirmedAt });
      // `freshAt` is the older of two times, that of the documents and that of the snapshot. Both must be recent.
      if ((freshAt(state) ?? 0) < mustBeFreshAt) return false;

      onConfirmed(name);
      return true;
    },

    async recentFacts(name, { maxAgeMs, arrivedAt, budgetMs, patientMs, isEvicted }) {
      const askedAt = now();
      const isRecent = (): boolean => {
        const state = peek(name) ?? {};
        const wasReadLately = timeSince(factsCheckedAt(state), now()) < maxAgeMs + (now() - askedAt);
        return wasReadLately && !hasFactsFailedSince(state, arrivedAt);
      };
      if (!isEvicted && isRecent()) return peek(name)?.facts;

      const isPatient = patientMs !== undefined && !isStoreDown(name);
      const signal = after(isPatient ? patientMs : budgetMs);
      await readSnapshot(name, signal, isRecent, isEvicted);

      if (isPatient && signal.aborted) timedOutAt.set(name, now());
      return peek(name)?.facts;
    },
  };
}
