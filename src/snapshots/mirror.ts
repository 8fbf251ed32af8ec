/**
 * A mirror is an in-memory copy of one list, like the reflector of client-go: one listing in pages, and then watches
 * from its `resourceVersion`. While the list fails, the copy keeps its last whole state, and says since when and why.
 *
 * Unlike the reflector, it lists again after any watch that ends early. The reflector resumes its watch after an API
 * server was down. If etcd was restored meanwhile, that watch starts from a version that the server has not reached,
 * and stays silent.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { type PodApi, pagesOf, pathOf, readerOf, StatusError, WatchEnded } from '#cluster-client';
import { type JsonObject, timeSince } from '#engine/values';
import { backoffMs, isBrokenConnection, retryAfterOf } from '#runtime/retry';
import type { Budget } from './budget.ts';
import { awaitedConfirmation } from './confirmation.ts';
import { ListAgain, watchConfirmed } from './confirmed-watch.ts';
import { isLasting } from './contents.ts';
import { type ListState, tablesOf } from './listing.ts';
import type { FactList } from './lists.ts';
import { createMirrorFailure } from './mirror-failure.ts';
import type { ObjectTable } from './table.ts';

export interface MirrorTimes {
  /** The length of each watch, in which the copy is confirmed once. A stall is noticed after 1.5 times this. */
  readonly watchSeconds: number;
  /** The pause before the next listing, after a listing or a watch has failed. */
  readonly retryMs: number;
  /**
   * A copy counts as failing only after this time, so that one lost connection changes nothing. `GRACE_MS` in
   * `fleet/operations/facts/send.ts` is the same time for a sender without mirrors.
   */
  readonly graceMs: number;
  /** How often a list is read again while namespaces are left out of it. Only that shows whether they fit again. */
  readonly tooLargeRetryMs: number;
  /** How long the first listing may hold up the other lists of the snapshot. */
  readonly firstListingMs: number;
  /** How long a confirmation that was asked for may hold up the snapshot. */
  readonly confirmMs: number;
  /**
   * A list that took less than this to read is cheap to read again. So if a confirmation is asked for and its watch is
   * not at the newest version, it is listed again at once.
   */
  readonly quickListingMs: number;
}

export const MIRROR_TIMES: MirrorTimes = {
  watchSeconds: 10,
  retryMs: 2_000,
  graceMs: 4_000,
  tooLargeRetryMs: 60_000,
  firstListingMs: 20_000,
  confirmMs: 4_000,
  quickListingMs: 1_000,
};

/** While listings or watches fail, the pause doubles up to this multiple of `retryMs`: 30 seconds, as in client-go. */
const MAX_BACKOFF = 15;
/**
 * The lower multiple for listings that fail because the API server is unreachable, or for a lasting reason such as a
 * missing right. Such a retry costs the server nothing, and reviews wait for the copy.
 */
const MAX_CHEAP_BACKOFF = 4;

export interface Mirror {
  /** Resolves when the first listing has ended or failed, or after `firstListingMs`. */
  readonly started: Promise<void>;
  /** Returns the copy as it is now. A passing failure shows as `error` only after `graceMs`, or if there is no copy. */
  state(): ListState;
  /**
   * Asks the API server to confirm the copy, unless it has answered at the time `since` (milliseconds since the epoch)
   * or later. Resolves with its answer, or after `confirmMs`. An answer that comes later calls `onChange`.
   */
  confirm(since: number): Promise<void>;
  /** Whether changes arrive now. */
  isWatching(): boolean;
}

export interface MirrorOptions {
  /** Called when a kept field changes, and when the mirror begins or stops failing. */
  readonly onChange: () => void;
  readonly budget: Budget;
  readonly signal: AbortSignal;
  readonly now: () => number;
  readonly times?: MirrorTimes | undefined;
}

interface Listing {
  /** The `resourceVersion` of the list, from which the watch starts. */
  readonly version: string;
  /** When it began, in milliseconds since the epoch. */
  readonly listedAt: number;
  readonly isQuickToList: boolean;
  /** False if it was a relisting that only confirmed the copy and found no change. No new snapshot is needed then. */
  readonly isNews: boolean;
}

