/**
 * Collects each cluster's counts and violations until `violation-log.ts` writes them, within a limit for each batch and
 * one for all batches together.
 */
import { joinRecords, type Violation, type ViolationBatch } from '#runtime/bundle';
import { createWriteAllowance, type WriteAllowance } from './write-allowance.ts';

/** Characters of the violations in one batch, before compression. */
const MAX_BATCH_TEXT = 200_000;
/** Characters of the violations of all clusters. A Worker has 128 MB for everything. */
const MAX_TEXT = 4_000_000;

/**
 * What was collected for one cluster since its last batch. A cluster keeps the same object for good, so a request may
 * hold it while it waits. Times are in milliseconds since the epoch.
 */
export interface PendingBatch {
  reviews: number;
  dropped: number;
  /** By policy. One that was written before stays, with 0. */
  readonly matched: Map<string, number>;
  /** By everything that tells violations apart. */
  violations: Map<string, Violation>;
  /** Characters of the keys of `violations`. */
  textLength: number;
  /** It has a violation, a policy's first match, or the dropped violations of a batch that was not written. */
  hasNews: boolean;
  /** Some of the news is not in the store yet. */
  hasNewRecord: boolean;
  /** When the last batch was taken, whether or not the store then accepted it. */
  writtenAt: number;
  /** A request waits until then to write. Later it may be gone, so this is a time and not a flag. */
  awaitedUntil: number;
  readonly allowance: WriteAllowance;
}

export interface PendingBatches {
  /** The batch of each cluster that has had a review. Each later `open` changes this same map. */
  readonly byCluster: ReadonlyMap<string, PendingBatch>;
  /** Returns a cluster's batch, which is created at the first call. */
  open(cluster: string): PendingBatch;
  /**
   * Adds a violation to the batch, or joins it with the one that has the same `key`. The length of the key stands for
   * its size. Without room, it is only counted as dropped.
   */
  count(collected: PendingBatch, key: string, violation: Violation): void;
  /** Returns what was collected, frees its room, and begins the next batch in the same object. */
  take(collected: PendingBatch): ViolationBatch;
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
      const collected = byCluster.get(cluster) ?? nothingCollected(now);
      byCluster.set(cluster, collected);
      return collected;
    },

    count(collected, key, violation) {
      const known = collected.violations.get(key);
      const fits = collected.textLength + key.length <= MAX_BATCH_TEXT && textLength + key.length <= MAX_TEXT;
      if (known) collected.violations.set(key, joinRecords(known, violation));
      else if (fits) {
        collected.violations.set(key, violation);
        collected.textLength += key.length;
        textLength += key.length;
      } else collected.dropped += 1;
      collected.hasNews = true;
    },

    take(collected) {
      const { reviews, dropped, matched, violations } = collected;
      const counted = new Map([...matched].filter(([, times]) => times > 0));
      for (const policy of counted.keys()) matched.set(policy, 0);

      textLength -= collected.textLength;
      const empty = {
        reviews: 0,
        dropped: 0,
        violations: new Map(),
        textLength: 0,
        hasNews: false,
        hasNewRecord: false,
      };
      Object.assign(collected, { ...empty, writtenAt: now(), awaitedUntil: Number.NEGATIVE_INFINITY });
      return { reviews, dropped, matched: counted, violations: [...violations.values()] };
    },
  };
}

/**
 * Carries the counts of a batch that was not written over to the next one. Its violations are lost, and count as
 * dropped. Returns their number.
 */
export function giveBack(collected: PendingBatch, { reviews, dropped, matched, violations }: ViolationBatch): number {
  const lost = violations.reduce((sum, violation) => sum + violation.count, 0);
  collected.reviews += reviews;
  collected.dropped += dropped + lost;
  collected.hasNews ||= collected.dropped > 0;
  for (const [policy, times] of matched) addMatches(collected, policy, times);
  return lost;
}

/** Adds to a policy's count of matches. Returns whether it matched for the first time. */
export function addMatches({ matched }: PendingBatch, policy: string, times: number): boolean {
  const before = matched.get(policy);
  matched.set(policy, (before ?? 0) + times);
  return before === undefined;
}

/** Returns the first batch of a cluster. It counts as written infinitely long ago, so it is due at once. */
function nothingCollected(now: () => number): PendingBatch {
  return {
    reviews: 0,
    dropped: 0,
    matched: new Map(),
    violations: new Map(),
    textLength: 0,
    hasNews: false,
    hasNewRecord: false,
    writtenAt: Number.NEGATIVE_INFINITY,
    awaitedUntil: Number.NEGATIVE_INFINITY,
    allowance: createWriteAllowance(now),
  };
}
