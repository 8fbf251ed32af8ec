/**
 * Lets concurrent requests share one read of the store: clusters that follow one channel need the same object at the
 * same moment. There are two ways:
 *
 * - `sharedLoads` lets them await one promise, where the platform allows that (`Platform.sharesReads`).
 * - `polledLoads` is for Workers, where a request must not await another's promise.
 *
 * Neither returns a value. A load must put its result where all callers find it, such as the cluster's state.
 */
import { abortable } from '#runtime/bundle';

/** The time limit for work on the store that no review's deadline bounds, such as a shared load. */
export const CHECK_TIMEOUT_MS = 10_000;

/** Runs `load`, or waits for the run of the same id that is under way. `load` gets its own signal. */
export type LoadOnce = (id: string, signal: AbortSignal, load: (signal: AbortSignal) => Promise<void>) => Promise<void>;

/**
 * Creates a `LoadOnce`. A shared load has its own timeout, and does not end with the request that began it. Without
 * `shareReads`, as on Workers, each caller runs its own load.
 */
export function sharedLoads(shareReads: boolean): LoadOnce {
  const loading = new Map<string, Promise<void>>();
  return (id, signal, load) => {
    if (!shareReads) return load(signal);
    const running = loading.get(id) ?? load(AbortSignal.timeout(CHECK_TIMEOUT_MS)).finally(() => loading.delete(id));
    loading.set(id, running);
    return abortable(running, signal);
  };
}

const POLL_MS = 10;
/**
 * The longest wait for another request's load, even if `waitMs` allows more. On Workers, a load ends silently when its
 * client goes away, and its flag is then never set. After this time, a request stops waiting and runs its own load.
 */
const LONGEST_POLL_MS = 1_000;

/**
 * Runs `load`, unless a run of the same id is under way and ends in time: within `waitMs`, and within
 * `LONGEST_POLL_MS`. That run may have failed, so the caller must look for its result.
 */
export type LoadInTurn = (id: string, waitMs: number, load: () => Promise<unknown>) => Promise<void>;

/**
 * Creates a `LoadInTurn` for platforms where requests cannot share a promise. A request polls a flag until the other's
 * load has ended, so a burst downloads a large snapshot once, and not once for each review.
 */
export function polledLoads(sleep: (milliseconds: number) => Promise<unknown>): LoadInTurn {
  const loading = new Map<string, { hasEnded: boolean }>();

  return async (id, waitMs, load) => {
    const runningLoad = loading.get(id);
    // The pauses are counted, because the clock can stand still.
    for (let leftMs = Math.min(waitMs, LONGEST_POLL_MS); runningLoad && leftMs > 0; leftMs -= POLL_MS) {
      await sleep(POLL_MS);
      if (runningLoad.hasEnded) return;
    }

    // No other load is under way, or it has taken too long.
    const newLoad = { hasEnded: false };
    loading.set(id, newLoad);
    try {
      await load();
    } finally {
      newLoad.hasEnded = true;
      if (loading.get(id) === newLoad) loading.delete(id);
    }
  };
}
