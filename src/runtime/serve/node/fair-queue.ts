/**
 * A queue in which clusters take turns (round robin). None may run more than its share of jobs at a time, so one of
 * them cannot make the others wait. Reviews wait in one for the main thread (`turns.ts`), and in another for a worker
 * thread (`threads.ts`).
 *
 * Nothing is refused here: under `failurePolicy: Ignore`, a refused review is an admitted object.
 * `http/memory-budget.ts` bounds the memory of what waits. Nor does a job expire here: its owner must `remove` it.
 */

/** Whose job it is, since when it waits, and when it must be done. Times are milliseconds of the queue's clock. */
export interface QueueTicket {
  readonly cluster: string;
  readonly since: number;
  readonly deadline: number;
}

export interface FairQueue<Job extends QueueTicket> {
  push(job: Job): void;
  /** Takes the next job whose cluster is below its share. Call `done` exactly once when that job ends. */
  take(): Job | undefined;
  done(cluster: string): void;
  /** Takes a job out of the queue. Returns whether it was still waiting. */
  remove(job: Job): boolean;
  /** The number of jobs that wait. */
  size(): number;
}

export interface QueueOptions {
  /** How many jobs of one cluster may run at the same time. */
  readonly share: number;
  /** Milliseconds, from any start. */
  readonly now: () => number;
}

/**
 * A job with less than this share of its time left yields to the others. In a lasting overload, all would otherwise
 * start too late.
 */
const NEARLY_LATE = 0.15;

/** The waiting jobs of one cluster, and the number of its running ones. */
interface Lane<Job> {
  /** The oldest first. */
  readonly jobs: Set<Job>;
  running: number;
}

export function createFairQueue<Job extends QueueTicket>({ share, now }: QueueOptions): FairQueue<Job> {
  /** In the order of their turns. */
  const lanes = new Map<string, Lane<Job>>();
  let size = 0;

  const dropIfIdle = (cluster: string, { running, jobs }: Lane<Job>): void => {
    if (running === 0 && jobs.size === 0) lanes.delete(cluster);
  };

  return {
    push(job) {
      const lane = lanes.get(job.cluster) ?? { jobs: new Set(), running: 0 };
      lanes.set(job.cluster, lane);
      lane.jobs.add(job);
      size += 1;
    },

    take() {
      for (const [cluster, lane] of lanes) {
        const job = lane.running < share ? nextOf(lane.jobs, now()) : undefined;
        if (!job) continue;

        lane.jobs.delete(job);
        size -= 1;
        lane.running += 1;

        // Move the cluster to the end of the order.
        lanes.delete(cluster);
        lanes.set(cluster, lane);
        return job;
      }
      return undefined;
    },

    done(cluster) {
      const lane = lanes.get(cluster);
      if (!lane) return;
      lane.running -= 1;
      dropIfIdle(cluster, lane);
    },

    remove(job) {
      const lane = lanes.get(job.cluster);
      if (!lane?.jobs.delete(job)) return false;
      size -= 1;
      dropIfIdle(job.cluster, lane);
      return true;
    },

    size: () => size,
  };
}

/** Returns the oldest job that is not nearly late, or the newest if all are. */
function nextOf<Job extends QueueTicket>(jobs: Iterable<Job>, time: number): Job | undefined {
  let newest: Job | undefined;
  for (const job of jobs) {
    const hasTimeLeft = job.deadline - time > NEARLY_LATE * (job.deadline - job.since);
    if (hasTimeLeft) return job;
    newest = job;
  }
  return newest;
}
