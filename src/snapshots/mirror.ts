/**
 * A copy of the objects of one query, like the reflector of client-go: one listing in pages, and then watches from its `resourceVersion`.
 * The copy counts only while it is known to be current. Otherwise a reader gets the error, and never an old or a partial copy.
 *
 * It is stricter than the reflector in one way. That resumes its watch after an API server was down. If etcd was restored meanwhile, the
 * watch starts from a version that the server has not reached, and stays silent. So this lists again after any watch that ends early.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import {
  ClusterError,
  eventsSince,
  hasCode,
  type PodApi,
  pagesOf,
  pathOf,
  type Query,
  readerOf,
  SNAPSHOT_LIMITS,
  StatusError,
  WatchEnded,
} from '#cluster-client';
import { type JsonObject, order, parseJson, stringAt, stringifyJson } from '#engine/values';
import { FactError, matchesAnySelector, tooLarge } from '#runtime/facts';
import { backoffMs, isBrokenConnection, retryAfterOf } from '#runtime/retry';
import { cutterFor } from './read.ts';

export interface MirrorTimes {
  /** The API server ends each watch after this time, which confirms the copy. A watch that stalls is noticed half as long after that. */
  readonly watchSeconds: number;
  /** The pause before the next listing, after a listing or a watch has failed. */
  readonly retryMs: number;
  /** The pause after a listing that was too large. It is longer, because each attempt reads up to the limit. */
  readonly tooLargeRetryMs: number;
}

export const MIRROR_TIMES: MirrorTimes = { watchSeconds: 10, retryMs: 2_000, tooLargeRetryMs: 60_000 };

/** While listings or watches fail, the pause doubles up to so many times `retryMs`. That is 30 seconds, as in client-go. */
const MAX_BACKOFF = 15;
/** The same while the API server is away or a right is missing. That costs it nothing, and reviews wait for the copy. */
const MAX_CHEAP_BACKOFF = 4;

export interface Mirror {
  /** Waits while a listing is under way. Rejects with `ClusterError`, or with `FactError` for a look-up that is too large. */
  read(): Promise<readonly JsonObject[]>;
  /** What `read` gives from now on has every change before this time, in milliseconds since the epoch. */
  confirmedAt(): number;
}

export interface MirrorOptions {
  /** Called when a kept field changes, and when the mirror begins or stops failing. */
  readonly onChange: () => void;
  readonly signal: AbortSignal;
  readonly now: () => number;
  readonly times?: MirrorTimes | undefined;
}

interface Copy {
  readonly path: string;
  /** JSON by `<namespace>/<name>`. Text takes a fraction of the memory of objects, and is easy to compare. */
  readonly objects: Map<string, string>;
  /** The total length of the texts in `objects`, in characters. */
  length: number;
  resourceVersion: string;
}

/** Runs until the signal. */
export function startMirror(api: PodApi, query: Query, options: MirrorOptions): Mirror {
  const { onChange, signal, now, times = MIRROR_TIMES } = options;
  const cut = cutterFor(query);
  let state: 'waiting' | Copy | Error = 'waiting';
  let confirmedAt = now();
  /** Counts listings for the backoff. A watch that runs until its timeout resets it to 1. */
  let listings = 0;
  /** Listings in a row that have not succeeded. */
  let failedListings = 0;
  const readers: (() => void)[] = [];

  const enter = (next: typeof state): void => {
    const isNews = next !== 'waiting' && !(next instanceof Error && state instanceof Error);
    state = next;
    if (next !== 'waiting') for (const wake of readers.splice(0)) wake();
    if (isNews) onChange();
  };

  /** Returns whether the copy has changed. */
  const put = (into: Copy, object: JsonObject, isDeleted = false): boolean => {
    const key = `${stringAt(object, 'metadata', 'namespace')}/${stringAt(object, 'metadata', 'name')}`;
    const isKept = !isDeleted && matchesAnySelector(object, query.anySelector);
    const [before, text] = [into.objects.get(key), isKept ? stringifyJson(cut(object)) : undefined];
    if (text === undefined) into.objects.delete(key);
    else into.objects.set(key, text);
    into.length += (text?.length ?? 0) - (before?.length ?? 0);
    if (query.lookup && into.length > SNAPSHOT_LIMITS.length)
      throw tooLarge(query.lookup, `the fields that policies read have more than ${SNAPSHOT_LIMITS.length / 1e6} MB`);
    return text !== before;
  };

  const list = async (): Promise<Copy> => {
    confirmedAt = now();
    failedListings += 1;
    const listed: Copy = { path: await pathOf(api, query), objects: new Map(), length: 0, resourceVersion: '' };
    for await (const { objects, resourceVersion } of pagesOf(readerOf(api, signal), listed.path)) {
      for (const object of objects) put(listed, object);
      listed.resourceVersion = resourceVersion;
    }
    failedListings = 0;
    listings += 1;
    return listed;
  };

  /** It ends only by rejecting. */
  const follow = async (copy: Copy): Promise<void> => {
    const events = eventsSince(api, copy.path, copy.resourceVersion, {
      signal,
      seconds: times.watchSeconds,
      // Not before: an account that may list and not watch would have a copy that counts for a moment, again and again.
      onOpen: () => enter(copy),
      onConfirmed(agoMs) {
        confirmedAt = now() - agoMs;
        listings = 1;
      },
    });
    for await (const { type, object } of events) if (put(copy, object, type === 'DELETED')) onChange();
  };

  const recover = async (error: Error): Promise<void> => {
    // An API server restarts, or a version expires. Once in a row that is no failure, and readers wait for the next listing.
    const isOrdinary = error instanceof WatchEnded || (error instanceof StatusError && error.status === 410);
    const wasCurrent = state !== 'waiting' && !(state instanceof Error);
    if (isOrdinary && wasCurrent && listings === 1) return enter('waiting');
    enter(error);

    const isCheap = failedListings > 0 && (isBrokenConnection(error) || hasCode(error, 'forbidden', 'not-served'));
    const backoff = { firstMs: times.retryMs, longestMs: times.retryMs * (isCheap ? MAX_CHEAP_BACKOFF : MAX_BACKOFF) };
    const pause =
      error instanceof FactError
        ? times.tooLargeRetryMs
        : backoffMs(backoff, failedListings || listings, retryAfterOf(error));
    await sleep(pause, undefined, { signal }).catch(() => undefined);
  };

  const run = async (): Promise<void> => {
    while (!signal.aborted) await list().then(follow).catch(recover);
    enter(new ClusterError('other', `the watch of ${query.resource} was stopped`));
  };
  void run();

  return {
    confirmedAt: () => confirmedAt,
    async read() {
      while (state === 'waiting') await new Promise<void>((wake) => readers.push(wake));
      if (state instanceof Error) throw state;
      const sorted = [...state.objects].sort(([a], [b]) => order(a, b));
      // INVARIANT: the texts are objects
      return sorted.map(([, text]) => parseJson(text) as JsonObject);
    },
  };
}
