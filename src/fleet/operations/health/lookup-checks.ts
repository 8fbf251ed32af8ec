/** What `doctor` says about look-ups. */
import type { ClusterClient } from '#cluster-client';
import type { Cluster } from '#runtime/bundle';
import { providedScope } from '../facts/send.ts';
import { unservedLookups } from '../facts/unserved.ts';
import type { HealthCheck } from './checks.ts';

/**
 * Returns a note for each looked-up resource that the cluster does not serve. That is no failure, because a policy may
 * be meant for other clusters.
 */
export async function lookupChecks({ routings = [] }: Cluster, client: ClusterClient): Promise<readonly HealthCheck[]> {
  // Only the newest routing counts. A check that resolves is shown as `ok`.
  const notes = await unservedLookups(client, providedScope(routings.slice(-1)));
  return notes.map((note) => ['look-up', async () => note]);
}
