/**
 * Two helpers for callers of remote services, such as clusters' APIs and registries: a cache whose values expire and
 * whose total is bounded in bytes, and `singleFlight`, which merges concurrent calls.
 */
import { timeSince } from '#engine/values';

export interface BoundedCache<T> {
  /** Returns a value unless it has expired. A read does not make it last longer. */
  get(key: string): T | undefined;
  /**
   * Stores a value, unless it takes more than a quarter of the cache. With `valueBytes`, its size, the value is kept as
   * it is. Without, it must be plain JSON, and is measured and copied.
   */
  set(key: string, value: T, lifetimeMs: number, valueBytes?: number): void;
}

interface FactCacheEntry<T> {
  readonly value: T;
  /** Milliseconds since the epoch. */
  readonly since: number;
  readonly lifetimeMs: number;
  readonly bytes: number;
}

/** What an entry takes beside its strings. */
const ENTRY_BYTES = 400;

/** Creates a cache of about `maxBytes`, which evicts in the order of insertion. `now` gives milliseconds. */
export function createBoundedCache<T>(maxBytes: number, now: () => number): BoundedCache<T> {
  const entries = new Map<string, FactCacheEntry<T>>();
  const isFresh = ({ since, lifetimeMs }: FactCacheEntry<T>): boolean => timeSince(since, now()) < lifetimeMs;
  let usedBytes = 0;

  const remove = (key: string): void => {
    usedBytes -= entries.get(key)?.bytes ?? 0;
    entries.delete(key);
  };

  return {
    get(key) {
      const entry = entries.get(key);
      return entry && isFresh(entry) ? entry.value : undefined;
    },
    set(key, value, lifetimeMs, valueBytes) {
      remove(key);

      // The JSON serves to measure and to copy. A character can take two bytes in memory.
      const text = JSON.stringify(valueBytes === undefined ? [key, value] : [key]);
      const bytes = ENTRY_BYTES + 2 * text.length + (valueBytes ?? 0);
      if (bytes > maxBytes / 4) return;

      // Copies, because a slice of a string keeps the whole request body in memory.
      const [keyCopy, storedValue = value] = JSON.parse(text) as [string, T?];
      entries.set(keyCopy, { value: storedValue, since: now(), lifetimeMs, bytes });
      usedBytes += bytes;

      // Evict from the oldest on, until the cache fits and its oldest entry is fresh.
      for (const [oldest, entry] of entries) {
        if (usedBytes <= maxBytes && isFresh(entry)) break;
        remove(oldest);
      }
    },
  };
}

/** Does some work, or joins the work of the same key that is under way. */
export type SingleFlight = <T>(key: string, work: () => Promise<T>) => Promise<T>;

/** Creates a `SingleFlight`. Do not share one between requests on Workers, where they must not share promises. */
export function singleFlight(): SingleFlight {
  const flights = new Map<string, Promise<unknown>>();
  return <T>(key: string, work: () => Promise<T>) => {
    const flight = flights.get(key) ?? work().finally(() => flights.delete(key));
    flights.set(key, flight);
    return flight as Promise<T>;
  };
}
