/**
 * Limits each cluster's use of the store routes in one instance, by a token bucket and by the number of its concurrent
 * requests. So a sender that floods them takes a bounded share of the CPU and the memory that reviews need, and nothing
 * from other clusters' quotas. `routes.ts` answers 429 to a request that gets no turn.
 */
import { timeSince } from '#engine/values';

/** A request costs one token, and one more for so many bytes that it carries. */
const BYTES_PER_TOKEN = 1024 * 1024;
/** On Workers, unpacking runs on the thread of reviews, so it costs more. */
const UNPACKED_BYTES_PER_TOKEN = 256 * 1024;
/**
 * A sender that stores a snapshot of 5 MB each second uses about 25 tokens a second. A local copy that waits for a
 * newer one uses 5.
 */
const TOKENS_PER_SECOND = 40;
/** The size of the bucket: what a cluster may spend in a burst. */
const MAX_TOKENS = 160;
/** The most concurrent requests of one cluster. */
const MAX_RUNNING = 12;
/** An older turn no longer counts as running. On Workers, a request whose client goes away never ends its turn. */
const LONGEST_TURN_MS = 30_000;

/** The permission for one request to run. Call `end` when it is over. */
export interface QuotaTurn {
  /**
   * Charges for bytes that were read or written. The bucket can go into debt, since a size is known only afterwards.
   */
  charge(bytes: number): void;
  chargeUnpacking(bytes: number): void;
  end(): void;
}

interface Account {
  tokens: number;
  /** When the bucket was last refilled, in milliseconds since the epoch. */
  countedAt: number;
  readonly running: Set<{ readonly since: number }>;
}

/**
 * Returns a function that starts a turn for a cluster, or gives `undefined` if that has no token left or too many
 * requests running. It never forgets a name, so call it only for clusters that exist.
 */
export function createQuota(now: () => number): (cluster: string) => QuotaTurn | undefined {
  const accounts = new Map<string, Account>();

  return (cluster) => {
    const time = now();
    const account = accounts.get(cluster) ?? { tokens: MAX_TOKENS, countedAt: time, running: new Set() };
    accounts.set(cluster, account);

    // Refill the bucket, and forget turns that never ended.
    const earned = (Math.max(0, time - account.countedAt) * TOKENS_PER_SECOND) / 1000;
    account.tokens = Math.min(MAX_TOKENS, account.tokens + earned);
    account.countedAt = time;
    for (const running of account.running)
      if (timeSince(running.since, time) > LONGEST_TURN_MS) account.running.delete(running);

    if (account.tokens < 1 || account.running.size >= MAX_RUNNING) return undefined;
    const turn = { since: time };
    account.tokens -= 1;
    account.running.add(turn);

    return {
      charge(bytes) {
        account.tokens -= bytes / BYTES_PER_TOKEN;
      },
      chargeUnpacking(bytes) {
        account.tokens -= bytes / UNPACKED_BYTES_PER_TOKEN;
      },
      end: () => void account.running.delete(turn),
    };
  };
}
