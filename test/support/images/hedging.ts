import { onTestFinished } from 'vitest';
import { HEDGE_MS } from '#runtime/images/http.ts';

const realSetTimeout = globalThis.setTimeout;

/** Until the test ends, a slow request to a registry is not sent again. So a count of requests holds on a busy machine. */
export function stopHedging() {
  globalThis.setTimeout = (run, ms, ...args) => realSetTimeout(ms === HEDGE_MS ? () => undefined : run, ms, ...args);
  onTestFinished(() => {
    globalThis.setTimeout = realSetTimeout;
  });
}
