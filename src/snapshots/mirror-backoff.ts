/** Decides how soon a mirror (`mirror.ts`) lists again after its listing or its watch has failed. */
import { StatusError, WatchEnded } from '#cluster-client';
import { backoffMs, isBrokenConnection, retryAfterOf } from '#runtime/retry';
import { isLasting } from './contents.ts';

/** The counts that the backoff grows with. The mirror updates them. */
export interface Attempts {
  /**
   * Successful listings, without those that the mirror made although its watch worked. A watch that runs its full time
   * resets this to 1, so a higher number means that watches keep breaking.
   */
  listings: number;
  /** Listings in a row that have not succeeded. */
  failedListings: number;
}

/** While listings or watches fail, the pause doubles up to this multiple of `retryMs`: 30 seconds, as in client-go. */
const MAX_BACKOFF = 15;
/**
 * The lower multiple for listings that fail because the API server is unreachable, or for a lasting reason such as a
 * missing right. Such a retry costs the server nothing, and reviews wait for the copy.
 */
const MAX_CHEAP_BACKOFF = 4;

/** Whether an error is one that a healthy cluster has too: a restart, a cut connection, or an expired version. */
export function isOrdinaryEnd(error: Error): boolean {
  const isExpired = error instanceof StatusError && error.status === 410;
  return error instanceof WatchEnded || isExpired || isBrokenConnection(error);
}

/**
 * Returns the milliseconds to wait after `error` before the next listing. The pause begins at `retryMs`, and doubles
 * with each of the `failedListings` in a row. If there is none, it was the watch that failed, and the pause doubles
 * with each of the `listings` since a watch last ran its full time. A `Retry-After` of the server counts too.
 */
export function pauseAfter(error: Error, { listings, failedListings }: Attempts, retryMs: number): number {
  const isCheap = failedListings > 0 && (isBrokenConnection(error) || isLasting(error));
  const backoff = { firstMs: retryMs, longestMs: retryMs * (isCheap ? MAX_CHEAP_BACKOFF : MAX_BACKOFF) };
  return backoffMs(backoff, failedListings || listings, retryAfterOf(error));
}
