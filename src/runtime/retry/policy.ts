/** Which failures of a request are retried, how often and how soon. docs/reference/limits.md has the same table. */
import { type Backoff, parseRetryAfter } from './backoff.ts';

export interface RetrySchedule extends Backoff {
  /** The most retries of one request for this kind of failure. */
  readonly retries: number;
}

export const RETRIES: Readonly<Record<'fault' | 'silence' | 'throttle', RetrySchedule>> = {
  // A 5xx or a broken connection. Few, because a server that is in trouble should not get many times its load.
  fault: { retries: 3, firstMs: 50, longestMs: 1_000 },
  // No answer in time. Each attempt costs a whole timeout.
  silence: { retries: 1, firstMs: 50, longestMs: 50 },
  // R2 takes one write a second for a key, and Lambda has no free instance while reviews wait for the very snapshot
  // that it refuses. Both can end at any moment, so the pauses stay short. A Worker's request may make 32 calls.
  throttle: { retries: 24, firstMs: 100, longestMs: 300 },
};

/** How to retry after one failure. */
export interface Retry {
  readonly schedule: RetrySchedule;
  /** What the server asked for with `Retry-After`. */
  readonly afterMs?: number;
}

/**
 * Decides how to retry after a response. `undefined` for an HTTP status that another attempt would get too, such as 403
 * or 501 Not Implemented. Pass a `schedule` for a server whose 429 means that it is overloaded.
 */
export function retryForStatus(
  status: number,
  retryAfter?: string | null,
  schedule: RetrySchedule = status === 429 ? RETRIES.throttle : RETRIES.fault,
): Retry | undefined {
  const isTransient = status === 408 || status === 429 || (status >= 500 && status !== 501);
  return isTransient ? { schedule, afterMs: parseRetryAfter(retryAfter) } : undefined;
}

const BROKEN_CONNECTION: readonly unknown[] = ['ECONNRESET', 'ECONNREFUSED', 'EPIPE', 'ETIMEDOUT', 'EAI_AGAIN'];

/** Whether an error of Node, or its cause, is one that a new connection may not have. */
export function isBrokenConnection(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return ('code' in error && BROKEN_CONNECTION.includes(error.code)) || isBrokenConnection(error.cause);
}
