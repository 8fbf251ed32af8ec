/**
 * Finds the clusters whose documents were given up with a leaked key. The project's store hides such a document, so
 * that a sync can write it anew. But the cluster's webhooks still call the function, so health checks must name it.
 */
import pMap from 'p-map';
import { KEY_CHANGE_GUIDE } from '#fleet/project';
import { clusterKey, decodeCluster, verifiedDocument } from '#runtime/bundle';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { clusterNames, readClusters, type StoredClusters } from './clusters.ts';

/**
 * Says what to do about a cluster whose stored document a leaked key has signed. Resolves to
 * `undefined` otherwise, and for a cluster that was disconnected. Rejects with `StoreError`.
 */
export async function leakProblem({ store, project }: Fleet, name: string): Promise<string | undefined> {
  const { leakedKeys = [] } = project;
  const key = clusterKey(name);
  const got = leakedKeys.length > 0 ? await store.get(key, { isUnverified: true }) : undefined;
  if (got?.kind !== 'object') return undefined;

  const bytes = await verifiedDocument(key, got.bytes, leakedKeys).catch(() => undefined);
  if (!bytes || saysRemoved(bytes)) return undefined;

  return `its document was given up with a leaked key. Follow ${KEY_CHANGE_GUIDE}#after-a-leak from step 4, or delete ${key} from the store if you have no such cluster`;
}

/** False for a document that cannot be decoded: whoever has the leaked key may have written it over a live cluster's. */
function saysRemoved(bytes: Uint8Array): boolean {
  try {
    return 'removed' in decodeCluster(bytes);
  } catch {
    return false;
  }
}

/** Reads all clusters like `readClusters`, and adds those that were given up to `unreadable`. */
export async function readClustersWithLeaked(fleet: Fleet): Promise<StoredClusters> {
  const stored = await readClusters(fleet.store);
  if (!fleet.project.leakedKeys?.length) return stored;

  const unreadable = new Map(stored.unreadable);
  const names = await clusterNames(fleet.store);
  const problems = await pMap(names, async (name) => [name, await leakProblem(fleet, name)] as const, IN_PARALLEL);
  for (const [name, problem] of problems) if (problem !== undefined) unreadable.set(name, problem);

  return { ...stored, unreadable };
}
