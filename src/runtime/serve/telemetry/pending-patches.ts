/**
 * Counts patches until a batch of `violation-log.ts` takes them along. Nearly every new Pod can have one, so they have
 * their own room, and never push out a violation.
 */
import { joinRecords, type PatchRecord, type ViolationBatch } from '#runtime/bundle';

export type TakenPatches = Pick<ViolationBatch, 'patches' | 'droppedPatches'>;

export interface PendingPatches {
  /** Also takes back those of a batch that was not written. */
  add(cluster: string, more: TakenPatches): void;
  has(cluster: string): boolean;
  take(cluster: string): TakenPatches;
}

/** Characters of one cluster's patches: about 400 workloads. With the violations, a batch stays below `MAX_VIOLATIONS_BYTES`. */
const MAX_CLUSTER_TEXT = 100_000;
/** Characters of the patches of all clusters. */
const MAX_TEXT = 2_000_000;

interface Counted {
  /** By everything but their times and counts. */
  readonly records: Map<string, PatchRecord>;
  textLength: number;
  dropped: number;
}

export function createPendingPatches(): PendingPatches {
  const clusters = new Map<string, Counted>();
  let textLength = 0;

  const count = (counted: Counted, record: PatchRecord): void => {
    const key = JSON.stringify({ ...record, time: undefined, last: undefined, count: undefined });
    const known = counted.records.get(key);
    const fits = counted.textLength + key.length <= MAX_CLUSTER_TEXT && textLength + key.length <= MAX_TEXT;

    if (known) counted.records.set(key, joinRecords(known, record));
    else if (fits) {
      counted.records.set(key, record);
      counted.textLength += key.length;
      textLength += key.length;
    } else counted.dropped += record.count;
  };

  return {
    add(cluster, { patches = [], droppedPatches = 0 }) {
      if (patches.length + droppedPatches === 0) return;

      const counted = clusters.get(cluster) ?? { records: new Map(), textLength: 0, dropped: 0 };
      clusters.set(cluster, counted);
      counted.dropped += droppedPatches;
      for (const record of patches) count(counted, record);
    },
    has: (cluster) => clusters.has(cluster),
    take(cluster) {
      const counted = clusters.get(cluster);
      if (!counted) return {};

      clusters.delete(cluster);
      textLength -= counted.textLength;
      return {
        patches: [...counted.records.values()],
        ...(counted.dropped > 0 && { droppedPatches: counted.dropped }),
      };
    },
  };
}
