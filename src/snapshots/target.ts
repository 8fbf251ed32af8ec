/** Where a snapshot goes, and who reads it there. */
import type { BundleStore } from '#runtime/bundle';
import type { SenderNote } from '#runtime/facts';
import { MAX_SKEW_MS } from '#runtime/serve';
import type { Content } from './contents.ts';
import type { SnapshotDraft } from './document.ts';
import type { SnapshotLimits } from './limits.ts';
import { sourceStates } from './source-states.ts';
import type { StoredHead } from './stored.ts';

/** All that reads a cluster's snapshots: the function, and its local copies. */
export interface Readers {
  readonly knowFormat8: boolean;
  /** Bytes of JSON, if they read less than `MAX_BUNDLE_BYTES`. */
  readonly maxBytes?: number | undefined;
}

export interface SnapshotTarget {
  readonly store: BundleStore;
  readonly name: string;
  /** The stored snapshot to replace. The write succeeds only if the store still has it. */
  readonly head: StoredHead;
  /** Milliseconds since the epoch. */
  readonly now: number;
  readonly limits: Omit<SnapshotLimits, 'read'>;
  /** Finds out what the readers understand. It is called only for a snapshot that is large, old or incomplete. */
  readers(): Promise<Readers>;
  /** The tables outlive this snapshot, and the writer has the right to store a base. */
  readonly mayHaveBase: boolean;
  /** The cluster's document has store format 1, so the function may read no other. */
  readonly isFirstFormat: boolean;
  readonly sealingKey: string | undefined;
  /** As in `SenderNote`. */
  readonly delayMs?: number | undefined;
}

export interface WriteResult {
  /** The head of the new snapshot; `undefined` if another writer was first. */
  readonly head: StoredHead | undefined;
  /** The contents that went into the document. In an older format, some may have lost their tables. */
  readonly contents: readonly Content[];
}

/**
 * Returns the `time` of a new snapshot in RFC 3339: `confirmedAt`, but at least 1 ms after the stored snapshot.
 *
 * The store routes and running instances refuse an earlier time, also if the last writer's clock was ahead. A stored
 * time that is `MAX_SKEW_MS` or more in the future is ignored, because no tolerated clock can have it.
 */
export function snapshotTime(confirmedAt: number, { head, now }: SnapshotTarget): string {
  return new Date(Math.max(confirmedAt, head.time < now + MAX_SKEW_MS ? head.time + 1 : 0)).toISOString();
}

/** Builds the sender's note of format 8, from the tables as they are now. */
export function noteOf({ contents }: SnapshotDraft, { delayMs, now }: SnapshotTarget): SenderNote {
  const sources = sourceStates(contents, now);
  return { ...(delayMs !== undefined && { delayMs }), ...(sources.length > 0 && { sources: [...sources] }) };
}
