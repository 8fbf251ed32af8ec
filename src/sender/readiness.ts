/** Which jobs of a sender fail. Its Pod's readiness probe and its report both follow from that. */

import { rmSync, writeFileSync } from 'node:fs';
import type { Io } from '#authoring/output';
import type { SenderStatus } from '#runtime/report-schemas';
import { MAX_CAUSE } from '#snapshots';

type Failures = SenderStatus['failures'];

/**
 * The jobs are `snapshot`, `probe`, `audit` and `reports`. A new one needs a field in `failures` of
 * `runtime/report-schemas/probe.ts`, and `doctor` shows it only if `fleet/operations/health/sender-checks.ts` lists it.
 */
export interface Readiness {
  /** Records a job's turn. `failure` is why it did not work. With `staysReady` it is reported, and blocks nothing. */
  note(job: keyof Failures, failure: string | undefined, staysReady?: boolean): void;
  /** Why each job that fails now does so, by the name of the job. */
  failures(): Failures;
}

/**
 * Tracks the jobs, and keeps the file named by `POSTERN_READY_FILE` in place while none of them fails. The snapshot and
 * the probe must have worked once. A first audit can take half an hour, so readiness does not wait for it.
 *
 * `onTurn` is called for each turn that is noted, also for a failed one. It feeds the heartbeat.
 */
export function createReadiness(io: Io, onTurn: (job: keyof Failures) => void): Readiness {
  const file = io.env['POSTERN_READY_FILE'];
  /** The jobs that have failed, or not been tried yet. */
  const blocking = new Set<keyof Failures>(['snapshot', 'probe']);
  const failures = new Map<keyof Failures, string>();

  const update = (): void => {
    try {
      if (file && blocking.size === 0) writeFileSync(file, '');
      else if (file) rmSync(file, { force: true });
    } catch (error) {
      io.err(`postern: cannot write POSTERN_READY_FILE: ${error instanceof Error ? error.message : String(error)}\n`);
    }
  };
  // Remove any old file: the volume outlives a container that has crashed.
  update();
  return {
    note(job, failure, staysReady = false) {
      onTurn(job);
      if (failure === undefined || staysReady) blocking.delete(job);
      else blocking.add(job);

      if (failure === undefined) failures.delete(job);
      else failures.set(job, failure.slice(0, MAX_CAUSE));
      update();
    },
    failures: () => Object.fromEntries(failures),
  };
}
