/**
 * Tracks which snapshot the store has, and since when a writer knows it. A writer is a sender or a command, and a
 * "turn" is one attempt to store a snapshot. Each field of `Predecessor` guards against one way of going back in time:
 *
 * - `foundAt`: another writer's snapshot may have newer objects, so `merge.ts` replaces them only with a list that the
 *   API server has confirmed since.
 * - `isRival`: a sender that has lost its API server leaves the snapshot of its replacement alone for a while
 *   (`send.ts`).
 * - `latestTime`: running functions refuse a snapshot that is dated before theirs, so the next one is dated after this.
 *
 * A `StoredHead` has the stored snapshot's etag and time. That time is `NaN` if there is none, hence `head.time || 0`.
 */
import { MAX_SKEW_MS } from '#runtime/serve';
import type { StoredHead } from './stored.ts';

/** What a writer knows of the snapshots before its next one. Times are milliseconds since the epoch. */
export interface Predecessor {
  /** The snapshot that this writer last found or stored. Absent before its first turn. */
  readonly head?: Pick<StoredHead, 'etag'>;
  /**
   * When this writer first saw the last snapshot that it did not store itself. A list must be confirmed at this time or
   * later to replace that.
   */
  readonly foundAt: number;
  /** True if another writer stored that snapshot while this one was running, and it is still in the store. */
  readonly isRival: boolean;
  /** The latest `time` of any snapshot, also if the store was restored since. */
  readonly latestTime: number;
}

export const NO_PREDECESSOR: Predecessor = { foundAt: 0, isRival: false, latestTime: 0 };

/** What has happened to the stored snapshot since the writer's last turn. In its first turn, that is `replaced`. */
export type StoreChange = 'unchanged' | 'replaced' | 'restored';

/** Compares the `head` that the store has now with what the writer knew after its last turn. */
export function changeOfStore(known: Predecessor, head: StoredHead, now: number): StoreChange {
  if (known.head && known.head.etag === head.etag) return 'unchanged';

  // A large step back in time means that the store was restored from a backup. A smaller one can come from another
  // writer's clock.
  const isRestored = (head.time || 0) < plausibleTime(known, now) - MAX_SKEW_MS;
  return isRestored ? 'restored' : 'replaced';
}

/** Returns what the writer knows once it has found `head` in the store. */
export function afterFinding(known: Predecessor, change: StoreChange, head: StoredHead, now: number): Predecessor {
  // If the clock was set back, `foundAt` would lie in the future, and no confirmation could reach it.
  if (change === 'unchanged') return { ...known, foundAt: Math.min(known.foundAt, now) };

  return {
    head,
    foundAt: now,
    isRival: known.head !== undefined && change === 'replaced',
    latestTime: Math.max(head.time || 0, plausibleTime(known, now)),
  };
}

/** Returns what the writer knows once it has stored `head`. Its lists must still be confirmed since `foundAt`. */
export function afterStoring({ foundAt }: Predecessor, head: StoredHead): Predecessor {
  return { head, foundAt, isRival: false, latestTime: head.time };
}

/** Returns `latestTime`, or 0 if that is further in the future than clocks may differ. */
function plausibleTime({ latestTime }: Predecessor, now: number): number {
  return latestTime < now + MAX_SKEW_MS ? latestTime : 0;
}
