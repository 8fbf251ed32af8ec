/**
 * Removes the exported folders of clusters that the project no longer declares. Without its folder, Flux or Argo CD can
 * prune a cluster's webhooks. So the folder stays while the cluster seems to be alive.
 */

import { join } from 'node:path';
import type { Cluster } from '#runtime/bundle';
import { clusterNames } from '../documents/clusters.ts';
import { declaredIn } from '../documents/connection.ts';
import { readReport } from '../documents/reports.ts';
import type { Fleet } from '../fleet.ts';
import { removeExport } from '../gitops/folder.ts';
import { isRecent } from '../observe/by-sender.ts';
import type { SyncJob } from './plan-channels.ts';
import type { ClusterResult } from './sync-clusters.ts';

/** The folder of an export, and the names of the clusters whose folders in it go. */
interface RemovedFolders {
  readonly out: string;
  readonly removed: readonly string[];
}

interface Removals {
  /** Absent for a sync that writes no files. */
  readonly folders?: RemovedFolders;
  /** A warning for each cluster that keeps its folder, because it still applies it. */
  readonly kept: readonly ClusterResult[];
  /**
   * The declared clusters that are those kept ones under a new name, as their credentials show. The sync does not
   * connect them, so that a revert of the rename leaves nothing behind.
   */
  readonly newNames: readonly string[];
}

/**
 * The undeclared clusters that have a folder in `out`. Only those that this store knows: another project may write to
 * the same place.
 */
export async function undeclaredFolders(fleet: Fleet, out: string): Promise<readonly string[]> {
  // `broken` lists the files of clusters that could not be read. Any cluster may be declared in one of them.
  if (fleet.project.broken) return [];

  const names: string[] = [];
  for (const name of await clusterNames(fleet.store)) {
    if (declaredIn(fleet.project, name)) continue;
    // This is a dry run, which removes nothing.
    const hasExport = await removeExport(fleet, join(out, name), true);
    if (hasExport) names.push(name);
  }
  return names;
}

/**
 * Decides which exported folders of undeclared clusters a sync removes, and which stay because their clusters may still
 * apply them. A sync of selected clusters removes nothing. `stored` has the connected clusters. Rejects with
 * `StoreError`.
 */
export async function planRemovals(
  fleet: Fleet,
  { delivery, selector, only, allowAnyLoss }: SyncJob,
  stored: ReadonlyMap<string, Cluster>,
): Promise<Removals> {
  const removed: string[] = [];
  const kept: ClusterResult[] = [];
  const newNames: string[] = [];

  if (delivery.kind !== 'export') return { kept, newNames };

  for (const name of selector || only ? [] : await undeclaredFolders(fleet, delivery.folder)) {
    const cluster = stored.get(name);
    const found = cluster && !allowAnyLoss && (await reasonToKeep(fleet, name, cluster));
    if (!found) {
      removed.push(name);
      continue;
    }

    const message = `it is no longer declared, but ${found.reason}, so its folder stays. Declare \`${name}\` again, or remove the folder with --allow-any-loss`;
    kept.push({ name, actions: [], diagnostics: [{ severity: 'warning', code: 'kept-folder', message }] });
    if (found.newName !== undefined && !stored.has(found.newName)) newNames.push(found.newName);
  }

  return { folders: { out: delivery.folder, removed }, kept, newNames };
}

export async function removeFolders(fleet: Fleet, { out, removed }: RemovedFolders): Promise<void> {
  for (const name of removed) await removeExport(fleet, join(out, name), false);
}

/**
 * Says why an undeclared cluster may still apply its folder: its sender has reported lately, its report cannot be read,
 * or another name in postern.yaml has its credentials. Such a rename counts even while the sender is silent, as it is
 * in each outage of the function.
 */
async function reasonToKeep(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
): Promise<{ readonly reason: string; readonly newName?: string } | undefined> {
  const report = await readReport(fleet.store, name, cluster);
  if (report instanceof Error) return { reason: 'the report of its sender cannot be read' };

  const time = report.sender?.time ?? report.proof?.time;
  if (time === undefined) return undefined;

  for (const [newName, { credentials = [] }] of Object.entries(fleet.project.clusters))
    if (credentials.some(({ key }) => cluster.keys?.includes(key)))
      return { reason: `\`${newName}\` has its credentials`, newName };

  return isRecent(time, fleet.now()) ? { reason: 'its sender has reported in the last five minutes' } : undefined;
}
