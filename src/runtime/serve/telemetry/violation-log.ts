/**
 * Collects what policies object to, and writes it to the store in batches. Equal violations are one with a count: a
 * controller that is denied tries again and again.
 *
 * **Bounds.** An instance writes every 20 seconds for a cluster, and a batch has room for some text. All instances
 * together write at most `VIOLATION_SLOTS` batches for one hour of a cluster: a batch takes a free key at random, and
 * without one it is dropped. What is dropped is counted, and a later batch has the number.
 *
 * **Frozen instances.** Lambda may never run an instance again, so there a new record is written before the response,
 * and only the counts of repetitions wait. That too is bounded (`write-allowance.ts`). The batch that reaches the bound
 * is marked as `throttled`, because nothing may be left to say that later records were lost.
 *
 * **Patches** go along with any batch, and only the first of its kind in an hour is news.
 * A frozen instance never writes for them during a review: without another batch
 * they wait for a call that no user waits for, such as a sender's. A batch that has no other news may take only some of
 * the hour's keys.
 *
 * Only plain values are kept between requests, and each write belongs to the request that begins it: on Workers, a
 * request must not wait for a promise of another one.
 */

import { timeSince } from '#engine/values';
import {
  type BundleStore,
  encodeViolations,
  joinRecords,
  VIOLATION_SLOTS,
  type Violation,
  type ViolationBatch,
  violationsKey,
  withoutGeneratedName,
} from '#runtime/bundle';
import { createPendingPatches } from './pending-patches.ts';
import { type ReviewRecord, violationsOf } from './review-records.ts';
import { createStoredRecords } from './stored-records.ts';
import { createWriteAllowance, type WriteAllowance } from './write-allowance.ts';

export interface ViolationLogOptions {
  readonly store: Pick<BundleStore, 'putIfAbsent'>;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Whether nothing runs after a response. */
  readonly isFrozen: boolean;
  /** Called when a batch was dropped, with the number of its violations. */
  readonly onLoss: (cluster: string, count: number, message: string) => void;
}

export interface ViolationLog {
  add(cluster: string, review: ReviewRecord): void;
  /**
   * Writes a cluster's batch if it is due. If it has news but is not due yet, an instance that is not frozen waits
   * until then, unless another request already does. Never rejects.
   */
  settle(cluster: string): Promise<void>;
  /**
   * Writes the overdue news of some clusters. A frozen instance has no timers, so each of its calls does that. Patches
   * count as news only with `isUnhurried`. Never rejects.
   */
  catchUp(isUnhurried?: boolean): Promise<void>;
  /** Writes everything now. Never rejects. */
  flush(): Promise<void>;
}

/** The pause between two batches. Workers let work go on for 30 seconds after a response. */
const PAUSE_MS = 20_000;
/** The pause without news: a violation, or a policy that matches for the first time. */
const QUIET_PAUSE_MS = 10 * 60_000;
/** Characters of the violations in one batch, before compression. */
const MAX_BATCH_TEXT = 200_000;
/** Characters of the violations of all clusters. A Worker has 128 MB for everything. */
const MAX_TEXT = 4_000_000;
/**
 * How many keys a batch tries. A Worker has few calls to spare. Frozen instances write more, so fewer keys are free.
 */
const MAX_ATTEMPTS = { running: 5, frozen: 12 };
/** The keys of an hour that a batch with only patches may take. One instance needs at most 180. */
const PATCH_SLOTS = VIOLATION_SLOTS / 4;
/** The most clusters that one call catches up on. */
const MAX_CATCH_UP = 8;

/** The message of a loss that a bound has caused, and not the store. */
export const HOUR_IS_FULL = 'the hour has no room for more';

/** What was collected for one cluster since its last batch. */
interface PendingBatch {
  reviews: number;
  dropped: number;
  /** By policy. One that was written before stays, with 0. */
  readonly matched: Map<string, number>;
  /** By everything that tells violations apart. */
  violations: Map<string, Violation>;
  textLength: number;
  hasNews: boolean;
  /** Some of the news is no repetition of what is stored. */
  hasNewRecord: boolean;
  writtenAt: number;
  /** A request waits until then to write. Later it may be gone, so this is a time and not a flag. */
  awaitedUntil: number;
  readonly allowance: WriteAllowance;
}

