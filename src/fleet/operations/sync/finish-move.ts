/**
 * The second half of a promotion or a rollback: once the channel has moved, it brings the clusters of a direct sync to
 * the new revision. Nothing here can undo the move or fail the command.
 */

import pMap from 'p-map';
import { InputError } from '#engine/diagnostics';
import type { DeclaredCluster } from '#fleet/project';
import { type Channel, type Cluster, clusterKey } from '#runtime/bundle';
import { existingChannel } from '../documents/channels.ts';
import { existingCluster, readClusters } from '../documents/clusters.ts';
import { declaredIn } from '../documents/connection.ts';
import { isSyncedDirectly } from '../documents/last-delivery.ts';
import { withLease } from '../documents/lease.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { areFilesSuspended } from '../gitops/suspend.ts';
import { isSuspended } from '../objects/suspend.ts';
import type { Plan } from '../plan/plan.ts';
import type { MovePlan } from '../publish/move.ts';
import { without } from '../without.ts';
import { clusterRequests } from './cluster-requests.ts';
import { restoreNativeCopies } from './native-first.ts';
import { unrenewedFactsProblem } from './new-refusals.ts';
import { refuseOtherChanges, UNSYNCED } from './only-revision.ts';
import { type ClusterJob, type ClusterResult, failureResult, syncClusters } from './sync-clusters.ts';

/** A cluster that a move should update. */
export interface DirectCluster {
  readonly name: string;
  readonly settings: DeclaredCluster;
}

export interface FinishedMove {
  /** One row for each cluster that was reached. It has a `failure` if the cluster was left alone. */
  readonly results: readonly ClusterResult[];
  /** Why each other cluster was not even read, by its name. */
  readonly unread: ReadonlyMap<string, string>;
  /** The clusters whose native copies a rollback has restored, whatever became of their webhooks. */
  readonly withNativeCopies: readonly string[];
  /** The clusters that were left alone because they are suspended. */
  readonly suspended: readonly string[];
}

type Delivered = Omit<FinishedMove, 'unread'>;

const NOTHING_DELIVERED: Delivered = { results: [], withNativeCopies: [], suspended: [] };

/** How long a cluster that does not answer can delay the command. A login plugin takes a second or two of that. */
const REACH_TIMEOUT_MS = 6_000;

/** Lists the declared clusters of a channel that a direct sync has delivered. Rejects with `StoreError`. */
export async function listDirectClusters(
  { project, store }: Fleet,
  channel: string,
): Promise<readonly DirectCluster[]> {
  const isDirect = (name: string, cluster: Cluster): boolean =>
    cluster.channel === channel && isSyncedDirectly(project, name, cluster);

  return [...(await readClusters(store)).clusters].flatMap(([name, cluster]) => {
    const settings = declaredIn(project, name);
    return settings && isDirect(name, cluster) ? [{ name, settings }] : [];
  });
}

/** Lists those of the clusters whose exported files are suspended. A file that cannot be read does not count. */
export async function listSuspendedExports(fleet: Fleet, names: readonly string[]): Promise<readonly string[]> {
  const ifSuspended = async (name: string): Promise<readonly string[]> =>
    (await areFilesSuspended(fleet, name, await existingCluster(fleet.store, name))) ? [name] : [];
  return (await pMap(names, (name) => ifSuspended(name).catch(() => []), IN_PARALLEL)).flat();
}

