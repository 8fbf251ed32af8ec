/**
 * A mirror is an in-memory copy of one list, like the reflector of client-go: one listing in pages, and then watches
 * from its `resourceVersion`. While the list fails, the copy keeps its last whole state, and says since when and why.
 *
 * Unlike the reflector, it lists again after any watch that ends early. The reflector resumes its watch after an API
 * server was down. If etcd was restored meanwhile, that watch starts from a version that the server has not reached,
 * and stays silent.
 *
 * The copy is "confirmed" for a time once it is proved to have every change before that time: by a listing that began
 * then, or by its watch (`confirmed-watch.ts`). `merge.ts` trusts that time, so it must never be set without such
 * proof. An error is "lasting" if a retry would fail in the same way, as for a missing right (`isLasting`).
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { confirmingReader, type PodApi, pagesOf, pathOf, readerOf } from '#cluster-client';
import { type JsonObject, timeSince } from '#engine/values';
import type { Budget } from './budget.ts';
import { type AwaitedConfirmation, awaitedConfirmation, type ConfirmedTime, confirmedTime } from './confirmation.ts';
import { ListAgain, watchConfirmed } from './confirmed-watch.ts';
import { isLasting } from './contents.ts';
import { type ListState, tablesOf } from './listing.ts';
import type { FactList } from './lists.ts';
import { type Attempts, isOrdinaryEnd, pauseAfter } from './mirror-backoff.ts';
import { createMirrorFailure, type MirrorFailure } from './mirror-failure.ts';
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

/** What the steps of one mirror share. `listAndWatch` and `recover` take turns, and only they change the state. */
interface RunningMirror extends MirrorOptions {
  readonly api: PodApi;
  readonly list: FactList;
  readonly times: MirrorTimes;
  readonly confirmedAt: ConfirmedTime;
  readonly confirmation: AwaitedConfirmation;
  readonly failure: MirrorFailure;
  readonly attempts: Attempts;
  /** Resolves `Mirror.started`. */
  readonly endStart: () => void;

  /** The copy: one table for each part of the list. Absent until a listing has succeeded. */
  tables: readonly ObjectTable[] | undefined;
  isWatching: boolean;
  /** The list is being read again although its watch worked. */
  isRelisting: boolean;
  /** During a watch, asks for a confirmation. After a lasting error, ends the pause before the next listing. */
  askNow: () => void;
}

/**
 * Starts a mirror of `list`. It lists, watches and retries in the background until `options.signal` aborts, and then
 * releases its tables from the budget. An error of the API server is never thrown: it shows in `state()`.
 */
export function startMirror(api: PodApi, list: FactList, options: MirrorOptions): Mirror {
  const { onChange, now, times = MIRROR_TIMES } = options;
  const confirmedAt = confirmedTime(now);
  const confirmation = awaitedConfirmation(times.confirmMs, onChange);
  const { started, endStart } = startWait(times.firstListingMs);

  const failure = createMirrorFailure({
    graceMs: times.graceMs,
    now,
    hasCopy: () => mirror.tables !== undefined,
    // A failure is an answer too, so it releases whoever waits for the mirror.
    onFailure(time) {
      confirmation.onAnswer(time);
      endStart();
    },
    onChange,
  });

  const mirror: RunningMirror = {
    ...options,
    api,
    list,
    times,
    confirmedAt,
    confirmation,
    failure,
    endStart,
    attempts: { listings: 0, failedListings: 0 },
    tables: undefined,
    isWatching: false,
    isRelisting: false,
    askNow: () => undefined,
  };
  void runUntilAborted(mirror);

  return {
    started,
    isWatching: () => mirror.isWatching,
    confirm: (since) => confirmSince(mirror, since),
    state() {
      const error = failure.visibleError();
      return { list, tables: mirror.tables, confirmedAt: confirmedAt.get(), error, failedAt: failure.current()?.at };
    },
  };
}

async function runUntilAborted(mirror: RunningMirror): Promise<void> {
  while (!mirror.signal.aborted) await listAndWatch(mirror).catch((error: Error) => recover(mirror, error));

  mirror.budget.release(mirror.list.parts);
  mirror.endStart();
}

