/**
 * Whether reviews arrive faster than they are answered. The length of a queue does not show that: most of a burst waits
 * in the API server, for a connection. An event loop that is never idle shows it.
 */
import { performance } from 'node:perf_hooks';

/** The server is overloaded when it exceeds both limits without being idle. */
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
    if (times.idle !== start.idle) {
      start = times;
      reviews = 0;
    }
    reviews += 1;
    return reviews > REVIEWS && times.active - start.active >= BUSY_MS;
  };
}
