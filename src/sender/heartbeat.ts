/**
 * Tells the liveness probe of the sender's Pod that neither the process nor one of its jobs hangs. A turn is one pass
 * of a job. A job that fails still ends its turns, so it does not count as hanging.
 *
 * There are four jobs. `snapshot`, `probe` and `audit` are the loops of `loops.ts`, and are watched. `reports` ends
 * turns too, but is not watched: it has one only when reports are due. It runs inside the audit's turn, so if it hangs,
 * the audit does.
 */

import { writeFileSync } from 'node:fs';
import type { Io } from '#authoring/output';
import { MINUTE_MS } from '#engine/values';

/** How long one turn of each job may take. A request times out after about a minute, and an audit after 30 minutes. */
const LONGEST_TURN_MS = { snapshot: 15 * MINUTE_MS, probe: 15 * MINUTE_MS, audit: 120 * MINUTE_MS };
/** The liveness probe fails once the file is a minute old (`fleet/operations/pods/sender.ts`). */
const BEAT_MS = 10_000;

/**
 * Rewrites the file named by `POSTERN_HEARTBEAT_FILE` every ten seconds until the signal, except while a job is
 * overdue. Without that variable it does nothing. `everyMs` is the pause between two turns.
 *
 * Call the returned function whenever a job has ended a turn. It accepts any job, and ignores those that
 * `LONGEST_TURN_MS` lacks.
 */
export function startHeartbeat(
  io: Io,
  { everyMs, signal }: { readonly everyMs: number; readonly signal: AbortSignal },
): (job: string) => void {
  const file = io.env['POSTERN_HEARTBEAT_FILE'];
  if (!file) return () => undefined;

  const startedAt = performance.now();
  const endedAt = new Map<string, number>();
  const beat = (): void => {
    const overdue = Object.entries(LONGEST_TURN_MS).find(
      ([job, longestMs]) => performance.now() - (endedAt.get(job) ?? startedAt) > everyMs + longestMs,
    );
    try {
      if (overdue) io.err(`postern: the ${overdue[0]} hangs, so the liveness probe will fail\n`);
      else writeFileSync(file, `${new Date().toISOString()}\n`);
    } catch (error) {
      io.err(`postern: cannot write POSTERN_HEARTBEAT_FILE: ${(error as Error).message}\n`);
    }
  };
  beat();

  const timer = setInterval(beat, BEAT_MS).unref();
  signal.addEventListener('abort', () => clearInterval(timer));
  return (job) => void endedAt.set(job, performance.now());
}
