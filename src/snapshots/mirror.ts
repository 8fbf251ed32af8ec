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
import type { ObjectTable } from './table.ts';

export interface MirrorTimes {
  /** The length of each watch, in which the copy is confirmed once. A stall is noticed after 1.5 times this. */
  readonly watchSeconds: number;
  /** The pause before the next listing, after a listing or a watch has failed. */
  readonly retryMs: number;
  /** A copy counts as failing only after this time, so that one lost connection changes nothing. */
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

/** Starts a mirror of `list`. It lists, watches and retries in the background until `options.signal` aborts. */
export function startMirror(api: PodApi, list: FactList, options: MirrorOptions): Mirror {
  const { onChange, budget, signal, now, times = MIRROR_TIMES } = options;
  let tables: readonly ObjectTable[] | undefined;
  /** The tables have every change before this moment, by the wall clock and by `performance.now()`. */
  let confirmed = { time: now(), monotonicTime: performance.now() };
  let isWatching = false;
  /** The latest error. `since` is when failing began, by `performance.now()`. `at` is the last failure, by `now()`. */
  let failure: { readonly error: Error; readonly since: number; readonly at: number } | undefined;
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

  let endStart = (): void => undefined;
  const started = new Promise<void>((resolve) => {
    endStart = resolve;
    setTimeout(resolve, times.firstListingMs).unref();
  });

  /**
   * Returns when the copy was last confirmed, in milliseconds since the epoch. After the clock was set back, the noted
   * time can lie in the future, and would pass for a fresh confirmation. It is then recomputed from the monotonic
   * clock.
   */
  const confirmedAt = (): number => {
    const { time, monotonicTime } = confirmed;
    if (time > now()) confirmed = { monotonicTime, time: now() - Math.ceil(performance.now() - monotonicTime) };
    return confirmed.time;
  };

  /**
   * Records a failure, and releases whoever waits for the mirror. The first failure of a series is announced at once if
   * it is lasting or there is no copy yet, and otherwise only if the mirror still fails after `graceMs`.
   */
  const fail = (error: Error): void => {
    const isNew = failure === undefined;
    failure = { error, since: failure?.since ?? performance.now(), at: now() };
    confirmation.onAnswer(failure.at);
    endStart();
    if (!isNew) return;

    if (isLasting(error) || !tables) onChange();
    else setTimeout(() => failure && onChange(), times.graceMs + 1).unref();
  };

  /**
   * Clears the failure of a broken connection when a page arrives: a source that is listing again is not failing. An
   * error that the server has sent stays, because it can come again with a later page.
   */
  const onPage = (): void => {
    if (!failure || !isBrokenConnection(failure.error)) return;
    failure = undefined;
    onChange();
  };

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
        if (listings <= 1) onPage();
        yield objects;
      }
    }
    const listed = await tablesOf(list, pages(), budget);
    failedListings = 0;
    if (!isRelisting) listings += 1;

    // Update the existing tables in place. Their users know them by identity, so only the differences count as changes.
    const changed = listed.filter((table, index) => tables?.[index]?.replaceBy(table));
    tables ??= listed;
    confirmed = { time: listedAt, monotonicTime: startedAt };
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
        [isWatching, failure, askNow] = [true, undefined, confirmNow];
        confirmation.onAnswer(confirmedAt());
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
        confirmed = { time, monotonicTime: performance.now() - agoMs };
        confirmation.onAnswer(confirmedAt());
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

    // It is normal that an API server restarts, a connection is cut, or a version expires. If that ends a watch, list
    // again at once. It counts as a failure only if it happens again before a watch has run its full time.
    const isExpired = error instanceof StatusError && error.status === 410;
    const isOrdinary = error instanceof WatchEnded || isExpired || isBrokenConnection(error);
    isRelisting = error instanceof ListAgain;
    if (isRelisting || (isOrdinary && wasWatching && listings === 1)) return;
    fail(error);

    // Back off. After a lasting error, a request for a confirmation ends the pause early.
    const isCheap = failedListings > 0 && (isBrokenConnection(error) || isLasting(error));
    const backoff = { firstMs: times.retryMs, longestMs: times.retryMs * (isCheap ? MAX_CHEAP_BACKOFF : MAX_BACKOFF) };
    const pause = backoffMs(backoff, failedListings || listings, retryAfterOf(error));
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
      // A list that the server fails to give keeps its backoff, and reports by itself when it works again.
      if (failure && !isLasting(failure.error)) return;
      if ((failure?.at ?? confirmedAt()) < since) await confirmation.waitFor(since, askNow);
    },

    state() {
      const isPastGrace = failure && performance.now() - failure.since >= times.graceMs;
      const error = failure && (isPastGrace || isLasting(failure.error) || !tables) ? failure.error : undefined;
      return { list, tables, confirmedAt: confirmedAt(), error, failedAt: failure?.at };
    },
  };
}