/**
 * Starts a mirror of `list`. It lists, watches and retries in the background until `options.signal` aborts, and then
 * releases its tables from the budget. An error of the API server is never thrown: it shows in `state()`.
 *
 * The loop is `listAndWatch`, then `recover`, and again. Only one of them runs at a time, and each leaves the variables
 * below for the other.
 */
export function startMirror(api: PodApi, list: FactList, options: MirrorOptions): Mirror {
  const { onChange, budget, signal, now, times = MIRROR_TIMES } = options;
  /** The copy: one table for each part of the list. Absent until a listing has succeeded. */
  let tables: readonly ObjectTable[] | undefined;
  const confirmed = confirmedTime(now);
  let isWatching = false;
  /** Counts listings for the backoff. A watch that runs until its timeout resets it to 1. */
  let listings = 0;
  /** Listings in a row that have not succeeded. */
  let failedListings = 0;

  /** The list is being read again although its watch worked. */
  let isRelisting = false;

  /**
   * Hurries the mirror. While it watches, this asks for a confirmation. After a lasting error, such as a missing right,
   * it ends the pause before the next listing.
   */
  let askNow = (): void => undefined;
  const confirmation = awaitedConfirmation(times.confirmMs, onChange);

  const { started, endStart } = startWait(times.firstListingMs);
  const failure = createMirrorFailure({
    graceMs: times.graceMs,
    now,
    hasCopy: () => tables !== undefined,
    // A failure is an answer too, so it releases whoever waits for the mirror.
    onFailure(time) {
      confirmation.onAnswer(time);
      endStart();
    },
    onChange,
  });

  /** Reads the whole list into the tables, and then watches it. It ends only by rejecting. */
  const listAndWatch = async (): Promise<void> => {
    const [listedAt, startedAt] = [now(), performance.now()];

    // The listing counts as failed until its last page is read.
    failedListings += 1;
    const path = await pathOf(api, list.query);

    let version = '';
    async function* pages(): AsyncGenerator<readonly JsonObject[]> {
      for await (const { objects, resourceVersion } of pagesOf(readerOf(api, signal), path)) {
        version = resourceVersion;
        // With more listings, the watches keep breaking, and a page does not show that this has stopped.
        if (listings <= 1) failure.onPage();
        yield objects;
      }
    }
    const listed = await tablesOf(list, pages(), budget);
    failedListings = 0;
    if (!isRelisting) listings += 1;

    // Update the existing tables in place. Their users know them by identity, so only the differences count as changes.
    const changed = listed.filter((table, index) => tables?.[index]?.replaceBy(table));
    tables ??= listed;
    confirmed.set(listedAt, startedAt);
    budget.count(tables);

    const isQuickToList = performance.now() - startedAt < times.quickListingMs;
    await watch(tables, path, { version, listedAt, isQuickToList, isNews: !isRelisting || changed.length > 0 });
  };

  /** Applies the changes that follow `listing` to the tables. It ends only by rejecting. */
  const watch = (into: readonly ObjectTable[], path: string, listing: Listing): Promise<void> =>
    watchConfirmed(api, path, {
      listedVersion: listing.version,
      isQuickToList: listing.isQuickToList,
      seconds: times.watchSeconds,
      signal,
      now,

      // The failure is cleared when the watch opens, not when the listing ends. Otherwise an account that may list but
      // not watch would have a copy that counts as working for a moment, again and again.
      onOpen(confirmNow) {
        isWatching = true;
        failure.clear();
        askNow = confirmNow;

        confirmation.onAnswer(confirmed.get());
        if (confirmation.isAwaited()) confirmNow();
        endStart();
        if (listing.isNews) onChange();
      },

      onChange(object, isDeleted) {
        const changed = into.filter((table) => table.put(object, isDeleted));
        if (changed.length === 0) return;
        budget.enforce();
        onChange();
      },

      onConfirmed(time, agoMs) {
        confirmed.set(time, performance.now() - agoMs);
        confirmation.onAnswer(confirmed.get());
      },

      onEnd() {
        listings = 1;

        // Only a new listing shows whether the namespaces that were left out fit again.
        const isIncomplete = into.some(({ leftOut }) => leftOut.size > 0);
        if (isIncomplete && timeSince(listing.listedAt, now()) >= times.tooLargeRetryMs) throw new ListAgain();
      },
    });

  /** Handles the error that ended a listing or a watch. Resolves when the next listing should begin. */
  const recover = async (error: Error): Promise<void> => {
    const wasWatching = isWatching;
    isWatching = false;

    // A listing that failed halfway has left its own tables in the budget. Count the copy again in their place.
    budget.release(list.parts);
    budget.count(tables ?? []);

    // If an ordinary error ends a watch, list again at once. It counts as a failure only if it happens again before a
    // watch has run its full time.
    const isOrdinary = isOrdinaryEnd(error);
    isRelisting = error instanceof ListAgain;
    if (isRelisting || (isOrdinary && wasWatching && listings === 1)) return;
    failure.record(error);

    // Back off. After a lasting error, a request for a confirmation ends the pause early.
    const pause = pauseAfter(error, { listings, failedListings }, times.retryMs);
    const asked = new Promise<void>((resolve) => {
      if (isLasting(error)) askNow = resolve;
    });
    await Promise.race([asked, sleep(pause, undefined, { signal }).catch(() => undefined)]);
  };

  const run = async (): Promise<void> => {
    while (!signal.aborted) await listAndWatch().catch(recover);
    budget.release(list.parts);
    endStart();
  };
  void run();

  return {
    started,
    isWatching: () => isWatching,

    async confirm(since) {
      const failing = failure.current();
      // A list that the server fails to give keeps its backoff, and reports by itself when it works again.
      if (failing && !isLasting(failing.error)) return;
      if ((failing?.at ?? confirmed.get()) < since) await confirmation.waitFor(since, askNow);
    },

    state() {
      const error = failure.visibleError();
      return { list, tables, confirmedAt: confirmed.get(), error, failedAt: failure.current()?.at };
    },
  };
}

