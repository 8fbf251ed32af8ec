/**
 * Finds the clusters whose closed webhooks are out of date after a publish, promotion or rollback. Such a move changes what
 * the function decides, but only a sync changes the webhooks. Until then, an outage refuses requests by the old rules.
 */
import { pinFor } from '#runtime/bundle';
import { readClusters } from '../documents/clusters.ts';
import type { Fleet } from '../fleet.ts';
import { outageIn } from '../installation/outage.ts';
import type { MovePlan } from './move.ts';

/**
 * Returns the clusters of the move's channel whose newest webhooks were made for other rules or exceptions. Pending
 * clusters are left out, because the user is told to sync those anyway. Rejects with `StoreError`.
 */
export async function outdatedFilters(
  fleet: Fleet,
  { intent, channel, pending }: MovePlan,
): Promise<readonly string[]> {
  const names: string[] = [];
  for (const [name, cluster] of (await readClusters(fleet.store)).clusters) {
    const routing = cluster.routings?.at(-1)?.routing;
    if (cluster.channel !== intent.channel || pending.includes(name) || routing === undefined) continue;

    const served = pinFor(channel, name, cluster, routing);
    const { outage } = served ? await outageIn(fleet, name, cluster, { ...served, routing }) : {};
    if (outage?.outdated) names.push(name);
  }
  return names;
}
