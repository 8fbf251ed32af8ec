/** The records that this instance has stored in the present hour, which is the finest period of a report. */

const HOUR_MS = 3_600_000;
/** The limit for the characters of all keys. Beyond it everything is forgotten, which only costs some extra writes. */
const MAX_TEXT = 2_000_000;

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
