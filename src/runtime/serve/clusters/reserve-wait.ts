/**
 * Limits how long a check waits for the store before it uses the reserve: a signed copy of the store that is deployed
 * with the function. `read-cluster.ts` allows that only while a cluster has no bundle yet.
 *
 * The store itself falls back, if a read passes `reserveAfterMs`. This file only chooses that time.
 */
import { type BundleStore, FOLDERS, type GetOptions } from '#runtime/bundle';
import { after } from '../deadline.ts';

/** A store that answers at all does so well within this time, also on a new connection. */
const LONGEST_WAIT_MS = 2_000;
/** The reserve can be old, so a review that is late must not take a healthy store for a failed one. */
const SHORTEST_WAIT_MS = 500;
/** After a read has failed, each further one still gets the time of an ordinary round trip. */
const ROUND_TRIP_MS = 100;

/** How long a read may take while a review has `leftMs`. The other half is for loading the policies and deciding. */
function reserveWaitMs(leftMs: number): number {
  return Math.min(LONGEST_WAIT_MS, Math.max(SHORTEST_WAIT_MS, leftMs / 2));
}

/**
 * Wraps the store for one check that may fall back on the reserve. `deadline` is that of the review which waits for it.
 *
 * The check waits out a failure only once. Suppose that the cluster's document has not come after two seconds: another
 * two for its snapshot would leave a new instance no time within the webhook's five.
 */
export function readsWithReserve(
  store: Pick<BundleStore, 'get'>,
  now: () => number,
  deadline: number,
): Pick<BundleStore, 'get'> {
  const waitEndsAt = now() + reserveWaitMs(deadline - now());
  /** Whether a read of this check was answered from the reserve. */
  let hasFailed = false;

  const limitsOf = (key: string): GetOptions => {
    if (!hasFailed) return { reserveAfterMs: reserveWaitMs(deadline - now()) };
    // Nothing can be decided without the bundle, so giving up on it gains nothing.
    if (key.startsWith(FOLDERS.bundles)) return {};

    // The signal also ends the read of an object that the reserve lacks.
    const waitMs = Math.max(ROUND_TRIP_MS, waitEndsAt - now());
    return { reserveAfterMs: waitMs, signal: after(waitMs) };
  };

  return {
    async get(key, options = {}) {
      const got = await store.get(key, { ...options, ...limitsOf(key) });
      if (got.kind === 'object' && got.reserve) hasFailed = true;
      return got;
    },
  };
}
