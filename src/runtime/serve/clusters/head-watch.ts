/**
 * Polls the head of the store: one small object that writers change before any channel or cluster document
 * (`bundle/head.ts`). While its etag stays the same, one read of it confirms the documents of all clusters, and
 * `refresh.ts` need not read them. It says nothing about snapshots.
 *
 * All times are in milliseconds, and points in time count from the epoch.
 */

import { HOUR_MS, timeSince } from '#engine/values';
import { type BundleStore, HEAD_KEY, HEAD_SETTLE_MS } from '#runtime/bundle';
import type { SharedLoads } from './shared-load.ts';
import { type ClusterState, clusterOf, isFailing } from './state.ts';

export interface HeadWatch {
  /** Reads the head, unless that was done within `maxAgeMs`. Never rejects: after a failure, nothing is confirmed. */
  refresh(maxAgeMs: number, signal: AbortSignal): Promise<void>;
  /**
   * Returns the last time at which the head showed that a state's documents are current. `undefined` if it cannot show
   * that, and the documents must be read. It does no I/O.
   */
  confirmedAt(state: ClusterState): number | undefined;
}

/** Documents are read this often in any case: somebody may have changed them without postern. */
const FULL_CHECK_MS = HOUR_MS;
const MAX_HEAD_BYTES = 1_024;

/**
 * Whether the head can vouch for this cluster's documents. It can once they have format 2: commands of format 1 do not
 * know of the head, but they refuse to change such documents.
 */
export function followsHead(state: ClusterState | undefined): boolean {
  return clusterOf(state)?.routings !== undefined && state?.channel?.value.pins !== undefined;
}

/** The head had this etag at least from `since` to `until`. */
interface KnownHead {
  readonly etag: string;
  /** When the first read with this etag ended. */
  readonly since: number;
  /** When the last one began. */
  readonly until: number;
}

export function createHeadWatch(store: Pick<BundleStore, 'get'>, now: () => number, loads: SharedLoads): HeadWatch {
  /** `undefined` if the store has no head, or the last read has failed. */
  let head: KnownHead | undefined;
  let readAt = Number.NEGATIVE_INFINITY;

  const read = async (signal: AbortSignal): Promise<void> => {
    const until = now();
    const got = await store.get(HEAD_KEY, { maxBytes: MAX_HEAD_BYTES, signal });
    readAt = until;
    if (got.kind !== 'object') head = undefined;
    else head = { etag: got.etag, since: got.etag === head?.etag ? head.since : now(), until };
  };

  return {
    async refresh(maxAgeMs, signal) {
      if (timeSince(readAt, now()) <= maxAgeMs) return;

      // Any result of another request's read will do: without a head, the caller reads the documents.
      await loads
        .run(HEAD_KEY, signal, () => true, read)
        .catch(() => {
          head = undefined;
          readAt = now();
        });
    },

    confirmedAt(state) {
      const { checkedAt = 0 } = state;
      if (!head || !followsHead(state) || isFailing(state)) return undefined;
      if (timeSince(checkedAt, now()) > FULL_CHECK_MS) return undefined;

      // Writers may change documents for `HEAD_SETTLE_MS` after the head. So it vouches only for documents that were
      // read at least that long after its etag was first seen.
      return checkedAt >= head.since + HEAD_SETTLE_MS ? head.until : undefined;
    },
  };
}
