/**
 * Collects what policies object to, and writes it to the store in batches. Equal violations are one with a count: a
 * controller that is denied tries again and again.
 *
 * **News** is what should reach the store soon: a violation, or a policy's first match. A batch without any has only
 * counts, and waits for `QUIET_PAUSE_MS`.
 *
 * **Bounds.** An instance writes every 20 seconds for a cluster, and a batch has room for some text. All instances
 * together write at most `VIOLATION_SLOTS` batches for one hour of a cluster: a batch takes a free key at random, and
 * without one it is dropped. What is dropped is counted, and a later batch has the number.
 *
 * **Frozen instances.** Lambda may never run an instance again, so there a new record is written before the response,
 * and only the counts of repetitions wait. That too is bounded (`write-allowance.ts`). The batch that reaches the bound
 * is marked as `throttled`, because nothing may be left to say that later records were lost.
 *
 * **Patches** go along with any batch, and only the first of its kind in an hour is news. A frozen instance does not
 * hurry for them during a review: they wait for another batch, or for a call that no user waits for, such as a sender's
 * (`isUnhurried`). A batch that has no other news may take only some of the hour's keys.
 *
 * Only plain values are kept between requests, and each write belongs to the request that begins it: on Workers, a
 * request must not wait for a promise of another one.
 */

import { timeSince } from '#engine/values';
import {
  type BundleStore,
  encodeViolations,
  VIOLATION_SLOTS,
  type ViolationBatch,
  violationsKey,
  withoutGeneratedName,
} from '#runtime/bundle';
import {
  addMatches,
  createPendingBatches,
  giveBack,
  type PendingBatch,
  type PendingBatches,
} from './pending-batches.ts';
import { createPendingPatches, type PendingPatches } from './pending-patches.ts';
import { type ReviewRecord, violationsOf } from './review-records.ts';
import { createStoredRecords, type StoredRecords } from './stored-records.ts';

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

/** The options of a log, and what it keeps between requests. */
interface LogParts extends ViolationLogOptions {
  readonly batches: PendingBatches;
  readonly patches: PendingPatches;
  /** Filled only by a frozen instance, which does not hurry for a record that it has stored in this hour. */
  readonly stored: StoredRecords;
}

/**
 * Creates the log of one instance. It writes nothing by itself: the caller follows `add` with `settle`, calls `catchUp`
 * on a frozen instance, and `flush` before the instance ends.
 *
 * It keeps an entry for each cluster for good, so `add` must not get names that a caller can make up.
 */
export function createViolationLog({ store, now, isFrozen, onLoss }: ViolationLogOptions): ViolationLog {
  const batches = createPendingBatches(now);
  const stored = createStoredRecords();
  const patches = createPendingPatches();
  const parts: LogParts = { store, now, isFrozen, onLoss, batches, patches, stored };

  return {
    add: (cluster, review) => collectReview(parts, cluster, review),
    settle: (cluster) => writeWhenDue(parts, cluster),
    catchUp: (isUnhurried = false) => writeOverdue(parts, isUnhurried),
    flush: () => writeAll(parts),
  };
}

/** Collects a review's matches, violations and patches for its cluster. Of a dry run, only the matches count. */
function collectReview({ batches, patches, stored, now }: LogParts, cluster: string, review: ReviewRecord): void {
  const pending = batches.open(cluster);

  for (const policy of review.matched) {
    const isFirstMatch = addMatches(pending, policy, 1);
    pending.hasNews ||= isFirstMatch;
    pending.hasNewRecord ||= isFirstMatch;
  }
  if (review.dryRun) return;

  pending.reviews += 1;
  pending.dropped += review.moreDecisions ?? 0;
  for (const violation of violationsOf(review)) {
    const key = JSON.stringify(withoutGeneratedName(violation));
    batches.count(pending, key, { time: new Date(now()).toISOString(), ...violation, count: 1 });
    pending.hasNewRecord ||= !stored.has(cluster, key, now());
  }
  patches.add(cluster, review, now());
}

/**
 * Writes a cluster's batch if its pause is over, or if it is urgent on a frozen instance (`ViolationLog.settle`). On an
 * instance that is not frozen, the first request that finds news waits out the rest of `PAUSE_MS`, and then writes.
 */
async function writeWhenDue(parts: LogParts, cluster: string): Promise<void> {
  const { batches, patches, now, isFrozen } = parts;
  const pending = batches.byCluster.get(cluster);
  if (!pending) return;

  const hasNews = pending.hasNews || (!isFrozen && patches.hasNews(cluster));
  const pauseMs = untilDueMs(pending, hasNews, now);
  if (pauseMs <= 0 || (isFrozen && isUrgent(pending))) return writeBatch(parts, cluster, pending);

  const isAnotherRequestWaiting = pending.awaitedUntil >= now();
  if (isFrozen || !hasNews || isAnotherRequestWaiting) return;

  pending.awaitedUntil = now() + pauseMs;
  await sleepUnreferenced(pauseMs);
  await writeBatch(parts, cluster, pending);
}

