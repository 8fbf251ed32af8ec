/** Bounds the memory of the reviews that are under way: a few users with very large objects must not end the server. */

import { timeSince } from '#engine/values';

/** Limits the bytes of the request bodies in memory. */
export interface MemoryBudget {
  /**
   * Waits until there is room for `bytes`, and reserves them for the cluster while `work` runs. Resolves to `undefined`
   * if there is no room before the `deadline`, in milliseconds since the epoch.
   */
  reserve<T>(cluster: string, bytes: number, deadline: number, work: () => Promise<T>): Promise<T | undefined>;
}

/** Whoever waits looks again after this time. On Workers a request cannot wait until another one ends. */
const RETRY_MS = 20;
/** No request takes longer. On Workers one can end without a word, when its client goes away. */
const LONGEST_REQUEST_MS = 40_000;

interface Reservation {
  readonly cluster: string;
  readonly bytes: number;
  readonly since: number;
}

/**
 * A larger body counts as this share of the budget. So there is one of them at a time, and small ones neither starve it
 * nor wait for it.
 */
const LARGEST_SHARE = 0.4;

/** Creates a budget of `size` bytes. A cluster never takes more than it leaves free, so the others always find room. */
export function createMemoryBudget(size: number, now: () => number): MemoryBudget {
  const reservations = new Set<Reservation>();
  const taken = new Map<string, number>();
  let total = 0;

  const count = ({ cluster, bytes }: Reservation, sign: 1 | -1): void => {
    const own = (taken.get(cluster) ?? 0) + sign * bytes;
    if (own === 0) taken.delete(cluster);
    else taken.set(cluster, own);
    total += sign * bytes;
  };

  const release = (reservation: Reservation): void => {
    if (reservations.delete(reservation)) count(reservation, -1);
  };

  const take = (cluster: string, length: number): Reservation | undefined => {
    const bytes = Math.min(length, Math.floor(size * LARGEST_SHARE));
    const [oldest] = reservations;
    if (oldest && timeSince(oldest.since, now()) > LONGEST_REQUEST_MS) release(oldest);
    if ((taken.get(cluster) ?? 0) + bytes > size - total - bytes) return undefined;
    const reservation = { cluster, bytes, since: now() };
    reservations.add(reservation);
    count(reservation, 1);
    return reservation;
  };

  return {
    reserve: async (cluster, bytes, deadline, work) => {
      let reservation = take(cluster, bytes);
      // The pauses are counted too, so that the wait also ends when the clock stands still or is set back.
      for (let left = deadline - now(); !reservation; left -= RETRY_MS) {
        if (left <= 0 || now() >= deadline) return undefined;
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
        reservation = take(cluster, bytes);
      }

      try {
        return await work();
      } finally {
        release(reservation);
      }
    },
  };
}
