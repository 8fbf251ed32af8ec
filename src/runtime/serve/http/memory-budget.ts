/**
 * Limits the bytes that concurrent work holds in memory, so that a few users with very large objects cannot crash the
 * server. A review reserves the size of its body before it reads that (`steps/body-memory.ts`). A cluster's
 * large reviews reserve under a name of their own, so they leave room for its ordinary ones. A second budget limits
 * what is decoded at once (`decider/object-cache.ts`), with an object's id in place of a cluster's name.
 */

import { timeSince } from '#engine/values';

/** Limits the bytes of the request bodies in memory. */
export interface MemoryBudget {
  /**
   * Waits until there is room for `bytes`, and reserves them for the cluster while `work` runs. Resolves to `undefined`
   * if there is no room before the `deadline`, in milliseconds since the epoch.
   */
  reserve<T>(cluster: string, bytes: number, deadline: number, work: () => Promise<T>): Promise<T | undefined>;
}

/** The pause between two tries to reserve. It polls, because on Workers a request cannot await another's promise. */
const RETRY_MS = 20;
/** An older reservation counts as abandoned. On Workers, a request whose client goes away may never release its own. */
const LONGEST_REQUEST_MS = 40_000;

interface Reservation {
  readonly cluster: string;
  readonly bytes: number;
  readonly since: number;
}

/**
 * No reservation counts as more than this share of the budget, however large its body is. So one such body fits at a
 * time, and small ones neither starve it nor wait for it. Above 0.5, it would not fit even into an empty budget.
 */
const LARGEST_SHARE = 0.4;

/** Creates a budget of `size` bytes. A cluster never takes more than it leaves free, so the others always find room. */
export function createMemoryBudget(size: number, now: () => number): MemoryBudget {
  /** The oldest first. */
  const reservations = new Set<Reservation>();
  /** The reserved bytes, by cluster. */
  const taken = new Map<string, number>();
  let total = 0;

  const addToTotals = ({ cluster, bytes }: Reservation, sign: 1 | -1): void => {
    const clusterBytes = (taken.get(cluster) ?? 0) + sign * bytes;
    if (clusterBytes === 0) taken.delete(cluster);
    else taken.set(cluster, clusterBytes);
    total += sign * bytes;
  };

  const release = (reservation: Reservation): void => {
    if (reservations.delete(reservation)) addToTotals(reservation, -1);
  };

  /** Reserves `length` bytes, or returns `undefined` if the cluster would then have more than remains free. */
  const tryReserve = (cluster: string, length: number): Reservation | undefined => {
    const bytes = Math.min(length, Math.floor(size * LARGEST_SHARE));

    const [oldest] = reservations;
    if (oldest && timeSince(oldest.since, now()) > LONGEST_REQUEST_MS) release(oldest);

    const clusterBytesAfter = (taken.get(cluster) ?? 0) + bytes;
    const freeBytesAfter = size - total - bytes;
    if (clusterBytesAfter > freeBytesAfter) return undefined;

    const reservation = { cluster, bytes, since: now() };
    reservations.add(reservation);
    addToTotals(reservation, 1);
    return reservation;
  };

  return {
    reserve: async (cluster, bytes, deadline, work) => {
      let reservation = tryReserve(cluster, bytes);
      // The pauses are counted too, so that the wait also ends when the clock stands still or is set back.
      for (let left = deadline - now(); !reservation; left -= RETRY_MS) {
        if (left <= 0 || now() >= deadline) return undefined;
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
        reservation = tryReserve(cluster, bytes);
      }

      try {
        return await work();
      } finally {
        release(reservation);
      }
    },
  };
}
