/** Which jobs of a sender fail. Its Pod's readiness probe and its report both follow from that. */

import { rmSync, writeFileSync } from 'node:fs';
import type { Io } from '#authoring/output';
import type { SenderStatus } from '#runtime/report-schemas';
import { MAX_CAUSE } from '#snapshots';

type Failures = SenderStatus['failures'];

export interface Readiness {
  /** `failure` is why the job did not work this time. With `staysReady` it is only reported. */
  note(job: keyof Failures, failure: string | undefined, staysReady?: boolean): void;
  failures(): Failures;
}

/** The file `POSTERN_READY_FILE` exists while no job fails. A first audit can take half an hour, so readiness does not wait for it. */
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
  // The volume outlives a container that has crashed.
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
