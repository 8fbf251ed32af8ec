/**
 * Reports failed reads of the store: in the log (`withFailureLog`), and to a caller whose cluster cannot be read
 * (`storeRejection`). Both work also in an instance that knows no cluster yet.
 */
import { timeSince } from '#engine/values';
import { type Rejection, reject } from '#runtime/admission';
import type { BundleStore } from '#runtime/bundle';
import { CHECK_TIMEOUT_MS } from '../clusters/shared-load.ts';
import type { CheckFailure } from '../clusters/state.ts';
import type { AppOptions } from '../options.ts';
import { createThrottledCounter } from './throttled-counter.ts';

/** A store that works answers well within this time. */
const SLOW_READ_MS = 1_500;

/**
 * Whether the store is to blame for a read that its caller gave up after this time. A review that waits for a newer
 * snapshot cuts its last read off at any moment. And a read outlasts the longest timeout only in a frozen instance.
 */
function isStoreSilent(waitedMs: number): boolean {
  return waitedMs >= SLOW_READ_MS && waitedMs < CHECK_TIMEOUT_MS + SLOW_READ_MS;
}

/**
 * Wraps the store, so that failed reads and listings are logged, and then rethrown. It logs at most once a minute for
 * each folder of the store, because anybody can cause reads.
 */
export function withFailureLog({ store, log, now = Date.now }: AppOptions): BundleStore {
  const { listEtags } = store;
  let message = '';
  const failures = createThrottledCounter(now, (_folder, count) => log({ event: 'store-failure', count, message }));

  const logAndRethrow = (key: string, error: unknown): never => {
    message = error instanceof Error ? error.message : String(error);
    failures.count(key.slice(0, key.indexOf('/')));
    throw error;
  };

  return {
    ...store,
    get(key, options) {
      const started = now();
      return store.get(key, options).catch((error: unknown) => {
        const wasCancelledEarly = options?.signal?.aborted && !isStoreSilent(timeSince(started, now()));
        if (wasCancelledEarly) throw error;
        return logAndRethrow(key, error);
      });
    },
    list: (prefix) => store.list(prefix).catch((error: unknown) => logAndRethrow(prefix, error)),
    ...(listEtags && {
      listEtags: (prefix) => listEtags(prefix).catch((error: unknown) => logAndRethrow(prefix, error)),
    }),
  };
}

/**
 * Builds the 503 for a review whose cluster's document cannot be read. No token can be checked then, so anybody gets
 * this answer. After a lasting failure, it does not ask the API server to repeat the call.
 *
 * `message` has the form ``get `<key>`: <cause>; <provider's message>``. Only the cause is passed on, which has the
 * error code for `doctor`. The provider's message can name roles and hosts.
 */
export function storeRejection({ message, isLasting }: CheckFailure): Rejection {
  const [, why = 'the log says why'] = /^get `[^`]*`: ([^;]*)/.exec(message) ?? [];
  return reject(503, `the documents of the cluster cannot be read: ${why}`, isLasting ? undefined : 1);
}
