/**
 * Runs the turns of the probe loop. Each also reports the sender's own status, even when no probe can be made.
 *
 * The status says which of the sender's jobs fail (`readiness.ts`). It is stored in one document with the probe's
 * result (`send-probe.ts`), so this loop is also how a failing snapshot or audit reaches `postern doctor`.
 */

import { timeSince } from '#engine/values';
import type { Fleet } from '#fleet/operations/for-sender.ts';
import type { SenderStatus } from '#runtime/report-schemas';
import { lostRevisionFinder } from './lost-revisions.ts';
import { ReportConflict } from './replace-report.ts';
import { type SentProbe, sendProbe, sendStatus } from './send-probe.ts';

/** Why each failing job fails, by its name: `snapshot`, `probe`, `audit` or `reports`. */
type JobFailures = SenderStatus['failures'];

export interface ProberOptions {
  readonly context: string | undefined;
  /** How often the sender probes while nothing changes. */
  readonly everyMs: number;
  /** Why the sender's jobs fail now. */
  readonly failures?: () => JobFailures;
}

export interface Prober {
  /** Runs one turn, and settles like `sendProbe`. `watchFailure` is why the watch of the webhooks keeps failing. */
  send(watchFailure?: string): Promise<SentProbe | undefined>;
  /** Whether another job has begun or stopped failing since the last report. */
  hasNews(): boolean;
}

/** Creates the prober of the cluster `name`. It remembers which failures it has reported, so keep one for all turns. */
export function createProber(fleet: Fleet, name: string, options: ProberOptions): Prober {
  const { context, everyMs, failures = (): JobFailures => ({}) } = options;

  // Leave out the probe's failure of the last turn: each turn finds that anew.
  const failuresOfOtherJobs = (): JobFailures => {
    const { probe: _, ...ofOtherJobs } = failures();
    return ofOtherJobs;
  };

  const findLost = lostRevisionFinder(fleet);
  /** The other jobs that were failing when the last turn began. */
  let reportedJobs = '';
  /** The failing jobs in the last status that was sent, and when that was. */
  let lastStatus = { jobs: '', at: Number.NEGATIVE_INFINITY };

  /**
   * Stores the status when there is no probe to report. It skips the write if the last status names the same failing
   * jobs, and is less than half an interval old: a failed probe is retried soon, and must not cost a write each time.
   */
  const reportStatus = async (allFailures: JobFailures): Promise<void> => {
    const isRecent = timeSince(lastStatus.at, fleet.now()) < everyMs / 2;
    if (isRecent && failingJobs(allFailures) === lastStatus.jobs) return;

    lastStatus = { jobs: failingJobs(allFailures), at: fleet.now() };
    await retryingConflict(() => sendStatus(fleet, name, allFailures, context)).catch(({ message }: Error) =>
      fleet.notify(`postern: cannot report the sender's status: ${message}`),
    );
  };

  const send = async (watchFailure: string | undefined): Promise<SentProbe | undefined> => {
    const ofOtherJobs = failuresOfOtherJobs();
    reportedJobs = failingJobs(ofOtherJobs);
    const allFailures = { ...ofOtherJobs, ...(watchFailure !== undefined && { probe: watchFailure }) };

    const sent = await retryingConflict(() => sendProbe(fleet, name, context, allFailures, findLost)).catch(
      async (error: Error) => {
        await reportStatus({ ...ofOtherJobs, probe: error.message });
        throw error;
      },
    );

    // A stored probe includes the status. A sender that is not set up to probe stores the status alone.
    if (sent) lastStatus = { jobs: reportedJobs, at: fleet.now() };
    else await reportStatus(ofOtherJobs);
    return sent;
  };

  return { send, hasNews: () => failingJobs(failuresOfOtherJobs()) !== reportedJobs };
}

/** Joins the names of the failing jobs, to compare them. Their messages can differ each time. */
function failingJobs(failures: JobFailures): string {
  return Object.keys(failures).sort().join();
}

/**
 * Runs `send`, and once more after a `ReportConflict`. The first attempt relies on the cached report, which another Pod
 * may have replaced in a rolling update. The second reads the store.
 */
function retryingConflict<T>(send: () => Promise<T>): Promise<T> {
  return send().catch((error: unknown) => (error instanceof ReportConflict ? send() : Promise.reject(error)));
}
