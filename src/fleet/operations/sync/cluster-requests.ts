/** Turns what a command asks of the fleet into one request for each cluster. */

import { type DeclaredCluster, modeOf, wayOf } from '#fleet/project';
import { askFunction } from '../documents/deployed.ts';
import type { Fleet } from '../fleet.ts';
import type { ClusterRequest } from '../render/input.ts';
import type { SyncJob } from './plan-channels.ts';

/** `published` names the channels that get the checkout's policies from this command. */
export async function clusterRequests(
  fleet: Fleet,
  job: Omit<SyncJob, 'compiled' | 'bundle'>,
  clusters: readonly (readonly [name: string, settings: DeclaredCluster])[],
  published: readonly string[] = [],
): Promise<readonly ClusterRequest[]> {
  const { delivery, isDryRun = false, rotates = false, forgets = false, takesOver = false } = job;
  const { noPublish = false, allowAnyLoss = false, keepsSuspensions = false } = job;
  const deploysPods = wayOf(delivery).appliesAtOnce && fleet.project.image !== undefined;
  const hasStoreRoutes = deploysPods && (await askFunction(fleet)).kind === 'answered';

  return clusters.map(([name, settings]) => ({
    name,
    settings,
    ...modeOf(fleet.project, settings, delivery),
    isDryRun,
    rotates,
    noPublish,
    forgets,
    takesOver,
    keepsSuspensions,
    allowAnyLoss,
    isChannelPublished: published.includes(settings.channel ?? fleet.project.channel),
    hasStoreRoutes,
  }));
}
