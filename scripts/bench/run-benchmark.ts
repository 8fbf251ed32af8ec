/** Runs the process of a benchmark on a current `dist/`, and leaves none of its servers behind. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';

const INTERRUPTS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Builds `dist/` if a source has changed. Returns whether it is current then. */
export function buildIfStale(): boolean {
  return spawnSync(process.execPath, ['scripts/prepare.mjs'], { stdio: 'inherit' }).status === 0;
}

/**
 * Runs Node with these arguments, and resolves to its exit code. It gets a process group of its own, which is killed at
 * its end: a server that a failed benchmark has left would distort the figures of the next one.
 */
export async function runWithoutLeftovers(args: readonly string[]): Promise<number> {
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'inherit', 'inherit'], detached: true });
  await once(child, 'spawn');

  // The terminal sends Ctrl-C only to our own group.
  const forward = (signal: NodeJS.Signals): void => signalGroup(Number(child.pid), signal);
  for (const signal of INTERRUPTS) process.on(signal, forward);

  const [code] = await once(child, 'exit');
  for (const signal of INTERRUPTS) process.off(signal, forward);
  forward('SIGKILL');
  return code ?? 1;
}

function signalGroup(leader: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-leader, signal);
  } catch (error) {
    // ESRCH: the group has no process left.
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
