/**
 * Lets a snapshot wait a short time until the API server has confirmed that a mirror is up to date. Times are
 * milliseconds since the epoch.
 */

export interface AwaitedConfirmation {
  /**
   * Calls `ask`, and waits for an answer dated `since` or later, or for the timeout. While that answer is outstanding,
   * another call with the same `since` returns at once. So a list that hangs delays only one snapshot.
   */
  waitFor(since: number, ask: () => void): Promise<void>;
  /** Reports an answer of the API server. One that is dated before the awaited time is ignored. */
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
      request.notify = onLate;
    },

    onAnswer(time) {
      if (!awaited || time < awaited.since) return;
      awaited.notify();
      awaited = undefined;
    },
  };
}
