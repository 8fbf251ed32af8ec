/**
 * Counts events by key, and reports them at most once a minute for each key. So a failed rotation of a token shows in
 * the log, but no caller can flood that. It also limits the lines for refused addresses, failures of the store and
 * cache misses, where `cluster` can be any key.
 */
import { timeSince } from '#engine/values';

export interface TokenAlarm {
  /** Counts one event. */
  rejected(cluster: string): void;
}

const MINUTE = 60_000;

/**
 * Creates an alarm that calls `raise` at a key's first event, and then at most once a minute, with the number of events
 * since the last call. It has no timer: events within that minute are reported only with a later one.
 *
 * It never forgets a key, so do not pass names that a caller can make up.
 */
export function createTokenAlarm(now: () => number, raise: (cluster: string, count: number) => void): TokenAlarm {
  const counts = new Map<string, { raisedAt: number; count: number }>();
  return {
    rejected: (cluster) => {
      const entry = counts.get(cluster) ?? { raisedAt: Number.NEGATIVE_INFINITY, count: 0 };
      counts.set(cluster, entry);
      entry.count += 1;

      if (timeSince(entry.raisedAt, now()) < MINUTE) return;
      raise(cluster, entry.count);
      Object.assign(entry, { raisedAt: now(), count: 0 });
    },
  };
}
