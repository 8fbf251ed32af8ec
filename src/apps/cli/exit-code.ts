/** Turns the errors of a verb into messages and exit codes. */

import { reasonOf } from '#authoring/files/file-fault.ts';
import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { BundleError, StoreError } from '#runtime/bundle/errors.ts';

/** The exit code of a run. Never rejects. */
export async function exitCodeOf(run: () => Promise<ExitCode>, io: Io): Promise<ExitCode> {
  try {
    return await run();
  } catch (error) {
    if (error instanceof InputError) {
      io.err(`postern: ${error.message}\n`);
      return 2;
    }
    if (error instanceof StoreError || error instanceof BundleError) {
      io.err(`postern: ${error.message}\n`);
      return error.code === 'unavailable' ? 3 : 2;
    }
    const reason = reasonOf(error);
    if (reason !== undefined) {
      io.err(`postern: cannot use \`${(error as NodeJS.ErrnoException).path ?? ''}\`: ${reason}\n`);
      return 2;
    }
    io.err(`postern: a bug, please report it: ${error instanceof Error ? error.stack : String(error)}\n`);
    return 70;
  }
}
