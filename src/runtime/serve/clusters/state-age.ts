/**
 * How old a cluster's state is, and whether it waits after a failure. `now` gives milliseconds since the epoch. A time
 * that lies in the future, because the clock was set back, counts as infinitely long ago.
 *
 * A state is renewed by a check, which reads the cluster's documents, or more cheaply by seeing that the store's
 * `head.json` is unchanged (`head-watch.ts`). Use `stalenessOf` to ask whether a state may answer a review. Use `ageOf`
 * where the documents themselves must have been read, as after an unknown token.
 */
import { timeSince } from '#engine/values';
import { type ClusterState, freshAt, isFailing } from './state.ts';

/** Returns the milliseconds since the last complete check began; infinite if there was none. */
export function ageOf(state: ClusterState | undefined, now: () => number): number {
  return timeSince(state?.checkedAt ?? Number.NEGATIVE_INFINITY, now());
}

/**
 * Returns the milliseconds since the state was last known to be current. Unlike in `ageOf`, a confirmation by the head
 * counts.
 */
export function stalenessOf(state: ClusterState, now: () => number): number {
  return timeSince(freshAt(state) ?? Number.NEGATIVE_INFINITY, now());
}

/**
 * Whether `moment` is more recent than `other`. An absent moment counts as infinitely long ago.
 *
 * Use it in place of comparing two ages. Each of those reads the clock, so a tick between them makes one of two equal
 * moments look older.
 */
export function isMoreRecent(moment: number | undefined, other: number | undefined, now: number): boolean {
  return timeSince(moment ?? Number.NEGATIVE_INFINITY, now) < timeSince(other ?? Number.NEGATIVE_INFINITY, now);
}

/** Whether a failing state is in its backoff: 1, 2, 4, … seconds after each failure, `refreshSeconds` at most. */
export function isInBackoff(state: ClusterState, refreshSeconds: number, now: () => number): boolean {
  if (!isFailing(state)) return false;

  const backoffSeconds = Math.min(refreshSeconds, 2 ** (state.failure.count - 1));
  return timeSince(state.failure.at, now()) < 1000 * backoffSeconds;
}

/**
 * Returns the number of failures in a row, if a check that began at `startedAt` from the state `before` fails. The
 * checks of one burst count as one, or a single outage of a moment would cause the longest backoff.
 */
export function countFailures(before: ClusterState | undefined, startedAt: number): number {
  if (!before || !isFailing(before)) return 1;

  const isRetry = timeSince(before.failure.at, startedAt) >= 1000;
  return before.failure.count + (isRetry ? 1 : 0);
}
