/**
 * Remembers which records this instance has already had in each hour, the finest period of a report. By that,
 * `violation-log.ts` and `pending-patches.ts` tell a new record, which should reach the store soon, from a repetition,
 * which can wait.
 */
import { HOUR_MS } from '#engine/values';

/** The limit for the characters of all keys. Beyond it everything is forgotten, which only costs some extra writes. */
const MAX_TEXT = 2_000_000;

/** A set of record keys for each cluster and hour. `time`, in milliseconds since the epoch, selects the hour. */
export interface StoredRecords {
  has(cluster: string, key: string, time: number): boolean;
  add(cluster: string, key: string, time: number): void;
}

export function createStoredRecords(): StoredRecords {
  const entries = new Set<string>();
  let textLength = 0;
  const entryOf = (cluster: string, key: string, time: number): string =>
    `${Math.floor(time / HOUR_MS)} ${cluster} ${key}`;

  return {
    has: (...record) => entries.has(entryOf(...record)),
    add(...record) {
      const entry = entryOf(...record);
      if (entries.has(entry)) return;

      if (textLength + entry.length > MAX_TEXT) {
        entries.clear();
        textLength = 0;
      }
      entries.add(entry);
      textLength += entry.length;
    },
  };
}
