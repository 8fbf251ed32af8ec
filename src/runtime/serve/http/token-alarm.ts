/** Tells operators of wrong tokens, at most once a minute for each cluster: a failed rotation must not go unseen. */
import { timeSince } from '#engine/values';

export interface TokenAlarm {
  rejected(cluster: string): void;
}

const MINUTE = 60_000;

/**
 * Creates an alarm that calls `raise` at most once a minute for each cluster, with the number of wrong tokens since the
 * last call. Report only clusters that exist: it keeps an entry for each name.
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
