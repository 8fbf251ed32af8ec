/**
 * Counts which mutating policies patched which objects, until `violation-log.ts` takes these records into a batch for
 * the store. Nearly every new Pod can have a patch. So patches have their own size limits, and never push out a
 * violation, and a repetition only raises a count.
 */
import type { PatchRecord, ViolationBatch } from '#runtime/bundle';
import { keyOfPatches, patchesOf, type ReviewRecord, type Uncounted } from './review-records.ts';
import { createStoredRecords } from './stored-records.ts';

export type TakenPatches = Pick<ViolationBatch, 'patches' | 'droppedPatches'>;

export interface PendingPatches {
  /** Counts the patches of a review, if it has any. `time` is in milliseconds since the epoch. */
  add(cluster: string, review: ReviewRecord, time: number): void;
  /** Whether the cluster has patches to write, or a count of dropped ones. */
  has(cluster: string): boolean;
  /**
   * Whether they should be written soon: one is this instance's first of its kind in the hour, or a write has failed.
   */
  hasNews(cluster: string): boolean;
  /** Removes and returns a cluster's patches, for a batch. */
  take(cluster: string): TakenPatches;
  /** Puts back the patches of a batch that could not be written, for the next one. */
  giveBack(cluster: string, taken: TakenPatches): void;
}

/**
 * Characters of one cluster's patches: about 400 records. With the violations, a batch stays below
 * `MAX_VIOLATIONS_BYTES`.
 */
const MAX_CLUSTER_TEXT = 100_000;
/** Characters of the patches of all clusters. */
const MAX_TOTAL_TEXT = 2_000_000;

/** The records of equal reviews. Times are in milliseconds since the epoch. */
interface Tally {
  readonly records: readonly Uncounted<PatchRecord>[];
  readonly first: number;
  last: number;
  count: number;
}

/** What one cluster has collected since its last batch. */
interface ClusterPatches {
  /**
   * By `keyOfPatches`, which is equal for reviews that give the same records, as the Pods of one workload usually do.
   */
  readonly tallies: Map<string, Tally>;
  /** Characters of the records' JSON. */
  textLength: number;
  /** The patches that had no room. */
  dropped: number;
  hasNews: boolean;
}

export function createPendingPatches(): PendingPatches {
  const clusters = new Map<string, ClusterPatches>();
  const keysOfHour = createStoredRecords();
  let textLength = 0;

  const pendingOf = (cluster: string): ClusterPatches => {
    const pending = clusters.get(cluster) ?? { tallies: new Map(), textLength: 0, dropped: 0, hasNews: false };
    clusters.set(cluster, pending);
    return pending;
  };

  /** Adds a tally if both size limits allow it, and otherwise counts its patches as dropped. */
  const insert = (pending: ClusterPatches, key: string, tally: Tally): void => {
    const { length } = JSON.stringify(tally.records);
    if (pending.textLength + length > MAX_CLUSTER_TEXT || textLength + length > MAX_TOTAL_TEXT) {
      pending.dropped += tally.records.length * tally.count;
      return;
    }

    pending.tallies.set(key, tally);
    pending.textLength += length;
    textLength += length;
  };

  return {
    add(cluster, review, time) {
      const key = keyOfPatches(review);
      if (key === undefined) return;

      const pending = pendingOf(cluster);
      const known = pending.tallies.get(key);
      if (known) {
        known.last = time;
        known.count += 1;
        return;
      }

      insert(pending, key, { records: patchesOf(review), first: time, last: time, count: 1 });
      pending.hasNews ||= !keysOfHour.has(cluster, key, time);

      // A tally that had no room is not remembered, so that its next occurrence is news again.
      if (pending.tallies.has(key)) keysOfHour.add(cluster, key, time);
    },
    has: (cluster) => clusters.has(cluster),
    hasNews: (cluster) => clusters.get(cluster)?.hasNews === true,
    take(cluster) {
      const pending = clusters.get(cluster);
      if (!pending) return {};

      clusters.delete(cluster);
      textLength -= pending.textLength;
      const { tallies, dropped } = pending;
      return { patches: [...tallies.values()].flatMap(recordsOf), ...(dropped > 0 && { droppedPatches: dropped }) };
    },
    giveBack(cluster, { patches, droppedPatches = 0 }) {
      if (!patches) return;

      const pending = pendingOf(cluster);
      pending.hasNews = true;
      pending.dropped += droppedPatches;
      for (const { time, last = time, count, ...record } of patches) {
        const tally = { records: [record], first: Date.parse(time), last: Date.parse(last), count };
        // Use a number as the key, which no review has. Readers add up the equal records of a batch.
        insert(pending, String(pending.tallies.size), tally);
      }
    },
  };
}

function recordsOf({ records, first, last, count }: Tally): readonly PatchRecord[] {
  const times = { time: new Date(first).toISOString(), ...(last > first && { last: new Date(last).toISOString() }) };
  return records.map((record) => ({ ...times, ...record, count }));
}
