/**
 * Turns the problems that `status` would report for a cluster into warnings in the plan of an export.
 *
 * An export only writes files, and cannot probe the webhooks that it writes. Without these warnings, it would
 * report success for a cluster that enforces nothing, or whose sender has stopped.
 */
import type { Diagnostic } from '#engine/diagnostics';
import type { Cluster } from '#runtime/bundle';
import { lastSyncOf } from '../documents/last-delivery.ts';
import type { Fleet } from '../fleet.ts';
import { fixFor } from '../hints.ts';
import type { Observation } from '../observe/observation.ts';
import { unmetBeforeSync } from '../state/conditions.ts';

/**
 * Returns a warning for each condition that the cluster does not meet before this sync. There are none until its sender
 * has probed once: a new cluster waits for its files, and that is no fault.
 *
 * `unmetBeforeSync` chooses the conditions: `identity`, `facts` and `probe`. The warnings do not fail the sync.
 */
export async function conditionWarnings(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  observed: Observation,
): Promise<readonly Diagnostic[]> {
  if (observed.reported?.time === undefined) return [];

  const delivery = lastSyncOf(fleet.project, name, cluster);
  const observedCluster = { name, cluster, delivery, observed, now: fleet.now() };

  // `fix` only ends the messages, and `fixFor` reads the channel, which is slow in a large fleet. So first see without
  // it whether there is anything to report.
  if (unmetBeforeSync({ ...observedCluster, fix: '' }).length === 0) return [];

  const fix = await fixFor(fleet, name, cluster);
  return unmetBeforeSync({ ...observedCluster, fix }).map(({ type, state, reason }) => ({
    severity: 'warning',
    code: `${type}-condition`,
    message: `before this sync it is ${state}: ${reason}`,
  }));
}
