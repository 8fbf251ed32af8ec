/**
 * What the writers of a snapshot share (`write-whole.ts`, `write-changes.ts`): where it goes and who reads it, its
 * time, and its sender's note. `fleet/operations/facts/send.ts` builds a new `SnapshotTarget` for each attempt.
 */
import type { BundleStore } from '#runtime/bundle';
import type { SenderNote } from '#runtime/facts';
import { MAX_SKEW_MS } from '#runtime/serve';
import type { SnapshotDraft } from './document.ts';
import type { SnapshotLimits } from './limits.ts';
import { sourceStates } from './source-states.ts';
import type { StoredHead } from './stored.ts';

export interface SnapshotTarget {
  readonly store: BundleStore;
  /** The cluster's name. */
  readonly name: string;
  /** The stored snapshot to replace. The write succeeds only if the store still has it. */
  readonly head: StoredHead;
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** The size limits, except `read`: `maxReadBytes` tells the most that the function reads. */
  readonly limits: Omit<SnapshotLimits, 'read'>;
  /** Finds out the most bytes of JSON that the function reads. `undefined` if it has no limit of its own, or does not say. */
  maxReadBytes(): Promise<number | undefined>;
  /**
   * Whether the snapshot may be stored as a base and changes. That needs mirrors, whose tables track their changes from
   * one snapshot to the next, and the right to write a base.
   */
  readonly mayHaveBase: boolean;
  /** The public key that encrypts Secrets. Without it, listed Secrets are not stored. */
  readonly sealingKey: string | undefined;
  /** Set if the sender watches the cluster: a change then reaches the store within so many milliseconds. */
  readonly delayMs?: number | undefined;
}

/**
 * Returns the `time` of a new snapshot in RFC 3339: `confirmedAt`, but at least 1 ms after the stored snapshot.
 *
 * The store routes and running instances refuse an earlier time, also if the last writer's clock was ahead. A stored
 * time that is `MAX_SKEW_MS` or more in the future is ignored, because no tolerated clock can have it.
 */
export function snapshotTime(confirmedAt: number, { head, now }: SnapshotTarget): string {
  // Without a stored snapshot, `head.time` is `NaN`, and the comparison is false.
  const isStoredTimePlausible = head.time < now + MAX_SKEW_MS;
  const earliest = isStoredTimePlausible ? head.time + 1 : 0;
  return new Date(Math.max(confirmedAt, earliest)).toISOString();
}

/**
 * Builds the sender's note from the tables as they are now. The note is what a snapshot says about itself:
 * how soon a change follows, and which sources are old or incomplete.
 */
export function noteOf({ contents }: SnapshotDraft, { delayMs, now }: SnapshotTarget): SenderNote {
  const sources = sourceStates(contents, now);
  return { ...(delayMs !== undefined && { delayMs }), ...(sources.length > 0 && { sources: [...sources] }) };
}