/** Reads the whole list into the tables, and then watches it. It ends only by rejecting. */
async function listAndWatch(mirror: RunningMirror): Promise<void> {
  const { api, list, budget, signal, now, times, attempts } = mirror;
  const listedAt = now();
  const monotonicStart = performance.now();

  // The listing counts as failed until its last page is read.
  attempts.failedListings += 1;
  const path = await pathOf(api, list.query);

  let version = '';
  async function* pages(): AsyncGenerator<readonly JsonObject[]> {
    for await (const { objects, resourceVersion } of pagesOf(confirmingReader(readerOf(api, signal)), path)) {
      version = resourceVersion;
      // A page shows that the connection is back, but not that a watch will last.
      const keepsLosingWatches = attempts.listings > 1;
      if (!keepsLosingWatches) mirror.failure.onPage();
      yield objects;
    }
  }
  const listed = await tablesOf(list, pages(), budget);
  attempts.failedListings = 0;
  if (!mirror.isRelisting) attempts.listings += 1;

  // Update the existing tables in place. Writers know them by identity, so only the differences count as changes.
  const changedTables = listed.filter((table, index) => mirror.tables?.[index]?.replaceBy(table));
  mirror.tables ??= listed;
  mirror.confirmedAt.set(listedAt, monotonicStart);
  budget.count(mirror.tables);

  const isQuickToList = performance.now() - monotonicStart < times.quickListingMs;
  const isNews = !mirror.isRelisting || changedTables.length > 0;
  await watchInto(mirror, mirror.tables, path, { version, listedAt, isQuickToList, isNews });
}

/** Applies the changes that follow `listing` to the tables. It ends only by rejecting. */
function watchInto(
  mirror: RunningMirror,
  tables: readonly ObjectTable[],
  path: string,
  listing: Listing,
): Promise<void> {
  const { api, budget, signal, now, times, confirmedAt, confirmation } = mirror;

  return watchConfirmed(api, path, {
    listedVersion: listing.version,
    isQuickToList: listing.isQuickToList,
    seconds: times.watchSeconds,
    signal,
    now,

    // The failure is cleared when the watch opens, not when the listing ends. Otherwise an account that may list but
    // not watch would have a copy that counts as working for a moment, again and again.
    onOpen(confirmNow) {
      mirror.isWatching = true;
      mirror.failure.clear();
      mirror.askNow = confirmNow;

      // The listing is a confirmation. If a snapshot waits for a later one, ask for that.
      confirmation.onAnswer(confirmedAt.get());
      if (confirmation.isAwaited()) confirmNow();

      mirror.endStart();
      if (listing.isNews) mirror.onChange();
    },

    onChange(object, isDeleted) {
      const changedTables = tables.filter((table) => table.put(object, isDeleted));
      if (changedTables.length === 0) return;

      budget.enforce();
      mirror.onChange();
    },

    onConfirmed(time, agoMs) {
      confirmedAt.set(time, performance.now() - agoMs);
      confirmation.onAnswer(confirmedAt.get());
    },

    onEnd() {
      mirror.attempts.listings = 1;

      // Only a new listing shows whether the namespaces that were left out fit again.
      const isIncomplete = tables.some(({ leftOut }) => leftOut.size > 0);
      if (isIncomplete && timeSince(listing.listedAt, now()) >= times.tooLargeRetryMs) throw new ListAgain();
    },
  });
}

/** Handles the error that ended a listing or a watch. Resolves when the next listing should begin. */
async function recover(mirror: RunningMirror, error: Error): Promise<void> {
  const { list, budget, signal, times, attempts } = mirror;
  const wasWatching = mirror.isWatching;
  mirror.isWatching = false;

  // A listing that failed halfway has left its own tables in the budget. Count the copy again in their place.
  budget.release(list.parts);
  budget.count(mirror.tables ?? []);

  // If an ordinary error ends a watch, list again at once. It counts as a failure only if it happens again before a
  // watch has run its full time.
  const isFirstLostWatch = isOrdinaryEnd(error) && wasWatching && attempts.listings === 1;
  mirror.isRelisting = error instanceof ListAgain;
  if (mirror.isRelisting || isFirstLostWatch) return;
  mirror.failure.record(error);

  // Back off. After a lasting error, a request for a confirmation ends the pause early.
  const pauseMs = pauseAfter(error, attempts, times.retryMs);
  const asked = new Promise<void>((resolve) => {
    if (isLasting(error)) mirror.askNow = resolve;
  });
  await Promise.race([asked, sleep(pauseMs, undefined, { signal }).catch(() => undefined)]);
}

/** Waits for an answer of the API server dated `since` or later (`Mirror.confirm`). A lasting error is an answer. */
async function confirmSince(mirror: RunningMirror, since: number): Promise<void> {
  // After any other error the mirror keeps its backoff, and calls `onChange` when it works again.
  const failure = mirror.failure.current();
  if (failure && !isLasting(failure.error)) return;

  const answeredAt = failure?.at ?? mirror.confirmedAt.get();
  if (answeredAt < since) await mirror.confirmation.waitFor(since, mirror.askNow);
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
