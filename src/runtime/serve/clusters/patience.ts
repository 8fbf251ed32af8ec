/**
 * Computes how long a review waits for the store when its cluster's state is due for a check, and the instance could
 * fall back on that older state. `clusters.ts` ends the check's reads at these times.
 *
 * A new instance waits until the deadline, and needs two round trips: the documents, then the bundle and the snapshot
 * that they name. An instance with an older state must not give up where a new one would succeed. But while the store
 * is down, waiting gains nothing, so a read that has just failed gets only half of the time.
 */
import { timeSince } from '#engine/values';
import { type ClusterState, freshAt, isFailing } from './state.ts';

/** Time limits in milliseconds. Both count from the start of the wait, so they do not add up. */
export interface Patience {
  /** The wait for the first round trip: the cluster's document and its channel. */
  readonly documentsMs: number;
  readonly snapshotMs: number;
}

/** A review's wait for the store. It can begin with a wait for another request's read. */
export interface StoreWait {
  readonly startedAt: number;
  readonly budgetMs: number;
}

/** An instance that was idle stops waiting for the documents with this much time left to decide by its older state. */
const FALLBACK_MS = 500;

/**
 * Returns how long a review waits for the documents and for the snapshot, before it falls back on `held`. `budgetMs` is
 * the time that the review had left at `startedAt`. That and `now` are in milliseconds since the epoch.
 */
export function patienceFor(
  held: ClusterState,
  { startedAt, budgetMs }: StoreWait,
  refreshMs: number,
  now: number,
): Patience {
  const halfMs = budgetMs / 2;
  if (isFailing(held)) return { documentsMs: halfMs, snapshotMs: halfMs };

  // A busy instance has many reviews that would wait, and a state that is only seconds old. Half of the time is enough
  // for the first of two round trips.
  const wasIdle = timeSince(freshAt(held) ?? 0, startedAt) > 2 * refreshMs;
  const ownReadMs = wasIdle ? Math.max(halfMs, budgetMs - FALLBACK_MS) : halfMs;

  // A wait for another request's read does not count. Otherwise this review would fall back on the older state while
  // that request is already loading a new bundle.
  const waitedMs = Math.max(0, now - startedAt);
  return {
    documentsMs: Math.min(budgetMs, waitedMs + ownReadMs),
    snapshotMs: held.facts?.failure === undefined ? budgetMs : halfMs,
  };
}
