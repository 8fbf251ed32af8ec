/** Runs the command in the test's own process. */
import { postern } from '#apps/cli/postern.ts';
import type { Io } from '#authoring/output/io.ts';
import { testIo } from './fake-io.ts';

export interface RunOptions {
  readonly stdin?: string;
  /** The whole environment. By default it is empty, so the command finds no program such as Git or kubectl. */
  readonly env?: Io['env'];
  /** By default, the clock stands still at the time of `testIo`. */
  readonly now?: Io['now'];
}

/**
 * Runs a command line to its end, and returns the exit code, standard output and standard error.
 *
 * To read the output of a running command, or to interrupt it, call `postern` with a `testIo` instead.
 */
export async function runPostern(args: readonly string[], { stdin, env, now }: RunOptions = {}) {
  const io = testIo(stdin, env);
  const code = await postern(args, { ...io, now: now ?? io.now });
  return { code, out: io.output(), err: io.errors() };
}
