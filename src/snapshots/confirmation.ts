/**
 * Keeps the time of a mirror's last confirmation, and lets a snapshot wait briefly for a newer one (`mirror.ts`).
 *
 * A confirmation for 12:00:05 is the API server's proof that the mirror has every change before that time. A writer
 * needs one before it replaces another writer's snapshot (`merge.ts`). Times are milliseconds since the epoch.
 */

export interface AwaitedConfirmation {
  /**
   * Calls `ask`, and waits for an answer dated `since` or later, or for the timeout. While that answer is outstanding,
   * another call with the same `since` returns at once. So a list that hangs delays only one snapshot.
   */
  waitFor(since: number, ask: () => void): Promise<void>;
  /** Reports an answer: a confirmation, or a failure of the list. One dated before the awaited time is ignored. */
  onAnswer(time: number): void;
  /** Whether an answer is outstanding. That stays true after the timeout. */
  isAwaited(): boolean;
}

/** Creates the waiter of one mirror. `onLate` is called for an answer that comes after `timeoutMs`. */
export function awaitedConfirmation(timeoutMs: number, onLate: () => void): AwaitedConfirmation {
  let awaited: { readonly since: number; notify: () => void } | undefined;

  return {
    isAwaited: () => awaited !== undefined,

    async waitFor(since, ask) {
      if (awaited?.since === since) return;

      const request = { since, notify: onLate };
      awaited = request;
      await new Promise<void>((resolve) => {
        request.notify = resolve;
        setTimeout(resolve, timeoutMs).unref();
        ask();
      });

      // The snapshot goes on now. If the answer is still to come, `onLate` makes the sender store another one.
      request.notify = onLate;
    },

    onAnswer(time) {
      if (!awaited || time < awaited.since) return;
      awaited.notify();
      awaited = undefined;
    },
  };
}

/** The moment before which the tables have every change. */
export interface ConfirmedTime {
  /** Returns the moment in milliseconds since the epoch. It never lies in the future. */
  get(): number;
  /** Notes the moment by both clocks: in milliseconds since the epoch, and by `performance.now()`. */
  set(time: number, monotonicTime: number): void;
}

/**
 * Keeps the time at which a copy was last confirmed, beginning with the present.
 *
 * After the clock was set back, the noted time can lie in the future, and would pass for a fresh confirmation. It is
 * then recomputed from the monotonic clock.
 */
export function confirmedTime(now: () => number): ConfirmedTime {
  let confirmed = { time: now(), monotonicTime: performance.now() };

  return {
    get() {
      const { time, monotonicTime } = confirmed;
      if (time > now()) confirmed = { monotonicTime, time: now() - Math.ceil(performance.now() - monotonicTime) };
      return confirmed.time;
    },
    set(time, monotonicTime) {
      confirmed = { time, monotonicTime };
    },
  };
}
