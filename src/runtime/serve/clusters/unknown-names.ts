/**
 * Limits the rate at which unknown cluster names are looked up in the store. That happens before a caller is
 * authenticated, so anybody can make up names, and each costs a read. These are not the look-ups of policies.
 */

import { timeSince } from '#engine/values';
import { type BundleStore, clusterKey, FOLDERS } from '#runtime/bundle';
import type { SharedLoads } from './shared-load.ts';

/**
 * How many names without a document are looked up in a second. A name that turns out to have one does not count. Beyond
 * this rate, a name is looked up only if a listing of the store shows its document.
 */
const MAX_LOOKUPS_PER_SECOND = 50;

/** Says that too many unknown names were asked for. */
export class TooManyUnknownNames extends Error {
  override readonly name = 'TooManyUnknownNames';
}

export interface UnknownNameLimit {
  /** Call it before reading an unknown name's document. Rejects with `TooManyUnknownNames` beyond the limit. */
  take(name: string, signal: AbortSignal): Promise<void>;
  /** Gives a lookup back to the limit, after its name turned out to have a document. */
  refund(): void;
}

/** Creates the limit. `refreshMs` is how long a listing of the store's clusters is reused. */
export function createUnknownNameLimit(
  store: BundleStore,
  now: () => number,
  refreshMs: number,
  loads: SharedLoads,
): UnknownNameLimit {
  let tokens = MAX_LOOKUPS_PER_SECOND;
  let refilledAt = 0;
  let listedKeys: ReadonlySet<string> = new Set();
  let listedAt = Number.NEGATIVE_INFINITY;

  const isListed = async (name: string, signal: AbortSignal): Promise<boolean> => {
    const isRecent = (): boolean => timeSince(listedAt, now()) <= refreshMs;
    if (!isRecent()) {
      await loads.run(FOLDERS.clusters, signal, isRecent, async () => {
        listedKeys = new Set(await store.list(FOLDERS.clusters));
        listedAt = now();
      });
    }
    return listedKeys.has(clusterKey(name));
  };

  return {
    async take(name, signal) {
      // A token bucket. It refills steadily, and not at the start of each second, when whoever asks without pause would
      // get all lookups.
      const refill = (Math.max(0, now() - refilledAt) * MAX_LOOKUPS_PER_SECOND) / 1000;
      tokens = Math.min(MAX_LOOKUPS_PER_SECOND, tokens + refill);
      refilledAt = now();

      if (tokens >= 1) tokens -= 1;
      else if (!(await isListed(name, signal).catch(() => false)))
        throw new TooManyUnknownNames('too many unknown clusters were asked for');
    },
    refund() {
      tokens += 1;
    },
  };
}
