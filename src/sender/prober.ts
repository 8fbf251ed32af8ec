/** Runs the turns of the probe loop. Each also reports the sender's own status, even when no probe can be made. */

import { timeSince } from '#engine/values';
import type { Fleet } from '#fleet/operations/for-sender.ts';
import type { SenderStatus } from '#runtime/report-schemas';
import { lostRevisionFinder } from './lost-revisions.ts';
import { ReportConflict } from './replace-report.ts';
import { type SentProbe, sendProbe, sendStatus } from './send-probe.ts';

export interface ProberOptions {
  readonly context: string | undefined;
  /** How often the sender probes while nothing changes. */
  readonly everyMs: number;
  /** Why the sender's jobs fail now. */
  readonly failures?: () => SenderStatus['failures'];
}

export interface Prober {
  /** Runs one turn, and settles like `sendProbe`. `watchFailure` is why the watch of the webhooks keeps failing. */
  send(watchFailure?: string): Promise<SentProbe | undefined>;
  /** Whether another job has begun or stopped failing since the last report. */
  hasNews(): boolean;
}

/** Creates the prober of the cluster `name`. It remembers which failures it has reported, so keep one for all turns. */
export function createProber(fleet: Fleet, name: string, options: ProberOptions): Prober {
  const { context, everyMs, failures = (): SenderStatus['failures'] => ({}) } = options;
  const otherFailures = (): SenderStatus['failures'] => {
    const { probe: _, ...others } = failures();
    return others;
  };

  // Only the names of the jobs are compared: the text of a failure can differ each time.
  const jobsIn = (some: SenderStatus['failures']): string => Object.keys(some).sort().join();
  const findLost = lostRevisionFinder(fleet);
  /** The other jobs that were failing when the last turn began. */
  let reportedJobs = '';
  /** The failing jobs in the last status that was sent, and when that was. */
  let status = { jobs: '', at: Number.NEGATIVE_INFINITY };

  /**
   * Stores the status when there is no probe to report. It skips the write if the last status names the same failing
   * jobs, and is less than half an interval old: a failed probe is retried soon, and must not cost a write each time.
   */
  const reportStatus = async (all: SenderStatus['failures']): Promise<void> => {
    if (jobsIn(all) === status.jobs && timeSince(status.at, fleet.now()) < everyMs / 2) return;
    status = { jobs: jobsIn(all), at: fleet.now() };
    await retryingConflict(() => sendStatus(fleet, name, all, context)).catch(({ message }: Error) =>
      fleet.notify(`postern: cannot report the sender's status: ${message}`),
    );
  };

  const send = async (watchFailure: string | undefined): Promise<SentProbe | undefined> => {
    const others = otherFailures();
    reportedJobs = jobsIn(others);
    const all = { ...others, ...(watchFailure !== undefined && { probe: watchFailure }) };
    const sent = await retryingConflict(() => sendProbe(fleet, name, context, all, findLost)).catch(
      async (error: Error) => {
        await reportStatus({ ...others, probe: error.message });
        throw error;
      },
    );
    if (sent) status = { jobs: reportedJobs, at: fleet.now() };
    else await reportStatus(others);
    return sent;
  };

  return { send, hasNews: () => jobsIn(otherFailures()) !== reportedJobs };
}

/**
 * Runs `send`, and once more after a `ReportConflict`. The first attempt relies on the cached report, which another Pod
 * may have replaced in a rolling update. The second reads the store.
 */
function retryingConflict<T>(send: () => Promise<T>): Promise<T> {
  return send().catch((error: unknown) => (error instanceof ReportConflict ? send() : Promise.reject(error)));
}
