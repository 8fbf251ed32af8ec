/** The two ways in which operations try again: `retry` after an error, and `poll` until a result is good enough. */

interface RetryOptions {
  /** The most calls, counting the first. At least 1. */
  readonly attempts: number;
  readonly isRetryable: (error: unknown) => boolean;
  /** Runs between two attempts. */
  readonly pause?: () => Promise<void>;
}

/** Runs `work` until it succeeds. Rejects with the last attempt's error, or with the first that is not retryable. */
export async function retry<Result>(work: () => Promise<Result>, options: RetryOptions): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work();
    } catch (error) {
      if (attempt === options.attempts || !options.isRetryable(error)) throw error;
    }
    await options.pause?.();
  }
}

interface Clock {
  now(): number;
  sleep(milliseconds: number): Promise<void>;
}

interface PollOptions<Result> {
  /** How long to go on after this result, in milliseconds since the start. 0 ends the polling. */
  readonly patienceMs: (result: Result) => number;
  /** The pause doubles from 100 ms up to this. By default one second. */
  readonly longestPauseMs?: number;
  /** Runs before each pause. */
  readonly onWait?: (result: Result) => unknown;
}

/**
 * Calls `check` until the patience for its latest result has run out, and returns that result, good or bad. It calls
 * `check` at least once, and rejects if `check` or `onWait` does.
 */
export async function poll<Result>(
  { now, sleep }: Clock,
  check: () => Promise<Result>,
  { patienceMs, longestPauseMs = 1_000, onWait }: PollOptions<Result>,
): Promise<Result> {
  const started = now();
  let sleptMs = 0;
  let pauseMs = 100;

  for (;;) {
    const result = await check();
    // The pauses count too, because the clock can be set back.
    if (Math.max(sleptMs, now() - started) >= patienceMs(result)) return result;

    await onWait?.(result);
    await sleep(pauseMs);
    sleptMs += pauseMs;
    pauseMs = Math.min(2 * pauseMs, longestPauseMs);
  }
}
