/**
 * Counts events by key, and reports them at most once a minute for each key. So wrong tokens, refused addresses,
 * failures of the store and cache misses show in the log, but no caller can flood it.
 */
import { timeSince } from '#engine/values';

export interface ThrottledCounter {
  /** Counts one event. If a report is due, it is made before this returns. */
  count(key: string): void;
}

const REPORT_INTERVAL_MS = 60_000;

/**
 * Creates a counter that calls `report` at a key's first event, and then at most once a minute, with the number of
 * events since the last call. It has no timer: events within that minute are reported only with a later one.
 *
 * It never forgets a key, so do not pass names that a caller can make up.
 */
export function createThrottledCounter(
  now: () => number,
  report: (key: string, count: number) => void,
): ThrottledCounter {
  const counts = new Map<string, { reportedAt: number; count: number }>();

  return {
    count(key) {
      const entry = counts.get(key) ?? { reportedAt: Number.NEGATIVE_INFINITY, count: 0 };
      counts.set(key, entry);
      entry.count += 1;
      if (timeSince(entry.reportedAt, now()) < REPORT_INTERVAL_MS) return;

      report(key, entry.count);
      entry.reportedAt = now();
      entry.count = 0;
    },
  };
}
