/**
 * An export cannot probe a cluster, so it could end well for one that enforces nothing. It warns of what `status` would
 * say.
 */
import type { Diagnostic } from '#engine/diagnostics';
import type { Cluster } from '#runtime/bundle';
import { lastDeliveryOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { fixFor } from '../hints.ts';
import type { Observation } from '../observe/observation.ts';
import { unmetBeforeSync } from '../state/conditions.ts';

/**
 * Returns a warning for each condition that the cluster does not meet before this sync. There are none until its sender
 * has probed once: a new cluster waits for its files, and that is no fault.
 */
export async function conditionWarnings(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  observed: Observation,
): Promise<readonly Diagnostic[]> {
  if (observed.reported?.time === undefined) return [];
  const delivery = lastDeliveryOf(fleet.project, name, cluster);
  const seen = { name, cluster, delivery, observed, now: fleet.now() };
  // Naming the fix reads the channel, which grows with the fleet.
  if (unmetBeforeSync({ ...seen, fix: '' }).length === 0) return [];
  return unmetBeforeSync({ ...seen, fix: await fixFor(fleet, name, cluster) }).map(({ type, state, reason }) => ({
    severity: 'warning',
    code: `${type}-condition`,
    message: `before this sync it is ${state}: ${reason}`,
  }));
}
