/** Tells from a cluster's document how it got its webhooks. No field says that, but each way leaves its traces. */

import { relative, resolve } from 'node:path';
import {
  type DeliveryMode,
  deliveryTo,
  isWithoutCluster,
  type Project,
  portablePath,
  type SyncDelivery,
  type WayOfDelivery,
  wayOf,
} from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { type ClusterRecord, connectionOf, declaredIn } from './connection.ts';

type LastDelivery =
  | SyncDelivery
  /** Its newest webhooks are in a file that nobody has seen applied: of `connect`, or of an export before format 4. */
  | { readonly kind: 'file' }
  /** Such a file was applied since, or a direct sync before store format 4 has delivered. */
  | { readonly kind: 'unknown' };

function lastDeliveryOf(project: Project, name: string, cluster: Cluster | undefined): LastDelivery {
  const { out, applied, native } = connectionOf(name, cluster).record;
  if (out !== undefined) return deliveryTo(relative('.', resolve(project.folder, out)) || '.');

  const newest = cluster?.routings?.at(-1);
  if (newest?.exportedAt !== undefined && newest.routing !== applied) return { kind: 'file' };
  // Only a direct sync records `native`.
  return native === undefined ? { kind: 'unknown' } : { kind: 'apply' };
}

/** Returns the field of the next record by which `lastDeliveryOf` knows an export. `known` is the present record. */
export function recordFolder(project: Project, delivery: DeliveryMode, known: ClusterRecord): ClusterRecord {
  if (delivery.kind === 'export') return { out: portablePath(project.folder, delivery.folder) };
  // Asking for the URL of an exported cluster does not end its export.
  return isWithoutCluster(delivery) && known.out !== undefined ? { out: known.out } : {};
}

/** Returns the way of a sync that goes on from the last delivery. That is direct, unless an export has left a folder. */
export function lastSyncOf(project: Project, name: string, cluster: Cluster | undefined): SyncDelivery {
  const last = lastDeliveryOf(project, name, cluster);
  return last.kind === 'export' ? last : { kind: 'apply' };
}

/** Returns what the sync of `lastSyncOf` can do. It needs only a record, which may be one that is not stored yet. */
export function recordedWayOf({ out }: ClusterRecord): WayOfDelivery {
  return wayOf(deliveryTo(out));
}

/** Whether a sync has applied a cluster's newest webhooks itself, and the next one will too. */
export function isSyncedDirectly(project: Project, name: string, cluster: Cluster): boolean {
  return project.out === undefined && lastDeliveryOf(project, name, cluster).kind === 'apply';
}

/** Whether a cluster is known to get its webhooks as files, from `sync --out` or from `connect`. */
export function getsFiles(project: Project, name: string, cluster: Cluster): boolean {
  const { kind } = lastDeliveryOf(project, name, cluster);
  return project.out !== undefined || !declaredIn(project, name) || kind === 'export' || kind === 'file';
}

/**
 * Whether a cluster got its manifests through Git, and `postern.yaml` no longer declares it. Such a cluster may be
 * gone, but keeps its token until `disconnect`.
 */
export function hasLeft(project: Project, name: string, cluster: Cluster): boolean {
  if (project.broken?.has(name)) return false;
  return !declaredIn(project, name) && lastDeliveryOf(project, name, cluster).kind === 'export';
}
