/** A clock that jumps from one timer to the next. It also drives `AbortSignal.timeout`. */
import { onTestFinished } from 'vitest';
import { waitForThreads } from '../fleet-simulation/scheduler.ts';

export const START = Date.parse('2027-01-01T00:00:00Z');

/**
 * Starts a clock for the present test. `ownerOf` is asked when a timer is set, and the timer never fires if that owner
 * has `endsAt` before then. Each reading advances the clock by `tickMs`.
 */
export function startVirtualClock(ownerOf = () => undefined, tickMs = 0) {
  let time = START;
  /** The next one last. */
  let timers = [];

  const sleep = (milliseconds) =>
    new Promise((fire) => {
      const timer = { at: time + milliseconds, fire, owner: ownerOf() };
      timers.splice(timers.findLastIndex(({ at }) => at > timer.at) + 1, 0, timer);
    });

  const { timeout } = AbortSignal;
  AbortSignal.timeout = (milliseconds) => {
    const timer = new AbortController();
    void sleep(milliseconds).then(() => timer.abort(TIMED_OUT));
    return timer.signal;
  };
  onTestFinished(() => {
    AbortSignal.timeout = timeout;
  });

  return {
    now: () => (time += tickMs),
    sleep,

    /** Moves the clock until `work` has ended, and returns its result. */
    async run(work) {
      let hasEnded = false;
      const watched = Promise.resolve(work).finally(() => {
        hasEnded = true;
      });
      watched.catch(() => undefined);

      for (await waitForThreads(); !hasEnded; await waitForThreads()) {
        if (timers.length === 0) throw new Error('the work waits for something that never comes');
        time = Math.max(time, timers.at(-1).at);
        while (timers.at(-1)?.at <= time) {
          const { fire, owner } = timers.pop();
          if (!(owner?.endsAt <= time)) fire();
        }
      }
      return watched;
    },

    /** Lets time pass in which nothing runs, as in a frozen process. */
    skip(milliseconds) {
      time += milliseconds;
    },

    /** Forgets all timers, and goes back to `START`. */
    reset() {
      [time, timers] = [START, []];
    },
  };
}

const TIMED_OUT = new DOMException('timed out', 'TimeoutError');
