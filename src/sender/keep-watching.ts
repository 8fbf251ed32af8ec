/**
 * A watch that is opened again whenever it ends. The API server ends each one after some minutes.
 *
 * It only wakes a loop of `loops.ts`, which then reads the objects itself. So it passes on no objects, and a needless
 * `onChange` costs just one turn. The watches that keep copies of facts are in `snapshots/mirror.ts`.
 */

import type { ClusterClient, Query } from '#cluster-client';
import { timeSince } from '#engine/values';
import type { Fleet } from '#fleet/operations/for-sender.ts';
import { backoffMs, retryAfterOf } from '#runtime/retry';

/** The least time between the starts of two watches. A watch that lasts this long counts as working. */
const REOPEN_MS = 2_000;
/**
 * The pause between attempts while watches fail. A Pod's client lists before it watches, and calls `onChange` if that
 * works. So while only the watch fails, the sender polls at this rate.
 */
const FAILURE_BACKOFF = { firstMs: 10_000, longestMs: 10_000 };
/** A pause is slept in steps of this length, so that the signal ends it soon. */
const POLL_MS = 50;
/**
 * How many watches in a row must fail before that is reported. One is normal: the API server restarts, or a resource
 * version expires.
 */
const FAILURES_IN_A_ROW = 2;

/**
 * Watches `query` in the background until the signal, and calls `onChange` for its changes. Returns a function that
 * tells why the watch keeps failing, or `undefined` if it does not.
 */
export function keepWatching(
  fleet: Fleet,
  client: ClusterClient,
  query: Query,
  onChange: () => void,
  signal: AbortSignal,
): () => string | undefined {
  let openedAt = fleet.now();
  let isOpen = false;
  /** The messages of the last watches that failed in a row, at most `FAILURES_IN_A_ROW`. */
  let failures: readonly string[] = [];

  const hasWorked = (): boolean => isOpen && timeSince(openedAt, fleet.now()) >= REOPEN_MS;
  const repeatedFailure = (): string | undefined =>
    failures.length < FAILURES_IN_A_ROW || hasWorked()
      ? undefined
      : `the watch of ${query.resource} keeps failing: ${failures.at(-1)}`;

  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      openedAt = fleet.now();
      isOpen = true;
      const error = await client.watch(query, onChange, signal).catch((cause: Error) => cause);

      // A watch that worked for a while begins a new series of failures. Ask that before `isOpen` is reset.
      const earlier = hasWorked() ? [] : failures;
      failures = error instanceof Error ? [...earlier, error.message].slice(-FAILURES_IN_A_ROW) : [];
      isOpen = false;

      // Pause before the next watch. The backoff, with the server's `Retry-After`, counts from now. The usual pause
      // counts from the start of the watch, so a watch that ran for minutes is reopened at once.
      const serverMs = retryAfterOf(error);
      const isBackingOff = repeatedFailure() !== undefined || serverMs > 0;
      const since = isBackingOff ? fleet.now() : openedAt;
      const pauseMs = isBackingOff ? backoffMs(FAILURE_BACKOFF, 1, serverMs) : REOPEN_MS;
      while (!signal.aborted && timeSince(since, fleet.now()) < pauseMs) await fleet.sleep(POLL_MS);
    }
  };
  void run();
  return repeatedFailure;
}
