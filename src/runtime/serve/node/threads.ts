/**
 * Runs jobs in worker threads, for `pool.ts`: mostly reviews that are too large or too slow for the main thread.
 * Clusters take turns (`fair-queue.ts`), and a thread that is stuck or has crashed is replaced.
 *
 * Worker pools from npm hand each task to any thread and know no turns between clusters.
 */
import { REPLY_MARGIN_MS } from '../deadline.ts';
import { createFairQueue, type QueueTicket } from './fair-queue.ts';
import type { ThreadData } from './thread.ts';
import { startThread, type Thread, ThreadEnded } from './thread-client.ts';

/** `shed`: no thread was free in time. `late`: the thread did not answer in time, or ended. */
export type UnfinishedReason = 'shed' | 'late';

export interface Threads {
  /**
   * Runs `work` when a thread is free and its cluster has the turn. `work` calls `onWait` when the thread can do
   * something else meanwhile. The ticket's times are those of `performance.now`.
   */
  run<T>(ticket: QueueTicket, work: (thread: Thread, onWait: () => void) => Promise<T>): Promise<T | UnfinishedReason>;
  /** Makes all threads forget all bundles and snapshots but these. */
  retain(ids: ReadonlySet<string>): void;
  close(): Promise<void>;
}

/**
 * How long after its deadline a running job's answer is still awaited. A review stops by itself at the deadline, and
 * then needs a moment to answer. The rest of the margin is for the way back.
 */
const GRACE_MS = REPLY_MARGIN_MS - 300;
/** A thread that is still busy so long after the deadline is stuck. */
const STUCK_MS = 2_000;
/** The pause before a thread that ended is replaced, so that one that cannot start does not keep the server busy. */
const RESTART_MS = 100;
/**
 * How many reviews of a cluster may free their thread while they wait for its API. It is limited because all of them
 * need a thread again afterwards.
 */
const MAX_WAITING_FOR_API = 8;

interface Job extends QueueTicket {
  /** Never rejects. */
  work(thread: Thread, onWait: () => void): Promise<void>;
}

/** Starts `size` threads. One cluster may use all but one. */
export function createThreads(file: URL, size: number, data: ThreadData): Threads {
  const queue = createFairQueue<Job>({ share: Math.max(1, size - 1), now: () => performance.now() });
  const threads = new Set<Thread>();
  const busy = new Set<Thread>();
  const waitingForApi = new Set<Job>();
  let isClosed = false;

  const addThread = (): void => {
    if (isClosed) return;
    const thread = startThread(file, data, () => {
      threads.delete(thread);
      setTimeout(addThread, RESTART_MS).unref();
    });
    threads.add(thread);
    assign();
  };

  /** Gives each idle thread the next job of the queue. */
  const assign = (): void => {
    for (const thread of threads) {
      const job = busy.has(thread) ? undefined : queue.take();
      if (job) void occupy(thread, job);
    }
  };

  /** Runs a job. The thread is free again when the job ends or waits for an API. It is ended if the job is stuck. */
  const occupy = async (thread: Thread, job: Job): Promise<void> => {
    const release = (): void => {
      busy.delete(thread);
      queue.done(job.cluster);
      assign();
    };

    const onWait = (): void => {
      const waitingOfCluster = [...waitingForApi].filter(({ cluster }) => cluster === job.cluster);
      if (waitingForApi.has(job) || waitingOfCluster.length >= MAX_WAITING_FOR_API) return;
      waitingForApi.add(job);
      release();
    };

    busy.add(thread);
    const stuck = setTimeout(thread.end, timeLeft(job) + STUCK_MS);
    await job.work(thread, onWait);
    clearTimeout(stuck);

    // A job that has waited for an API has released its thread already.
    if (!waitingForApi.delete(job)) release();
  };

  for (let index = 0; index < size; index++) addThread();

  return {
    run: (ticket, work) =>
      new Promise((resolve, reject) => {
        const job: Job = {
          ...ticket,
          work: (thread, onWait) =>
            work(thread, onWait)
              .then(resolve, (error: unknown) => (error instanceof ThreadEnded ? resolve('late') : reject(error)))
              .finally(() => clearTimeout(timer)),
        };

        // At the deadline, a job that still waits is shed, and one that runs gets `GRACE_MS` more.
        let timer = setTimeout(() => {
          if (queue.remove(job)) resolve('shed');
          else timer = setTimeout(resolve, GRACE_MS, 'late');
        }, timeLeft(job));
        queue.push(job);
        assign();
      }),

    retain(ids) {
      for (const { loaded, call } of threads) {
        for (const id of loaded) if (!ids.has(id)) loaded.delete(id);
        call('retain', [ids]).catch(() => undefined);
      }
    },

    async close() {
      isClosed = true;
      await Promise.all([...threads].map((thread) => thread.end()));
    },
  };
}

/** Returns the milliseconds until a ticket's deadline, by `performance.now`; 0 after it. */
export function timeLeft({ deadline }: QueueTicket): number {
  return Math.max(0, deadline - performance.now());
}
