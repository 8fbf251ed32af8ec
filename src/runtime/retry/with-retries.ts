/** The loop that repeats a request: to a store, the function, an API server or a registry. */
import { backoffMs } from './backoff.ts';
import type { Retry, RetrySchedule } from './policy.ts';

export interface RetryOptions<Reply> {
  /** These two return `undefined` for an outcome that is final. */
  readonly afterReply?: (reply: Reply) => Retry | undefined;
  readonly afterError: (error: unknown) => Retry | undefined;
  /** Milliseconds until the caller's deadline. No pause begins that would reach it. */
  readonly timeLeft?: () => number;
  /** Ends a pause, and no attempt follows. */
  readonly signal?: AbortSignal | undefined;
  readonly sleep?: ((milliseconds: number) => Promise<unknown>) | undefined;
}

/** The limit for all pauses of one request together, also without a deadline. */
const MAX_PAUSES_MS = 10_000;

/** Settles like the first attempt whose outcome is final, or else like the last one. */
export async function withRetries<Reply>(send: () => Promise<Reply>, options: RetryOptions<Reply>): Promise<Reply> {
  const { afterReply, afterError, signal, timeLeft = () => Number.POSITIVE_INFINITY } = options;
  const { sleep = (milliseconds) => pause(milliseconds, signal) } = options;
  const failuresBySchedule = new Map<RetrySchedule, number>();
  let pausesMs = 0;

  for (;;) {
    const attempt = send();
    const retry = await attempt.then((reply) => afterReply?.(reply), afterError);
    if (!retry || signal?.aborted) return attempt;

    const failures = (failuresBySchedule.get(retry.schedule) ?? 0) + 1;
    failuresBySchedule.set(retry.schedule, failures);
    if (failures > retry.schedule.retries) return attempt;

    const pauseMs = backoffMs(retry.schedule, failures, retry.afterMs);
    pausesMs += pauseMs;
    if (pausesMs > MAX_PAUSES_MS || pauseMs >= timeLeft()) return attempt;

    await sleep(pauseMs);
    if (signal?.aborted) return attempt;
  }
}

/** Resolves after the time, or at the signal. */
function pause(milliseconds: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, milliseconds);
    signal?.addEventListener('abort', end);
  });
}
