/**
 * Runs the watches that follow one listing, and confirms that they have delivered every change (see `delivery.ts`). If
 * no confirmation comes, the watches end, and a new listing serves as the proof.
 *
 * | when | it asks for | and if the watch does not reach that version |
 * |---|---|---|
 * | once in each watch | the version of the watch cache | it ends, one watch later |
 * | after another writer's snapshot | the version of etcd | it ends at once, if the list is quick to read again |
 *
 * The version of etcd moves with each change of any resource, so the watch of a list that never changes may never reach
 * it. If such a list is slow to read, the version of the watch cache is accepted after a second without a change.
 *
 * A "version" is a `resourceVersion`. The watch cache is the API server's copy of a resource, which can lag behind
 * etcd: `delivery.ask('cached')` asks for its version, and `ask('stored')` for that of etcd. A bookmark is a watch
 * event that carries only a version.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { eventsSince, type PodApi, presentVersion, readerOf } from '#cluster-client';
import type { JsonObject } from '#engine/values';
import { createDeliveryCheck, type DeliveryOptions } from './delivery.ts';

/** Ends a watch that works, so that the list is read again. */
export class ListAgain extends Error {}

export interface ConfirmedWatchOptions extends Pick<DeliveryOptions, 'listedVersion' | 'now' | 'onConfirmed'> {
  readonly signal: AbortSignal;
  /** The timeout of each watch, after which the API server ends it. */
  readonly seconds: number;
  /** Whether the listing took less than `quickListingMs`, so that listing again is a cheap way to confirm the list. */
  readonly isQuickToList: boolean;
  /** Called when the first watch is open. `confirmNow` asks for a confirmation outside the regular turn. */
  readonly onOpen: (confirmNow: () => void) => void;
  readonly onChange: (object: JsonObject, isDeleted: boolean) => void;
  /** Called when a watch has run its time. It may throw `ListAgain`. */
  readonly onEnd: () => void;
}

/**
 * How far into a watch the regular confirmation is asked for. That must be before the bookmark which kube-apiserver
 * sends two or three seconds before a watch ends.
 */
const ASKING_SHARE = 0.6;
/** A list without a change for so long counts as one that does not change. */
const QUIET_MS = 1_000;

/**
 * Watches a list from `options.listedVersion` on, and reports its changes and confirmations to the callbacks. `path`
 * comes from `pathOf`. It never resolves: it rejects with `ListAgain`, or as `eventsSince` does.
 */
export async function watchConfirmed(api: PodApi, path: string, options: ConfirmedWatchOptions): Promise<void> {
  const { listedVersion, now, seconds, isQuickToList } = options;
  const controller = new AbortController();
  const { signal } = controller;
  const stop = (): void => controller.abort();
  options.signal.throwIfAborted();
  options.signal.addEventListener('abort', stop);

  const delivery = createDeliveryCheck({
    listedVersion,
    now,
    askVersion: (kind) => presentVersion(readerOf(api, signal), path, kind),
    onConfirmed(time, agoMs) {
      if (!signal.aborted) options.onConfirmed(time, agoMs);
    },
  });
  const isAwaitingVersion = (): boolean => delivery.awaitedForMs() !== undefined;
  let changeCount = 0;
  let confirmationTimer: NodeJS.Timeout | undefined;

  /** Schedules this watch's confirmation (first row of the table above). It is skipped if one is still awaited. */
  const scheduleConfirmation = (): void => {
    const ask = (): void => {
      if (!isAwaitingVersion()) void delivery.ask('cached');
    };
    clearTimeout(confirmationTimer);
    confirmationTimer = setTimeout(ask, seconds * 1000 * ASKING_SHARE).unref();
  };

  /** Confirms the list against etcd (second row of the table above). */
  const confirmNow = async (hastenBookmark: () => void): Promise<void> => {
    if (await delivery.ask('stored')) return;
    if (isQuickToList) return controller.abort(new ListAgain());

    // Listing again would be slow. Switch to a short watch, which brings a bookmark sooner, and settle for the version
    // of the watch cache if the list stays quiet.
    const changesBefore = changeCount;
    hastenBookmark();
    await sleep(QUIET_MS, undefined, { ref: false });
    if (changeCount === changesBefore && isAwaitingVersion()) await delivery.ask('cached');
  };

  const events = eventsSince(api, path, listedVersion, {
    signal,
    seconds,
    onDelivered: delivery.onDelivered,
    onOpen(hastenBookmark) {
      scheduleConfirmation();
      options.onOpen(() => {
        if (!signal.aborted) void confirmNow(hastenBookmark);
      });
    },
    onEnd() {
      options.onEnd();
      // A version that has been awaited for the length of a whole watch may never come, so list again.
      if ((delivery.awaitedForMs() ?? 0) >= seconds * 1000) throw new ListAgain();
      scheduleConfirmation();
    },
  });

  try {
    for await (const { type, object } of events) {
      changeCount += 1;
      options.onChange(object, type === 'DELETED');
    }
  } catch (error) {
    // If `confirmNow` has aborted the watch, pass on its reason, so that the mirror does not count a failure.
    throw signal.reason instanceof ListAgain ? signal.reason : error;
  } finally {
    clearTimeout(confirmationTimer);
    options.signal.removeEventListener('abort', stop);
    stop();
  }
}