/** Updates the `clusters` that this machine reaches, or with `isDryRun` plans that. It rejects only for a bug. */
export async function finishMove(
  fleet: Fleet,
  move: MovePlan,
  clusters: readonly DirectCluster[],
  isDryRun: boolean,
): Promise<FinishedMove> {
  const { intent, channel } = move;
  const unread = new Map<string, string>();
  const noteObstacle = async (cluster: DirectCluster): Promise<void> => {
    const obstacle = await findObstacle(fleet, move, cluster).catch(
      (error: unknown) => failureResult(cluster.name, error).failure,
    );
    if (obstacle !== undefined) unread.set(cluster.name, obstacle);
  };
  await pMap(clusters, noteObstacle, IN_PARALLEL);

  const reached = clusters.filter(({ name }) => !unread.has(name));
  if (reached.length === 0) return { ...NOTHING_DELIVERED, unread };

  // The objects in the policies' tests only serve as examples in warnings, and a move reads no policy file.
  const withoutFiles = without(fleet, 'testedObjects');
  // Another command may have moved the channel since this one released the lease.
  const deliverNewest = async (leased: Fleet): Promise<Delivered> =>
    deliver(leased, move, (await existingChannel(leased.store, intent.channel)).channel, reached, false);
  // A second rollback would go back by another revision, so the advice must not be to run it again.
  const delivering = isDryRun
    ? deliver(withoutFiles, move, channel, reached, true)
    : withLease(withoutFiles, `delivery of the ${intent.kind}`, deliverNewest, `run ${move.sync}`);
  const failAll = (error: unknown): Delivered => ({
    ...NOTHING_DELIVERED,
    results: reached.map(({ name }) => failureResult(name, error)),
  });
  return { ...(await delivering.catch(failAll)), unread };
}

/** Says why a cluster cannot be updated from here, as far as that shows without a plan. Rejects with `StoreError`. */
async function findObstacle(
  fleet: Fleet,
  { intent: { kind, channel }, found, channel: next }: MovePlan,
  { name, settings }: DirectCluster,
): Promise<string | undefined> {
  const { channel: declared = fleet.project.channel, context = name } = settings;
  if (declared !== channel) return `${UNSYNCED} (channel: ${channel} to ${declared})`;

  // Another key derives other tokens. Without any key this is a dry run, which assumes the usual one.
  const hasOtherKey = fleet.isOfflineKey || (fleet.signer && !(await fleet.hasPresentSignature(clusterKey(name))));
  if (hasOtherKey)
    return 'this command does not sign with the key that it was synced with. Sync it only with your usual key';

  // A rollback restores what the cluster has run before, so it must not be held up.
  if (kind === 'promote') {
    const cluster = await existingCluster(fleet.store, name);
    const problem = await unrenewedFactsProblem(fleet, { name, cluster, settings, present: found?.channel, next });
    if (problem !== undefined) return problem;
  }

  if (await fleet.lacksContext(context)) return `this machine has no context \`${context}\``;
  try {
    await fleet.cluster(context).info(REACH_TIMEOUT_MS);
    return undefined;
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    return `this machine cannot reach it: ${error.message}`;
  }
}

async function deliver(
  fleet: Fleet,
  { nativeCopiesDue }: MovePlan,
  channel: Channel,
  clusters: readonly DirectCluster[],
  isDryRun: boolean,
): Promise<Delivered> {
  const job = { delivery: { kind: 'apply' }, noPublish: true, keepsSuspensions: true, isDryRun } as const;
  const declarations = clusters.map(({ name, settings }) => [name, settings] as const);
  const requests = await clusterRequests(fleet, job, declarations);

  const suspended = new Set<string>();
  const guard = (plan: Plan): Promise<void> => {
    if (plan.observed.installed && isSuspended(plan.observed.installed)) suspended.add(plan.request.name);
    return refuseOtherChanges(fleet, plan);
  };
  const jobs = requests.map((request) => ({ request, channel, guard }));

  const isUrgent = ({ request }: ClusterJob): boolean =>
    channel.restored !== undefined && !isDryRun && nativeCopiesDue.includes(request.name);
  const restored = await restoreNativeCopies(fleet, jobs.filter(isUrgent));

  const results = (await syncClusters(fleet, jobs)).map((result) => ({
    ...result,
    actions: [...new Set([...(restored.get(result.name) ?? []), ...result.actions])],
  }));
  return { results, withNativeCopies: [...restored.keys()], suspended: [...suspended] };
}
