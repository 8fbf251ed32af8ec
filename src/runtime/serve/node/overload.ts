/**
 * Detects that reviews arrive faster than they are answered. `pool.ts` then lets a review in the main thread stop at
 * its first denial, to save work.
 *
 * The length of a queue does not show an overload: most of a burst waits in the API server, for a connection. An event
 * loop that is never idle shows it.
 */
import { performance } from 'node:perf_hooks';

/** An overload is more than `REVIEWS` reviews and at least `BUSY_MS` of work since the event loop was last idle. */
const REVIEWS = 10;
const BUSY_MS = 250;

/** Milliseconds that the event loop has waited and worked so far. */
export type LoopTimes = () => { readonly idle: number; readonly active: number };

/** Returns a function that says whether the server is overloaded. Call it once for each review, as it counts them. */
export function overloadDetector(loopTimes: LoopTimes = performance.eventLoopUtilization): () => boolean {
  let start = loopTimes();
  let reviews = 0;
  return () => {
    const times = loopTimes();

    // The loop was idle since the last review, so start counting again.
    if (times.idle !== start.idle) {
      start = times;
      reviews = 0;
    }

    reviews += 1;
    return reviews > REVIEWS && times.active - start.active >= BUSY_MS;
  };
}
