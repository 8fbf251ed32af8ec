/**
 * Collects each cluster's counts and violations until `violation-log.ts` writes them, within a limit for each batch and
 * one for all batches together.
 *
 * A batch with "news" is written after a short pause, and one with only counts after a long one. `hasNewRecord` matters
 * only where the platform freezes instances, as Lambda does: it makes the write happen before the response.
 */
import { joinRecords, type Violation, type ViolationBatch } from '#runtime/bundle';
import { createWriteAllowance, type WriteAllowance } from './write-allowance.ts';

/** Characters of the violations in one batch, before compression. */
const MAX_BATCH_TEXT = 200_000;
/** Characters of the violations of all clusters. A Worker has 128 MB for everything. */
const MAX_TOTAL_TEXT = 4_000_000;
/** Repetitions of stored violations may fill this share of both limits. The rest is for new ones. */
const REPETITION_SHARE = 0.75;

/**
 * What was collected for one cluster since its last batch. A cluster keeps the same object for good, so a request may
 * hold it while it waits. Times are in milliseconds since the epoch.
 */
export interface PendingBatch {
  reviews: number;
  /** The violations that are only counted: they had no room, or their batch could not be written. */
  dropped: number;
  /** How many reviews each policy has matched. After a write it stays with 0, so that its next match is no news. */
  readonly matched: Map<string, number>;
  /** The violations, by everything that tells them apart. */
  violations: Map<string, Violation>;
  /** Characters of the keys of `violations`. */
  textLength: number;
  /** Whether it has a violation, a policy's first match, or the dropped violations of a batch that was not written. */
  hasNews: boolean;
  /** Whether it has a policy's first match, or a violation not known to be in the store. */
  hasNewRecord: boolean;
  /** Whether it has a violation not known to be in the store. Only then is it written in a crowded hour. */
  hasNewViolation: boolean;
  /** When the last batch was taken, whether or not the store then accepted it. */
  writtenAt: number;
  /** The same for the last batch with more than bare counts. At first, when the cluster's first review came. */
  recordsWrittenAt: number;
  /** A request waits until then to write. Later it may be gone, so this is a time and not a flag. */
  awaitedUntil: number;
  /** Limits how often a write happens before the response. */
  readonly allowance: WriteAllowance;
}

export interface PendingBatches {
  /** The batch of each cluster that has had a review. Each later `open` changes this same map. */
  readonly byCluster: ReadonlyMap<string, PendingBatch>;
  /** Returns a cluster's batch, which is created at the first call. */
  open(cluster: string): PendingBatch;
  /**
   * Adds a violation to the batch, or joins it with the one that has the same `key`. The length of the key stands for
   * its size. Without room, it is only counted as dropped. `isNew` is false if the store has it for this hour.
   */
  count(pending: PendingBatch, key: string, violation: Violation, isNew: boolean): void;
  /** Returns what was collected, frees its room, and begins the next batch in the same object. */
  take(pending: PendingBatch): ViolationBatch;
}

/**
 * Creates an empty set of batches. `now` gives milliseconds since the epoch.
 *
 * Only `count` and `take` may change a batch's `violations` and `textLength`, because they also keep the sum over all
 * clusters.
 */
export function createPendingBatches(now: () => number): PendingBatches {
  const byCluster = new Map<string, PendingBatch>();
  let textLength = 0;

  return {
    byCluster,

    open(cluster) {
      const pending = byCluster.get(cluster) ?? emptyBatch(now);
      byCluster.set(cluster, pending);
      return pending;
    },

    count(pending, key, violation, isNew) {
      const known = pending.violations.get(key);
      const share = isNew ? 1 : REPETITION_SHARE;
      const fits =
        pending.textLength + key.length <= share * MAX_BATCH_TEXT && textLength + key.length <= share * MAX_TOTAL_TEXT;

      if (known) {
        pending.violations.set(key, joinRecords(known, violation));
      } else if (fits) {
        pending.violations.set(key, violation);
        pending.textLength += key.length;
        textLength += key.length;
      } else {
        pending.dropped += violation.count;
      }

      pending.hasNews = true;
      pending.hasNewRecord ||= isNew;
      pending.hasNewViolation ||= isNew;
    },

    take(pending) {
      const { reviews, dropped, matched, violations } = pending;
      const counted = new Map([...matched].filter(([, times]) => times > 0));
      for (const policy of counted.keys()) matched.set(policy, 0);

      textLength -= pending.textLength;
      pending.reviews = 0;
      pending.dropped = 0;
      pending.violations = new Map();
      pending.textLength = 0;
      pending.hasNews = false;
      pending.hasNewRecord = false;
      pending.hasNewViolation = false;
      pending.writtenAt = now();
      pending.awaitedUntil = Number.NEGATIVE_INFINITY;

      return { reviews, dropped, matched: counted, violations: [...violations.values()] };
    },
  };
}

/**
 * Carries the counts of a batch that was not written over to the next one. Its violations are lost, and count as
 * dropped. Returns their number.
 */
export function giveBack(pending: PendingBatch, { reviews, dropped, matched, violations }: ViolationBatch): number {
  const lost = violations.reduce((sum, violation) => sum + violation.count, 0);
  pending.reviews += reviews;
  pending.dropped += dropped + lost;
  pending.hasNews ||= pending.dropped > 0;
  for (const [policy, times] of matched) addMatches(pending, policy, times);
  return lost;
}

/** Adds to a policy's count of matches. Returns whether it matched for the first time. */
export function addMatches({ matched }: PendingBatch, policy: string, times: number): boolean {
  const before = matched.get(policy);
  matched.set(policy, (before ?? 0) + times);
  return before === undefined;
}

/** Returns the first batch of a cluster. It counts as written infinitely long ago, so it is due at once. */
function emptyBatch(now: () => number): PendingBatch {
  return {
    reviews: 0,
    dropped: 0,
    matched: new Map(),
    violations: new Map(),
    textLength: 0,
    hasNews: false,
    hasNewRecord: false,
    hasNewViolation: false,
    writtenAt: Number.NEGATIVE_INFINITY,
    recordsWrittenAt: now(),
    awaitedUntil: Number.NEGATIVE_INFINITY,
    allowance: createWriteAllowance(now),
  };
}
