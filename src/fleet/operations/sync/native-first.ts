/**
 * The first step of a rollback in the clusters. The native copy of a bad policy denies whatever the function says, so
 * all clusters get their restored copies before any of them waits for a probe.
 */

import pMap from 'p-map';
import { planCluster } from '../deliver/converge.ts';
import { applyNative, pruneNative, recordNative } from '../deliver/native-order.ts';
import { TO_CLUSTER } from '../deliver/to-cluster.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { actionsOf } from '../objects/objects.ts';
import { type ClusterJob, failureResult } from './sync-clusters.ts';

/**
 * Applies and deletes only the native copies of each job's plan. Returns what it did, by the names of the clusters
 * whose copies are now right. It leaves out a cluster that fails, because the delivery after it reports that.
 */
export async function restoreNativeCopies(
  fleet: Fleet,
  jobs: readonly ClusterJob[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const restored = new Map<string, readonly string[]>();
  const restore = async ({ request, channel, guard }: ClusterJob): Promise<void> => {
    fleet.progress(`restoring the native policies of ${request.name}`);
    const plan = await planCluster(fleet, TO_CLUSTER, request, channel);
    await guard?.(plan);

    const { native } = plan.changes;
    const client = fleet.cluster(plan.connection.context);
    if (plan.before && native.apply.length > 0) await recordNative(fleet, plan, plan.before);
    await applyNative(fleet, client, native.apply);
    await pruneNative(fleet, client, native.prune);
    restored.set(request.name, actionsOf(native));
  };

  await pMap(
    jobs,
    (job) => restore(job).catch((error: unknown) => failureResult(job.request.name, error)),
    IN_PARALLEL,
  );
  return restored;
}
