/**
 * Collects what policies object to, and writes it to the store in batches. Equal violations are one with a count: a
 * controller that is denied tries again and again.
 *
 * **News** is what should reach the store soon: a violation, or a policy's first match. A batch without any has only
 * counts, and waits for `QUIET_PAUSE_MS`.
 *
 * **Bounds.** An instance writes every 20 seconds for a cluster, and a batch has room for some text. All instances
 * together write at most `VIOLATION_SLOTS` batches for one hour of a cluster (`batch-keys.ts`). In a crowded hour,
 * the counts of repetitions wait for a later batch. A new violation that finds no key is dropped. What is dropped is
 * counted, and a later batch has the number.
 *
 * **Frozen instances.** Lambda may never run an instance again, so there a new record is written before the response,
 * and only the counts of repetitions wait. That too is bounded (`write-allowance.ts`). The batch that reaches the bound
 * is marked as `throttled`, because nothing may be left to say that later records were lost.
 *
 * **Patches** go along with any batch, and only the first of its kind in an hour is news. A frozen instance does not
 * hurry for them during a review, except once in `QUIET_PAUSE_MS`: they wait for another batch, or for a call that no
 * user waits for, such as a sender's (`isUnhurried`). A batch that has no other news may take only some of the hour's
 * keys.
 *
 * Each write belongs to the request that begins it: on Workers, a request must not wait for a promise of another one.
 * Elsewhere, `flush` does.
 */

import { MINUTE_MS, timeSince } from '#engine/values';
import { withoutGeneratedName } from '#runtime/bundle';
import { type BatchKeys, createBatchKeys, type RecordStore } from './batch-keys.ts';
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
  readonly store: RecordStore;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Whether nothing runs after a response. */
  readonly isFrozen: boolean;
  /** Whether `flush` may wait for a write that a request has begun. */
  readonly sharesWrites?: boolean | undefined;
  /** Called when a batch was dropped, with the number of its violations. */
  readonly onLoss: (cluster: string, count: number, message: string) => void;
}

