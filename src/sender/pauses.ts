/** Computes how long a loop of the sender (`loops.ts`) waits between two turns. A turn is one attempt to send. */
import { StoreError } from '#runtime/bundle';
import { type Backoff, backoffMs, retryAfterOf } from '#runtime/retry';
import { OtherCluster } from './identity.ts';

/**
 * The shortest pause between two turns, because R2 takes one write a second for a key. It counts from the end of a
 * turn. Counted from the start, the write after a slow one would come too early.
 *
 * It is part of the `delayMs` that a snapshot promises (`send-snapshot.ts`), so a longer pause makes denials wait
 * longer.
 */
export const LEAST_PAUSE_MS = 1_000;

/**
 * The backoff after failed turns. It stays short, because after an outage reviews are decided by the old snapshot until
 * the next turn.
 */
const AFTER_FAILURES: Backoff = { firstMs: 2_000, longestMs: 8_000 };

interface LoopTurn {
  readonly error: Error | undefined;
  /** Failed turns in a row, with this one. */
  readonly failures: number;
  /** The result may still change by itself, as a probe does just after new webhooks. The next turn then comes soon. */
  readonly isUnsettled: boolean;
  /** The time from the end of this turn to the next regular one. */
  readonly untilRegularMs: number;
}

/** Returns the pause after a turn, counted from its end: `leastMs` if something changes, `mostMs` if nothing does. */
export function pausesAfter(turn: LoopTurn): { readonly leastMs: number; readonly mostMs: number } {
  const { error, failures, isUnsettled, untilRegularMs } = turn;

  // `OtherCluster` gets no quick retry: a copy of a cluster stays one until somebody merges a change.
  if (!error || error instanceof OtherCluster) {
    const mostMs = isUnsettled ? AFTER_FAILURES.firstMs : Math.max(untilRegularMs, LEAST_PAUSE_MS);
    return { leastMs: LEAST_PAUSE_MS, mostMs };
  }

  // The first two retries both get the shortest backoff. Together they span the time for which a failing list is
  // hidden (`GRACE_MS` in `fleet/operations/facts/send.ts`), so the second can store its source as old.
  const mostMs = backoffMs(AFTER_FAILURES, failures - 1, retryAfterOf(error));

  // A change in the cluster cuts the backoff short, because it shows that the API server is back. It says nothing about
  // the store, so if the store is down, the whole backoff applies.
  const isStoreDown = error instanceof StoreError && error.code === 'unavailable';
  return { leastMs: isStoreDown ? mostMs : LEAST_PAUSE_MS, mostMs };
}
