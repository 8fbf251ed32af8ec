/** `postern report --roll-up`, and the advice to those who read records without roll-ups. */

import type { ExitCode, Io } from '#authoring/output';
import { plural } from '#engine/values';
import { firstDueCluster, resolveClusterNames, updateRollups, type ViolationReadOptions } from '#fleet/report/store.ts';
import type { BundleStore } from '#runtime/bundle';

/** In one day of one cluster. Between two hourly roll-ups, a calm cluster writes far fewer. */
const FILES_WORTH_ADVICE = 100;

interface Request {
  readonly names: readonly string[];
  /** Milliseconds since the epoch. */
  readonly since: number;
  readonly isDryRun: boolean;
}

export async function rollUp(store: BundleStore, { names, since, isDryRun }: Request, io: Io): Promise<ExitCode> {
  const clusters = await resolveClusterNames(store, names);
  const run = { since, now: io.now(), onProgress: io.progress };

  if (isDryRun) {
    const due = await firstDueCluster(store, clusters, run);
    if (due === undefined) io.err('no roll-up is due\n');
    else io.out(`a roll-up is due, at least for ${due}\n`);
    return 0;
  }

  const { addedFiles, unreadable, failures } = await updateRollups(store, clusters, run);
  if (unreadable > 0) io.err(`warning: ${plural(unreadable, 'file')} among the records cannot be read\n`);
  for (const failure of failures) io.err(`postern: ${failure}, so readers read that day's files one by one\n`);
  io.out(`added ${plural(addedFiles, 'file')} to the roll-ups of ${plural(clusters.length, 'cluster')}\n`);
  return failures.length > 0 ? 1 : 0;
}

/** Advises once, and at the first such day, because the rest can take minutes. */
export function rollupAdvice(io: Io): ViolationReadOptions['onUncached'] {
  let hasAdvised = false;

  return (reason, files) => {
    if (hasAdvised || files < FILES_WORTH_ADVICE) return;
    hasAdvised = true;
    io.err(`these records have no roll-up, so each file is read again each time: ${reason}
Run \`postern report --roll-up\` with write access, or let the workflow do that: docs/guides/ci.md#roll-ups\n`);
  };
}