export interface ViolationLog {
  add(cluster: string, review: ReviewRecord): void;
  /** Whether a cluster's batch has more than bare counts: news or patches. */
  hasRecords(cluster: string): boolean;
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
const QUIET_PAUSE_MS = 10 * MINUTE_MS;
/** The most clusters that one call catches up on. */
const MAX_CATCH_UP = 8;

/** The message of a loss that a bound has caused, and not the store. */
export const HOUR_IS_FULL = 'the hour has no room for more';

/** The options of a log, and what it keeps between requests. */
interface LogParts extends Omit<ViolationLogOptions, 'store'> {
  readonly batches: PendingBatches;
  readonly patches: PendingPatches;
  readonly keys: BatchKeys;
  /** The violations that the store is known to have for an hour. */
  readonly stored: StoredRecords;
  /** The writes that are under way. Empty without `sharesWrites`. */
  readonly writes: Set<Promise<void>>;
}

/**
 * Creates the log of one instance. It writes nothing by itself: the caller follows `add` with `settle`, calls `catchUp`
 * on a frozen instance, and `flush` before the instance ends.
 *
 * It keeps an entry for each cluster for good, so `add` must not get names that a caller can make up.
 */
export function createViolationLog({ store, now, isFrozen, sharesWrites, onLoss }: ViolationLogOptions): ViolationLog {
  const batches = createPendingBatches(now);
  const stored = createStoredRecords();
  const patches = createPendingPatches();
  const keys = createBatchKeys(store, isFrozen);
  const parts: LogParts = { keys, now, isFrozen, sharesWrites, onLoss, batches, patches, stored, writes: new Set() };

  return {
    add: (cluster, review) => collectReview(parts, cluster, review),
    hasRecords: (cluster) => batches.byCluster.get(cluster)?.hasNews === true || patches.has(cluster),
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
  // Reports recognise the violations of one request by their time.
  const time = now();
  for (const violation of violationsOf(review)) {
    const key = JSON.stringify(withoutGeneratedName(violation));
    const isNew = !stored.has(cluster, key, now());
    batches.count(pending, key, { time: new Date(time).toISOString(), ...violation, count: 1 }, isNew);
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
  if (!pending || awaitsRoom(parts, cluster, pending)) return;

  const hasNews = pending.hasNews || (!isFrozen && patches.hasNews(cluster));
  const pauseMs = untilDueMs(pending, hasNews, now);
  // Bare counts are written at the start of a call. That must not make the patch of the same call wait.
  const hasDuePatch = patches.has(cluster) && timeSince(pending.recordsWrittenAt, now()) >= QUIET_PAUSE_MS;
  if (pauseMs <= 0 || (isFrozen && (isUrgent(pending) || hasDuePatch))) return writeBatch(parts, cluster, pending);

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
    return (
      isWaiting && pending.reviews > 0 && untilDueMs(pending, hasNews, now) <= 0 && !awaitsRoom(parts, cluster, pending)
    );
  });

  const chosen = overdue.slice(0, MAX_CATCH_UP);
  await Promise.all(chosen.map(([cluster, pending]) => writeBatch(parts, cluster, pending)));
}

/** Writes the batch of each cluster as its last one, whether it is due or not (`ViolationLog.flush`). */
async function writeAll(parts: LogParts): Promise<void> {
  const batches = [...parts.batches.byCluster];
  const lastWrites = batches.map(([cluster, pending]) => storeBatch(parts, cluster, pending, true));
  await Promise.all([...parts.writes, ...lastWrites]);
}

/** Stores a batch for a request, and lets `flush` wait for that. */
async function writeBatch(parts: LogParts, cluster: string, pending: PendingBatch): Promise<void> {
  const write = storeBatch(parts, cluster, pending);
  if (parts.sharesWrites) parts.writes.add(write);
  await write;
  parts.writes.delete(write);
}

/**
 * Ends a cluster's batch and stores it, unless it has no review. With `isLast`, it may take any key of the hour. If it
 * is not stored, its counts and patches go to the next batch. So do its violations if the hour has them already.
 * Otherwise they are lost, and `onLoss` is called.
 *
 * The batch is taken before the first `await`, so a review that comes during the write belongs to the next one.
 */
async function storeBatch(parts: LogParts, cluster: string, pending: PendingBatch, isLast = false): Promise<void> {
  const { batches, patches, keys, stored, now, isFrozen, onLoss } = parts;
  if (pending.reviews === 0) return;
  if (isFrozen && isUrgent(pending)) pending.allowance.spend();

  const time = now();
  if (pending.hasNews || patches.has(cluster)) pending.recordsWrittenAt = time;

  const violations = [...pending.violations];
  const newViolations = violations.filter(([key]) => !stored.has(cluster, key, time)).map(([, violation]) => violation);
  const kind = patches.has(cluster) && !pending.hasNews ? 'only patches' : 'usual';
  const batch = {
    ...batches.take(pending),
    ...patches.take(cluster),
    ...(pending.allowance.isEmpty() && { throttled: 1 }),
  };

  const lose = (message: string): void => {
    patches.giveBack(cluster, batch);
    onLoss(cluster, giveBack(pending, batch), message);
  };

  try {
    const result = await keys.put({ cluster, time, batch, newViolations, kind: isLast ? 'last' : kind });
    if (result === 'full') return lose(HOUR_IS_FULL);

    for (const [key] of violations) stored.add(cluster, key, time);
    if (result === 'stored') return;

    patches.giveBack(cluster, batch);
    giveBack(pending, { ...batch, violations: [] });
    for (const [key, violation] of violations) batches.count(pending, key, violation, false);
  } catch (error) {
    lose(error instanceof Error ? error.message : String(error));
  }
}

/** Whether a batch waits for the next hour or for a new violation, because the present hour is crowded. */
function awaitsRoom({ keys, now }: LogParts, cluster: string, pending: PendingBatch): boolean {
  return !pending.hasNewViolation && keys.isCrowded(cluster, now());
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
