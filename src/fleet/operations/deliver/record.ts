/**
 * Writes a cluster's document during a delivery. Each write raises the document's revision, and throws `InputError` if
 * it starts from an older one. So always pass the document that the last write has returned.
 */

import { isDeepStrictEqual } from 'node:util';
import { type Cluster, canonicalJson, clusterKey } from '#runtime/bundle';
import { changeCluster } from '../documents/clusters.ts';
import { type ClusterRecord, connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import type { Installed } from '../objects/installed.ts';
import { without } from '../without.ts';

/** Merges `changes` into the cluster's record of what was done there, and returns the stored document. */
export function updateRecord(fleet: Fleet, name: string, cluster: Cluster, changes: ClusterRecord): Promise<Cluster> {
  const connection = connectionOf(name, cluster);
  const next = { ...connection, record: { ...connection.record, ...changes } };
  return saveCluster(fleet, name, cluster, { ...cluster, connection: next });
}

/** Whether the store has this content already, with the signature of today's key. */
export async function isSaved(fleet: Fleet, name: string, before: Cluster, next: Cluster): Promise<boolean> {
  const content = (cluster: Cluster): string => canonicalJson(without(cluster, 'revision', 'createdAt', 'suspensions'));
  // The first test is the fast one, but it tells an absent field from an undefined one.
  const isSame = isDeepStrictEqual(before, next) || content(before) === content(next);
  return isSame && fleet.hasPresentSignature(clusterKey(name));
}

/** Replaces a cluster's document, unless the store has this content already, and returns the stored one. */
export async function saveCluster(
  fleet: Fleet,
  name: string,
  before: Cluster | undefined,
  next: Cluster,
): Promise<Cluster> {
  return before && (await isSaved(fleet, name, before, next)) ? before : changeCluster(fleet.store, name, before, next);
}

/** Ends all tokens but the newest, if that is the only one in the cluster's webhooks. Returns whether it did. */
export async function endRotation(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  { tokenDigests }: Installed,
): Promise<boolean> {
  const usesOnlyNewest = tokenDigests.length > 0 && tokenDigests.every((digest) => digest === cluster.tokens.at(-1));
  if (usesOnlyNewest) await keepNewestToken(fleet, name, cluster);
  return usesOnlyNewest;
}

/** Ends all tokens but the newest, whichever the cluster uses. */
export async function keepNewestToken({ store }: Fleet, name: string, cluster: Cluster): Promise<void> {
  const tokens = cluster.tokens.slice(-1);
  const { isRotating: _, ...connection } = connectionOf(name, cluster);
  await changeCluster(store, name, cluster, { ...cluster, tokens, connection });
}
