/**
 * A copy of one list, like the reflector of client-go: one listing in pages, and then watches from its `resourceVersion`. While
 * the list fails, the copy keeps its last whole state, and says since when and why.
 *
 * It is stricter than the reflector in one way. That resumes its watch after an API server was down. If etcd was restored meanwhile, the
 * watch starts from a version that the server has not reached, and stays silent. So this lists again after any watch that ends early.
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
  /** The length of a watch, in which the copy is confirmed once. A watch that stalls is noticed half as long after that. */
  readonly watchSeconds: number;
  /** The pause before the next listing, after a listing or a watch has failed. */
  readonly retryMs: number;
  /** A copy counts as failing only after this time, so that one lost connection changes nothing. */
  readonly graceMs: number;
  /** How often a list is read again while namespaces are left out of it. Only that shows whether they fit again. */
  readonly tooLargeRetryMs: number;
  /** How long the first listing may hold up the other lists of the snapshot. */
  readonly firstListingMs: number;
  /** The same for a confirmation that was asked for. */
  readonly confirmMs: number;
  /** A list that was read within this time is read again for such a confirmation, unless its watch is at the newest version. */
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

/** While listings or watches fail, the pause doubles up to so many times `retryMs`. That is 30 seconds, as in client-go. */
const MAX_BACKOFF = 15;
/** The same while the API server is away or a right is missing. That costs it nothing, and reviews wait for the copy. */
const MAX_CHEAP_BACKOFF = 4;

export interface Mirror {
  /** Resolves when the first listing has ended or failed, or after `firstListingMs`. */
  readonly started: Promise<void>;
  state(): ListState;
  /**
   * Asks the API server about the list, unless it has answered at the time `since` or later. Resolves with its answer, or
   * after `confirmMs`. An answer after that counts as a change.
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
  readonly version: string;
  /** When it began, in milliseconds since the epoch. */
  readonly listedAt: number;
  readonly isQuickToList: boolean;
  /** False if it has only confirmed the copy, which needs no new snapshot. */
  readonly isNews: boolean;
}

/** Runs until the signal. */
export function startMirror(api: PodApi, list: FactList, options: MirrorOptions): Mirror {
  const { onChange, budget, signal, now, times = MIRROR_TIMES } = options;
  let tables: readonly ObjectTable[] | undefined;
  let confirmed = { time: now(), monotonicTime: performance.now() };
  let isWatching = false;
  let failure: { readonly error: Error; readonly since: number; readonly at: number } | undefined;
  /** Counts listings for the backoff. A watch that runs until its timeout resets it to 1. */
  let listings = 0;
  /** Listings in a row that have not succeeded. */
  let failedListings = 0;

  /** The list is being read again although its watch worked. */
  let isRelisting = false;

  /** Asks for a confirmation, or ends the pause after a refusal. */
  let askNow = (): void => undefined;
  const confirmation = awaitedConfirmation(times.confirmMs, onChange);

  let endStart = (): void => undefined;
  const started = new Promise<void>((resolve) => {
    endStart = resolve;
    setTimeout(resolve, times.firstListingMs).unref();
  });

  /** After the clock was set back, the noted time would lie in the future, and pass for a confirmation of the present. */
  const confirmedAt = (): number => {
    const { time, monotonicTime } = confirmed;
    if (time > now()) confirmed = { monotonicTime, time: now() - Math.ceil(performance.now() - monotonicTime) };
    return confirmed.time;
  };

  const fail = (error: Error): void => {
    const isNew = failure === undefined;
    failure = { error, since: failure?.since ?? performance.now(), at: now() };
    confirmation.onAnswer(failure.at);
    endStart();
    if (!isNew) return;

    if (isLasting(error) || !tables) onChange();
    else setTimeout(() => failure && onChange(), times.graceMs + 1).unref();
  };

  /** A source that is listing again is not failing. But an error that the server has sent can come again with a later page. */
  const onPage = (): void => {
    if (!failure || !isBrokenConnection(failure.error)) return;
    failure = undefined;
    onChange();
  };

  const listAndWatch = async (): Promise<void> => {
    const [listedAt, startedAt] = [now(), performance.now()];
    failedListings += 1;
    const path = await pathOf(api, list.query);

    let version = '';
    async function* pages(): AsyncGenerator<readonly JsonObject[]> {
      for await (const { objects, resourceVersion } of pagesOf(readerOf(api, signal), path)) {
        version = resourceVersion;
        if (listings <= 1) onPage();
        yield objects;
      }
    }
    const listed = await tablesOf(list, pages(), budget);
    failedListings = 0;
    if (!isRelisting) listings += 1;

    // Readers keep the identity of a table, so that only the differences count as changes.
    const changed = listed.filter((table, index) => tables?.[index]?.replaceBy(table));
    tables ??= listed;
    confirmed = { time: listedAt, monotonicTime: startedAt };
    budget.count(tables);

    const isQuickToList = performance.now() - startedAt < times.quickListingMs;
    await watch(tables, path, { version, listedAt, isQuickToList, isNews: !isRelisting || changed.length > 0 });
  };

  /** It ends only by rejecting. */
  const watch = (into: readonly ObjectTable[], path: string, listing: Listing): Promise<void> =>
    watchConfirmed(api, path, {
      listedVersion: listing.version,
      isQuickToList: listing.isQuickToList,
      seconds: times.watchSeconds,
      signal,
      now,

      // Not before: an account that may list and not watch would have a copy that counts for a moment, again and again.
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
        const isIncomplete = into.some(({ leftOut }) => leftOut.size > 0);
        if (isIncomplete && timeSince(listing.listedAt, now()) >= times.tooLargeRetryMs) throw new ListAgain();
      },
    });

  const recover = async (error: Error): Promise<void> => {
    const wasWatching = isWatching;
    isWatching = false;
    budget.release(list.parts);
    budget.count(tables ?? []);

    // An API server restarts, a connection is cut, or a version expires. It counts as a failure only if it happens again.
    const isExpired = error instanceof StatusError && error.status === 410;
    const isOrdinary = error instanceof WatchEnded || isExpired || isBrokenConnection(error);
    isRelisting = error instanceof ListAgain;
    if (isRelisting || (isOrdinary && wasWatching && listings === 1)) return;
    fail(error);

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
