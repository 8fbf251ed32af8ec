/** How long a response may take: the `timeout` that the API server adds to the URL, less the time for the way back. */
import { abortable } from '#runtime/bundle';

const DEFAULT_SECONDS = 10;
const MAX_SECONDS = 30;
const MARGIN_MS = 500;

/** Milliseconds for the whole request, from the `timeout` parameter (`10s`) of the URL. */
export function budgetMs(timeout: string | undefined): number {
  const seconds = /^([1-9]\d{0,4})s$/.exec(timeout ?? '')?.[1];
  return Math.min(seconds === undefined ? DEFAULT_SECONDS : Number(seconds), MAX_SECONDS) * 1000 - MARGIN_MS;
}

/**
 * When the answer must be there, in milliseconds since the epoch. After a very slow start a review may use half of the
 * margin: a denial can still arrive then, whereas giving up would admit the request at a webhook that fails open.
 */
export function deadlineOf(timeout: string | undefined, arrivedAt: number, now: number): number {
  return Math.max(arrivedAt + budgetMs(timeout), now + MARGIN_MS / 2);
}

/** Milliseconds for a decision. One that has waited for the store until the deadline may use half of the margin too. */
export function decisionBudgetMs(deadline: number, now: number): number {
  return Math.max(deadline - now, MARGIN_MS / 2);
}

/** Whether an API server can still be waiting for a request of that time. A replayed event has an older one. */
export function isPlausibleArrival(arrivedAt: number, now: number): boolean {
  return arrivedAt <= now && now - arrivedAt <= MAX_SECONDS * 1000;
}

/** A signal after that time; Node and Workers only take whole milliseconds. */
export function after(milliseconds: number): AbortSignal {
  return AbortSignal.timeout(Math.max(1, Math.floor(milliseconds)));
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
