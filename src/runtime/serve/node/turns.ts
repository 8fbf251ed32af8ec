/**
 * Schedules the reviews that `pool.ts` decides in the main thread. They start in short time slices, with clusters
 * taking turns (`fair-queue.ts`). Between two slices, the event loop serves the sockets.
 *
 * A job that has started is never interrupted, so `work` must be short.
 */
import { REPLY_MARGIN_MS } from '../deadline.ts';
import { createFairQueue, type QueueTicket } from './fair-queue.ts';

export interface Turns {
  /**
   * Runs `work` in a turn of its cluster. Resolves to `shed` if it could not start within `GRACE_MS` after its
   * deadline. Times are those of `performance.now`.
   */
  run<T>(ticket: QueueTicket, work: () => Promise<T>): Promise<T | 'shed'>;
  /** The number of jobs that wait. */
  backlog(): number;
}

/** The usual length of a slice. No further job starts after it, unless the slice is extended. */
const SLICE_MS = 2;
/**
 * In a burst, a slice is extended to so many times what the sockets took before it. Otherwise TLS handshakes would
 * leave no time for answers, and each answer frees a connection that the API server can use again.
 */
const EXTENSION_FACTOR = 4;
/**
 * A token bucket limits the jobs that start in extensions: it holds `BURST_JOBS`, and refills in `REFILL_MS`. In a
 * lasting overload, long slices would only make other clusters wait.
 */
const BURST_JOBS = 2_000;
const REFILL_MS = 60_000;
/** How many jobs of a cluster may be under way. There are more than a few only while they wait for its API. */
const MAX_JOBS_PER_CLUSTER = 32;
/** How long after its deadline a job may still start. The rest of the margin is for the way back. */
const GRACE_MS = REPLY_MARGIN_MS - 150;

interface Job extends QueueTicket {
  start(): void;
}

export function createTurns(): Turns {
  const queue = createFairQueue<Job>({ share: MAX_JOBS_PER_CLUSTER, now: () => performance.now() });
  let isScheduled = false;
  let slice = { start: 0, extendedMs: 0 };
  /** The tokens left in the bucket: how many jobs may still start in extensions. */
  let tokens = BURST_JOBS;

  /** Plans the next slice for after the event loop has served the sockets. */
  const schedule = (): void => {
    if (isScheduled || queue.size() === 0) return;
    isScheduled = true;
    const since = performance.now();
    setImmediate(() => {
      isScheduled = false;
      const start = performance.now();
      const refill = ((start - slice.start) / REFILL_MS) * BURST_JOBS;
      tokens = Math.min(BURST_JOBS, tokens + refill);

      const socketsMs = start - since;
      slice = { start, extendedMs: EXTENSION_FACTOR * socketsMs };
      runSlice();
    });
  };

  /** Starts jobs until the slice and its extension are over, or no job may start. */
  const runSlice = (): void => {
    for (;;) {
      const elapsed = performance.now() - slice.start;
      const isInExtension = elapsed >= SLICE_MS;
      const mayExtend = elapsed < slice.extendedMs && tokens >= 1;
      if (isInExtension && !mayExtend) break;

      const job = queue.take();
      if (!job) return;
      if (isInExtension) tokens -= 1;
      job.start();
    }
    schedule();
  };

  return {
    backlog: queue.size,
    run: ({ cluster, since, deadline }, work) =>
      new Promise((resolve, reject) => {
        const left = deadline + GRACE_MS - performance.now();
        if (left <= 0) return resolve('shed');

        const timer = setTimeout(() => queue.remove(job) && resolve('shed'), left);
        const done = (): void => {
          queue.done(cluster);
          runSlice();
        };
        const start = (): void => {
          clearTimeout(timer);
          void work().then(resolve, reject).then(done);
        };

        const job: Job = { cluster, since, deadline, start };
        queue.push(job);
        schedule();
      }),
  };
}