export function createViolationLog({ store, now, isFrozen, onLoss }: ViolationLogOptions): ViolationLog {
  const clusters = new Map<string, PendingBatch>();
  const stored = createStoredRecords();
  const patches = createPendingPatches();
  let textLength = 0;

  /** Adds a violation to the batch, or joins it with an equal one. Without room, it is only counted as dropped. */
  const count = (collected: PendingBatch, key: string, violation: Violation): void => {
    const known = collected.violations.get(key);
    const fits = collected.textLength + key.length <= MAX_BATCH_TEXT && textLength + key.length <= MAX_TEXT;
    if (known) collected.violations.set(key, joinRecords(known, violation));
    else if (fits) {
      collected.violations.set(key, violation);
      collected.textLength += key.length;
      textLength += key.length;
    } else collected.dropped += 1;
    collected.hasNews = true;
  };

  /** Ends a batch and begins the next one. */
  const take = (collected: PendingBatch): ViolationBatch => {
    const { reviews, dropped, matched, violations } = collected;
    const counted = new Map([...matched].filter(([, times]) => times > 0));
    for (const policy of counted.keys()) matched.set(policy, 0);
    textLength -= collected.textLength;
    const empty = { reviews: 0, dropped: 0, violations: new Map(), textLength: 0, hasNews: false, hasNewRecord: false };
    Object.assign(collected, { ...empty, writtenAt: now(), awaitedUntil: Number.NEGATIVE_INFINITY });
    return { reviews, dropped, matched: counted, violations: [...violations.values()] };
  };

  /**
   * Carries the counts of a batch that was not written over to the next one. Its violations are lost, and count as
   * dropped. Returns their number.
   */
  const giveBack = (collected: PendingBatch, { reviews, dropped, matched, violations }: ViolationBatch): number => {
    const lost = violations.reduce((sum, violation) => sum + violation.count, 0);
    collected.reviews += reviews;
    collected.dropped += dropped + lost;
    collected.hasNews ||= collected.dropped > 0;
    for (const [policy, times] of matched) addMatches(collected, policy, times);
    return lost;
  };

  /** Stores a batch under a random one of the hour's first `slots` keys. False if all that it tried are taken. */
  const putBatch = async (cluster: string, time: number, batch: ViolationBatch, slots: number): Promise<boolean> => {
    const bytes = await encodeViolations(batch);
    for (let attempt = 0; attempt < MAX_ATTEMPTS[isFrozen ? 'frozen' : 'running']; attempt++) {
      const slot = String(Math.floor(Math.random() * slots)).padStart(4, '0');
      if ((await store.putIfAbsent(violationsKey(cluster, time, slot), bytes)).kind === 'stored') return true;
    }
    return false;
  };

  /** Ends a cluster's batch and stores it. With `isLast`, a batch of only patches may take any key of the hour. */
  const write = async (cluster: string, collected: PendingBatch, isLast = false): Promise<void> => {
    if (collected.reviews === 0) return;
    if (isFrozen && isUrgent(collected)) collected.allowance.spend();

    const time = now();
    const keys = [...collected.violations.keys()];
    const slots = patches.has(cluster) && !collected.hasNews && !isLast ? PATCH_SLOTS : VIOLATION_SLOTS;
    const batch = {
      ...take(collected),
      ...patches.take(cluster),
      ...(collected.allowance.isEmpty() && { throttled: 1 }),
    };
    const failure = await putBatch(cluster, time, batch, slots).then(
      (isStored) => (isStored ? undefined : HOUR_IS_FULL),
      (error: unknown) => (error instanceof Error ? error.message : String(error)),
    );

    if (failure !== undefined) {
      patches.giveBack(cluster, batch);
      onLoss(cluster, giveBack(collected, batch), failure);
    } else if (isFrozen) for (const key of keys) stored.add(cluster, key, time);
  };

  const untilDueMs = ({ writtenAt }: PendingBatch, hasNews: boolean): number =>
    (hasNews ? PAUSE_MS : QUIET_PAUSE_MS) - timeSince(writtenAt, now());

  return {
    add(cluster, review) {
      const collected = clusters.get(cluster) ?? nothingCollected(now);
      clusters.set(cluster, collected);

      for (const policy of review.matched) {
        const isFirstMatch = addMatches(collected, policy, 1);
        collected.hasNews ||= isFirstMatch;
        collected.hasNewRecord ||= isFirstMatch;
      }
      if (review.dryRun) return;

      collected.reviews += 1;
      collected.dropped += review.moreDecisions ?? 0;
      for (const violation of violationsOf(review)) {
        const key = JSON.stringify(withoutGeneratedName(violation));
        count(collected, key, { time: new Date(now()).toISOString(), ...violation, count: 1 });
        collected.hasNewRecord ||= !stored.has(cluster, key, now());
      }
      patches.add(cluster, review, now());
    },
    async settle(cluster) {
      const collected = clusters.get(cluster);
      if (!collected) return;

      const hasNews = collected.hasNews || (!isFrozen && patches.hasNews(cluster));
      const pauseMs = untilDueMs(collected, hasNews);
      if (pauseMs <= 0 || (isFrozen && isUrgent(collected))) return write(cluster, collected);
      if (isFrozen || !hasNews || collected.awaitedUntil >= now()) return;

      collected.awaitedUntil = now() + pauseMs;
      await elapsed(pauseMs);
      await write(cluster, collected);
    },
    async catchUp(isUnhurried = false) {
      const overdue = [...clusters].filter(([cluster, collected]) => {
        const hasNews = collected.hasNews || (isUnhurried && patches.hasNews(cluster));
        const isWaiting = hasNews || (isUnhurried && patches.has(cluster));
        return isWaiting && collected.reviews > 0 && untilDueMs(collected, hasNews) <= 0;
      });
      await Promise.all(overdue.slice(0, MAX_CATCH_UP).map(([cluster, collected]) => write(cluster, collected)));
    },
    async flush() {
      await Promise.all([...clusters].map(([cluster, collected]) => write(cluster, collected, true)));
    },
  };
}

/** Whether a frozen instance writes before its response, ahead of the regular pace. */
function isUrgent({ hasNewRecord, allowance, violations }: PendingBatch): boolean {
  if (hasNewRecord) return !allowance.isEmpty();
  return allowance.hasSpare() && [...violations.values()].some(({ action }) => action === 'Deny' || action === 'Error');
}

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

/** Adds to a policy's count of matches. Returns whether it matched for the first time. */
function addMatches({ matched }: PendingBatch, policy: string, times: number): boolean {
  const before = matched.get(policy);
  matched.set(policy, (before ?? 0) + times);
  return before === undefined;
}

/** Waits, without keeping a process alive. */
function elapsed(milliseconds: number): Promise<void> {
  return new Promise((resolve) => {
    AbortSignal.timeout(Math.ceil(milliseconds)).addEventListener('abort', () => resolve(), { once: true });
  });
}
