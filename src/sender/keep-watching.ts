/** A watch that is opened again whenever it ends. The API server ends each one after some minutes. */

import type { ClusterClient, Query } from '#cluster-client';
import { timeSince } from '#engine/values';
import type { Fleet } from '#fleet/operations/for-sender.ts';
import { backoffMs, retryAfterOf } from '#runtime/retry';

/** The least time between the starts of two watches. A watch that lasts this long counts as working. */
const REOPEN_MS = 2_000;
/** The pause between attempts while watches fail. Each attempt reports a change, so the sender polls at this rate. */
const FAILING = { firstMs: 10_000, longestMs: 10_000 };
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
  let started = fleet.now();
  let isOpen = false;
  let failures: readonly string[] = [];

  const hasWorked = (): boolean => isOpen && timeSince(started, fleet.now()) >= REOPEN_MS;
  const failure = (): string | undefined =>
    failures.length < FAILURES_IN_A_ROW || hasWorked()
      ? undefined
      : `the watch of ${query.resource} keeps failing: ${failures.at(-1)}`;

  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      [started, isOpen] = [fleet.now(), true];
      const error = await client.watch(query, onChange, signal).catch((cause: Error) => cause);
      const earlier = hasWorked() ? [] : failures;
      failures = error instanceof Error ? [...earlier, error.message].slice(-FAILURES_IN_A_ROW) : [];
      isOpen = false;

      // Pause before the next watch. The backoff, with the server's `Retry-After`, counts from now. The usual pause
      // counts from the start of the watch, so a watch that ran for minutes is reopened at once.
      const serverMs = retryAfterOf(error);
      const isBackingOff = failure() !== undefined || serverMs > 0;
      const [since, pauseMs] = isBackingOff ? [fleet.now(), backoffMs(FAILING, 1, serverMs)] : [started, REOPEN_MS];
      while (!signal.aborted && timeSince(since, fleet.now()) < pauseMs) await fleet.sleep(POLL_MS);
    }
  };
  void run();
  return failure;
}
