/**
 * Computes a review's deadline, and limits waits by it. The API server adds its timeout to the webhook's URL, as in
 * `?timeout=10s`. The deadline is `REPLY_MARGIN_MS` earlier, so that the response can still reach the API server.
 *
 * All times are in milliseconds, and points in time count from the epoch.
 */
import { abortable } from '#runtime/bundle';

/** Kubernetes' default for a webhook's `timeoutSeconds`. `MAX_SECONDS` is the most that it allows. */
const DEFAULT_SECONDS = 10;
const MAX_SECONDS = 30;
/** The time for the way back. */
export const REPLY_MARGIN_MS = 500;

/** Returns the time for a whole request: 9,500 for the `timeout` `10s`, and for a missing or malformed one. */
export function budgetMs(timeout: string | undefined): number {
  const seconds = /^([1-9]\d{0,4})s$/.exec(timeout ?? '')?.[1];
  return Math.min(seconds === undefined ? DEFAULT_SECONDS : Number(seconds), MAX_SECONDS) * 1000 - REPLY_MARGIN_MS;
}

/**
 * Returns when the answer must be ready. That is at least half of the margin from `now`, even after a very slow start:
 * a denial can still arrive then, whereas giving up would admit the request at a webhook that fails open.
 */
export function deadlineOf(timeout: string | undefined, arrivedAt: number, now: number): number {
  return Math.max(arrivedAt + budgetMs(timeout), now + REPLY_MARGIN_MS / 2);
}

/** Returns the time left for running the policies: at least half of the margin, even after the deadline. */
export function decisionBudgetMs(deadline: number, now: number): number {
  return Math.max(deadline - now, REPLY_MARGIN_MS / 2);
}

/** Whether an API server can still be waiting for a request of that time. A replayed event has an older one. */
export function isPlausibleArrival(arrivedAt: number, now: number): boolean {
  return arrivedAt <= now && now - arrivedAt <= MAX_SECONDS * 1000;
}

/** Returns a signal that aborts after this time, at least 1 ms. Node and Workers only take whole milliseconds. */
export function after(milliseconds: number): AbortSignal {
  return AbortSignal.timeout(Math.max(1, Math.floor(milliseconds)));
}

/** Resolves after this time. */
export function pause(milliseconds: number): Promise<unknown> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}

/** The deadline of a request has passed. */
export class DeadlineError extends Error {
  override readonly name = 'DeadlineError';
}

/**
 * Waits for a promise, or rejects with `DeadlineError` when the signal comes first. The work behind the promise goes
 * on.
 */
export async function withDeadline<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  try {
    return await abortable(promise, signal);
  } catch (error) {
    throw error === signal.reason ? new DeadlineError('the deadline of the request has passed') : error;
  }
}
