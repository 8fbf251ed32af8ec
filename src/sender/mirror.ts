/**
 * A copy of the objects of one query, like an informer of client-go: one listing in pages, and then watches from its `resourceVersion`.
 * It lists again only when the API server no longer has that version (410), or the resource.
 *
 * The copy counts only while it is known to be current. While the API server fails, a reader gets the error, and never an old or a
 * partial copy.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  ClusterError,
  openWatch,
  type PodApi,
  pagesOf,
  pathOf,
  type Query,
  readerOf,
  SNAPSHOT_LIMITS,
  StatusError,
  type WatchEvent,
} from '#authoring/cluster';
import { type JsonObject, order, parseJson, stringAt, stringifyJson } from '#engine/values';
import { cutterFor } from '#fleet/operations/facts/read.ts';
import { FactError, tooLarge } from '#runtime/facts';

export interface MirrorTimes {
  /** A new watch first sends what was missed. It counts as current once it has lasted so long. */
  readonly settleMs: number;
  /** After a failure. */
  readonly retryMs: number;
  /** After a listing that was too large, since each try reads up to the limit. */
  readonly tooLargeRetryMs: number;
}

export const MIRROR_TIMES: MirrorTimes = { settleMs: 250, retryMs: 2_000, tooLargeRetryMs: 60_000 };

/** Waits while a listing or a new watch is under way. Rejects with `ClusterError`, or with `FactError` for a look-up that is too large. */
export type ReadMirror = () => Promise<readonly JsonObject[]>;

interface Copy {
  readonly path: string;
  /** JSON by `<namespace>/<name>`. Text takes a fraction of the memory of objects, and is easy to compare. */
  readonly objects: Map<string, string>;
  /** Characters of all objects. */
  length: number;
  resourceVersion: string;
}

/** Runs until the signal. It calls `onChange` when a kept field changes, and when it begins or stops failing. */
export function startMirror(
  api: PodApi,
  query: Query,
  onChange: () => void,
  signal: AbortSignal,
  times: MirrorTimes = MIRROR_TIMES,
): ReadMirror {
  const cut = cutterFor(query);
  let copy: Copy | undefined;
  let state: 'waiting' | 'current' | Error = 'waiting';
  const readers: (() => void)[] = [];

  const enter = (next: typeof state): void => {
    const isNews = next instanceof Error !== state instanceof Error;
    state = next;
    if (next !== 'waiting') for (const wake of readers.splice(0)) wake();
    if (isNews) onChange();
  };

  /** Returns whether the copy has changed. */
  const put = (into: Copy, object: JsonObject, isDeleted = false): boolean => {
    const key = `${stringAt(object, 'metadata', 'namespace')}/${stringAt(object, 'metadata', 'name')}`;
    const [before, text] = [into.objects.get(key), isDeleted ? undefined : stringifyJson(cut(object))];
    if (text === undefined) into.objects.delete(key);
    else into.objects.set(key, text);
    into.length += (text?.length ?? 0) - (before?.length ?? 0);
    if (query.lookup && into.length > SNAPSHOT_LIMITS.length)
      throw tooLarge(query.lookup, `the fields that policies read have more than ${SNAPSHOT_LIMITS.length / 1e6} MB`);
    return text !== before;
  };

  const list = async (): Promise<Copy> => {
    const listed: Copy = { path: await pathOf(api, query), objects: new Map(), length: 0, resourceVersion: '' };
    for await (const { objects, resourceVersion } of pagesOf(readerOf(api, signal), listed.path)) {
      for (const object of objects) put(listed, object);
      listed.resourceVersion = resourceVersion;
    }
    return listed;
  };

  const apply = (into: Copy, { type, object }: WatchEvent): void => {
    if (type !== 'BOOKMARK' && put(into, object, type === 'DELETED')) onChange();
    into.resourceVersion = stringAt(object, 'metadata', 'resourceVersion');
  };

  /** Resolves when a watch that has worked ends, also by a lost connection. */
  const follow = async (held: Copy): Promise<void> => {
    const from = held.resourceVersion;
    const events = await openWatch(api, held.path, from, signal);
    let hasSettled = false;
    const timer = setTimeout(() => {
      hasSettled = true;
      enter('current');
    }, times.settleMs);
    try {
      for await (const event of events) apply(held, event);
    } catch (error) {
      if (!hasSettled || error instanceof StatusError || error instanceof FactError) throw error;
    } finally {
      clearTimeout(timer);
    }
    if (!hasSettled && held.resourceVersion === from)
      throw new ClusterError('other', `the watch of ${query.resource} ended at once`);
  };

  const turn = async (): Promise<void> => {
    if (!copy) {
      copy = await list();
      enter('current');
      onChange();
    }
    await follow(copy);
    if (state === 'current') enter('waiting');
  };

  const recover = async (error: Error): Promise<void> => {
    const status = error instanceof StatusError ? error.status : undefined;
    // The pages of a listing can expire too. That is a failure like any other, or readers could wait forever.
    const isExpired = status === 410 && copy !== undefined;
    if (status === 410 || status === 404 || error instanceof FactError) copy = undefined;
    enter(isExpired && !(state instanceof Error) ? 'waiting' : error);
    const pause = error instanceof FactError ? times.tooLargeRetryMs : isExpired ? times.settleMs : times.retryMs;
    await sleep(pause, undefined, { signal }).catch(() => undefined);
  };

  const run = async (): Promise<void> => {
    while (!signal.aborted) await turn().catch(recover);
    enter(new ClusterError('other', `the watch of ${query.resource} was stopped`));
  };
  void run();

  return async () => {
    while (state === 'waiting') await new Promise<void>((wake) => readers.push(wake));
    if (state instanceof Error) throw state;
    // INVARIANT: a current mirror has a copy, whose texts are objects
    const sorted = [...(copy as Copy).objects].sort(([a], [b]) => order(a, b));
    return sorted.map(([, text]) => parseJson(text) as JsonObject);
  };
}
