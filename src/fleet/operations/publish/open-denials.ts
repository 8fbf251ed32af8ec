/** Finds the clusters that get a `Deny` binding by a publish, promotion or rollback, and that an outage leaves open. */
import { viewOf } from '#engine/policy';
import type { Channel, Cluster } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { readClusters } from '../documents/clusters.ts';
import { connectionOf } from '../documents/connection.ts';
import { hasOwnFailMode } from '../documents/connection-summary.ts';
import type { Fleet } from '../fleet.ts';
import { firstLabels, wantedView } from '../rollout/views.ts';
import type { MovePlan } from './move.ts';

/** Returns the names of those without a prefilter. For the others, `outdatedFilters` tells. Rejects with `StoreError`. */
export async function openDenials(fleet: Fleet, { intent, found, channel }: MovePlan): Promise<readonly string[]> {
  const names: string[] = [];
  for (const [name, cluster] of (await readClusters(fleet.store)).clusters) {
    const { failClosed, prefilter } = connectionOf(name, cluster);
    if (!found || cluster.channel !== intent.channel || failClosed || prefilter || hasOwnFailMode(name, cluster))
      continue;

    const before = await denyBindings(fleet, found.channel, name, cluster);
    const after = await denyBindings(fleet, channel, name, cluster);
    if (after.some((binding) => !before.includes(binding))) names.push(name);
  }
  return names;
}

async function denyBindings({ archive }: Fleet, channel: Channel, name: string, cluster: Cluster): Promise<string[]> {
  const view = wantedView(channel, name, firstLabels(name, cluster));
  const compiled = await unlessLost(archive.policies(view.digest));
  const bindings = compiled ? viewOf(compiled, view).validating.flatMap((policy) => policy.bindings) : [];
  return bindings.filter(({ validationActions }) => validationActions.includes('Deny')).map((binding) => binding.name);
}