/** The moment before which the tables have every change. */
interface ConfirmedTime {
  /** Returns the moment in milliseconds since the epoch. It never lies in the future. */
  get(): number;
  /** Notes the moment by both clocks: in milliseconds since the epoch, and by `performance.now()`. */
  set(time: number, monotonicTime: number): void;
}

/**
 * Keeps the time at which a copy was last confirmed, beginning with the present.
 *
 * After the clock was set back, the noted time can lie in the future, and would pass for a fresh confirmation. It is
 * then recomputed from the monotonic clock.
 */
function confirmedTime(now: () => number): ConfirmedTime {
  let confirmed = { time: now(), monotonicTime: performance.now() };

  return {
    get() {
      const { time, monotonicTime } = confirmed;
      if (time > now()) confirmed = { monotonicTime, time: now() - Math.ceil(performance.now() - monotonicTime) };
      return confirmed.time;
    },
    set(time, monotonicTime) {
      confirmed = { time, monotonicTime };
    },
  };
}

/**
 * Begins the wait for a mirror's first listing. `started` resolves at the first call of `endStart`, or after
 * `timeoutMs`. The timer does not keep a process alive.
 */
function startWait(timeoutMs: number): { readonly started: Promise<void>; readonly endStart: () => void } {
  let endStart = (): void => undefined;
  const started = new Promise<void>((resolve) => {
    endStart = resolve;
    setTimeout(resolve, timeoutMs).unref();
  });
  return { started, endStart };
}

/** Whether an error is one that a healthy cluster has too: a restart, a cut connection, or an expired version. */
function isOrdinaryEnd(error: Error): boolean {
  const isExpired = error instanceof StatusError && error.status === 410;
  return error instanceof WatchEnded || isExpired || isBrokenConnection(error);
}

/**
 * Returns the milliseconds to wait after `error` before the next listing. The pause begins at `retryMs`, and doubles
 * with each of the `failedListings` in a row. If there is none, it was the watch that failed, and the pause doubles
 * with each of the `listings` since a watch last ran its full time. A `Retry-After` of the server counts too.
 */
function pauseAfter(
  error: Error,
  { listings, failedListings }: { readonly listings: number; readonly failedListings: number },
  retryMs: number,
): number {
  const isCheap = failedListings > 0 && (isBrokenConnection(error) || isLasting(error));
  const backoff = { firstMs: retryMs, longestMs: retryMs * (isCheap ? MAX_CHEAP_BACKOFF : MAX_BACKOFF) };
  return backoffMs(backoff, failedListings || listings, retryAfterOf(error));
}
