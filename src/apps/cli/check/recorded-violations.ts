/** What the function recorded in a cluster, for `check --draft-exceptions`. */

import type { Io } from '#authoring/output';
import { parseCluster, type ViewRequest } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import { DAY_MS } from '#engine/values';
import { findProject, openProjectStore } from '#fleet/project';
import { readViolations } from '#fleet/report/store.ts';
import { BundleError, StoreError, type Violation } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { readChosenProject } from '../project-flag.ts';
import { rollupAdvice } from '../report/roll-up.ts';

/** The buckets that `postern init` describes keep violations this long. */
const DAYS = 30;

/**
 * Reads the cluster's recorded violations for a draft. Without records the draft can lack violators, so that is said on
 * standard error. A draft does not need the store otherwise.
 */
export async function recordedViolations(
  args: Arguments<'namespace' | 'project'>,
  view: ViewRequest,
  io: Io,
): Promise<readonly Violation[]> {
  const none = (reason: string): readonly Violation[] => {
    io.err(
      `the draft has only objects that exist now, so it can lack deleted ones such as Helm's hook Jobs: ${reason}\n`,
    );
    return [];
  };
  const { cluster } = parseCluster(view);
  if (cluster === undefined || !(await findProject(args.text('project'))))
    return none('to read their records, give the name of the cluster with --cluster');
  try {
    const [found] = await readViolations(await openProjectStore(await readChosenProject(args), io), {
      names: [cluster],
      since: io.now() - DAYS * DAY_MS,
      now: io.now(),
      onProgress: io.progress,
      onUncached: rollupAdvice(io),
    });
    if (!found)
      return none(
        `${cluster} has no records of the last ${DAYS} days; the function keeps them if POSTERN_VIOLATIONS is true`,
      );
    if (found.unreadable + found.batch.dropped + (found.batch.throttled ?? 0) > 0)
      io.err(`some violations of ${cluster} were not kept or cannot be read, so the draft can lack violators\n`);
    const only = args.text('namespace');
    return found.batch.violations.filter(({ namespace }) => only === undefined || namespace === only);
  } catch (error) {
    if (!(error instanceof InputError || error instanceof StoreError || error instanceof BundleError)) throw error;
    return none(`cannot read their records: ${error.message}`);
  }
}
