/** A move without a sync changes what the function decides, but not what the webhooks refuse while it is down. */
import { pinFor } from '#runtime/bundle';
import { readClusters } from '../documents/clusters.ts';
import type { Fleet } from '../fleet.ts';
import { outageIn } from '../objects/outage.ts';
import type { MovePlan } from './move.ts';

/** The clusters that follow the move at once, and whose prefilter was made for other rules or exceptions. */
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
