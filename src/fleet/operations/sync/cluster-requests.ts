/** Turns what a command asks of the fleet into one request for each cluster. */

import { isDeepStrictEqual } from 'node:util';
import pMap from 'p-map';
import { SYSTEM_NAMESPACES } from '#compiler/webhook';
import { type DeclaredCluster, modeOf, wayOf } from '#fleet/project';
import { readCluster } from '../documents/clusters.ts';
import { connectionOf } from '../documents/connection.ts';
import { askFunction } from '../documents/deployed.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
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

  const settingsOf = async ([name, settings]: (typeof clusters)[number]) =>
    [name, keepsSuspensions ? await withStoredExclusions(fleet, name, settings) : settings] as const;

  return (await pMap(clusters, settingsOf, IN_PARALLEL)).map(([name, settings]) => ({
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

/**
 * A list that 0.17.0 has stored can lack the namespaces that the same line of postern.yaml gains today. Nobody has made
 * that change, so it must not hold up a rollback, a promotion or a refresh. Those keep the stored list.
 */
async function withStoredExclusions(
  { store }: Fleet,
  name: string,
  settings: DeclaredCluster,
): Promise<DeclaredCluster> {
  const written = settings.excludedNamespaces?.filter((namespace) => !SYSTEM_NAMESPACES.includes(namespace));
  if (!written?.length) return settings;

  const { excludedNamespaces: stored } = connectionOf(name, await readCluster(store, name));
  return isDeepStrictEqual(stored, written) ? { ...settings, excludedNamespaces: written } : settings;
}
