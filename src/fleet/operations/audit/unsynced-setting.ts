/** An audit goes by a cluster's settings in the store, which only a sync brings there from postern.yaml. */
import { readCluster } from '../documents/clusters.ts';
import { connectionOf, isAudited } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';

/** Whether postern.yaml asks for audits of a cluster, and the store does not yet. Rejects with `StoreError`. */
export async function auditAwaitsSync({ project, store }: Fleet, name: string): Promise<boolean> {
  const declared = project.clusters[name];
  if (!declared || !isAudited(declared)) return false;

  return !isAudited(connectionOf(name, await readCluster(store, name)));
}