/**
 * Writes up to `MAX_CATCH_UP` batches whose pause is over (`ViolationLog.catchUp`). A batch must have news, or with
 * `isUnhurried` it may have only patches.
 */
async function writeOverdue(parts: LogParts, isUnhurried: boolean): Promise<void> {
  const { batches, patches, now } = parts;
  const overdue = [...batches.byCluster].filter(([cluster, pending]) => {
    const hasNews = pending.hasNews || (isUnhurried && patches.hasNews(cluster));
    const isWaiting = hasNews || (isUnhurried && patches.has(cluster));
    return isWaiting && pending.reviews > 0 && untilDueMs(pending, hasNews, now) <= 0;
  });

  const chosen = overdue.slice(0, MAX_CATCH_UP);
  await Promise.all(chosen.map(([cluster, pending]) => writeBatch(parts, cluster, pending)));
}

/** Writes the batch of each cluster as its last one, whether it is due or not (`ViolationLog.flush`). */
async function writeAll(parts: LogParts): Promise<void> {
  const batches = [...parts.batches.byCluster];
  await Promise.all(batches.map(([cluster, pending]) => writeBatch(parts, cluster, pending, true)));
}

/**
 * Ends a cluster's batch and stores it, unless it has no review. With `isLast`, a batch of only patches may take any
 * key of the hour. If it cannot be stored, its counts and patches go to the next batch, and `onLoss` is called.
 *
 * The batch is taken before the first `await`, so a review that comes during the write belongs to the next one.
 */
async function writeBatch(parts: LogParts, cluster: string, pending: PendingBatch, isLast = false): Promise<void> {
  const { batches, patches, stored, now, isFrozen, onLoss } = parts;
  if (pending.reviews === 0) return;
  if (isFrozen && isUrgent(pending)) pending.allowance.spend();

  const time = now();
  const keys = [...pending.violations.keys()];
  const isOnlyForPatches = patches.has(cluster) && !pending.hasNews;
  const slots = isOnlyForPatches && !isLast ? PATCH_SLOTS : VIOLATION_SLOTS;
  const batch = {
    ...batches.take(pending),
    ...patches.take(cluster),
    ...(pending.allowance.isEmpty() && { throttled: 1 }),
  };
  const failure = await putBatch(parts, cluster, time, batch, slots).then(
    (isStored) => (isStored ? undefined : HOUR_IS_FULL),
    (error: unknown) => (error instanceof Error ? error.message : String(error)),
  );

  if (failure !== undefined) {
    patches.giveBack(cluster, batch);
    onLoss(cluster, giveBack(pending, batch), failure);
  } else if (isFrozen) {
    for (const key of keys) stored.add(cluster, key, time);
  }
}

/**
 * Stores a batch under a random one of the first `slots` keys of the hour of `time` (milliseconds since the epoch).
 * Resolves to false if all keys that it has tried are taken. Rejects if the store fails.
 */
async function putBatch(
  { store, isFrozen }: LogParts,
  cluster: string,
  time: number,
  batch: ViolationBatch,
  slots: number,
): Promise<boolean> {
  const bytes = await encodeViolations(batch);
  for (let attempt = 0; attempt < MAX_ATTEMPTS[isFrozen ? 'frozen' : 'running']; attempt++) {
    const slot = String(Math.floor(Math.random() * slots)).padStart(4, '0');
    if ((await store.putIfAbsent(violationsKey(cluster, time, slot), bytes)).kind === 'stored') return true;
  }
  return false;
}

/** Returns the milliseconds until the pause after a cluster's last batch is over; 0 or less if it is. */
function untilDueMs({ writtenAt }: PendingBatch, hasNews: boolean, now: () => number): number {
  return (hasNews ? PAUSE_MS : QUIET_PAUSE_MS) - timeSince(writtenAt, now());
}

/**
 * Whether a frozen instance writes before its response, ahead of the regular pace. It does so for a new record while
 * any allowance is left, and for a repeated denial or error only while little of that is spent.
 */
function isUrgent({ hasNewRecord, allowance, violations }: PendingBatch): boolean {
  if (hasNewRecord) return !allowance.isEmpty();
  return allowance.hasSpare() && [...violations.values()].some(({ action }) => action === 'Deny' || action === 'Error');
}

/** Waits, without keeping a process alive. */
function sleepUnreferenced(milliseconds: number): Promise<void> {
  return new Promise((resolve) => {
    AbortSignal.timeout(Math.ceil(milliseconds)).addEventListener('abort', () => resolve(), { once: true });
  });
}
