/**
 * `postern sync --refresh`: the sync that is safe on a schedule. An exception ends by itself in the function, but stays
 * in the prefilter and in native copies until a sync. And a promotion or a rollback leaves some clusters to a sync.
 */

import pMap from 'p-map';
import { InputError } from '#engine/diagnostics';
import { deliveryTo, type SyncDelivery, wayOf } from '#fleet/project';
import { type Channel, type Cluster, isOlder, type Pin, pinFor } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { fetchBundle } from '../bundles/bundles.ts';
import { chooseDelivery } from '../deliver/choose.ts';
import { planCluster } from '../deliver/converge.ts';
import { existingChannel } from '../documents/channels.ts';
import { readClusters } from '../documents/clusters.ts';
import { contextOf, declaredIn } from '../documents/connection.ts';
import { isPromotion } from '../documents/revision-reasons.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { syncCommand } from '../hints.ts';
import { areNativeCopiesDue } from '../installation/native-copies.ts';
import { outageIn } from '../installation/outage.ts';
import type { Installed } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import { firstLabels, isSameView, wantedView } from '../rollout/views.ts';
import { targetOf } from '../target/target.ts';
import { without } from '../without.ts';
import { clusterRequests } from './cluster-requests.ts';
import { unrenewedFactsProblem } from './new-refusals.ts';
import { findHandEdit, findUnsyncedChange, UNSYNCED } from './only-revision.ts';
import type { SyncRequest } from './plan-channels.ts';

export interface RefreshRequest extends SyncRequest {
  /** The webhooks of the clusters that it does not select, as far as they could be read. */
  readonly others: ReadonlyMap<string, Installed>;
  /** The clusters that may need a refresh, but cannot get one. A notice has given the reason for each. */
  readonly leftOut: readonly string[];
}

/** Whether a cluster gets a refresh now. */
interface Decision {
  readonly isDue: boolean;
  /** Why it gets none, although it may need one. */
  readonly obstacle?: string;
}

/**
 * Builds the request for a sync that publishes nothing. It selects the clusters whose webhooks or native copies have an
 * expired exception or lack a promotion or a rollback, and those whose files wait for another sync. It never selects a
 * suspended one, which a sync would resume, and finishes no move in a cluster whose settings are not synced.
 *
 * Building it needs no signing key, and takes the policies from the store. Throws `InputError` if nothing is published.
 */
export async function refreshRequest(fleet: Fleet, out: string | undefined): Promise<RefreshRequest> {
  const { project, store, archive } = fleet;
  const delivery = deliveryTo(out);
  const { digest } = (await existingChannel(store, project.channel)).channel;

  const { clusters } = await readClusters(store);
  const declared = [...clusters].filter(([name]) => declaredIn(project, name));
  const others = new Map<string, Installed>();
  const leftOut: string[] = [];
  const leaveOut = (name: string, obstacle: string): void => {
    fleet.notify(`${name} is not refreshed: ${obstacle}`);
    leftOut.push(name);
  };

  const selectIfDue = async ([name, cluster]: readonly [string, Cluster]): Promise<readonly string[]> => {
    const webhooks = await targetOf(fleet, delivery, name, contextOf(project, name, cluster)).readWebhooks();
    // A cluster that does not answer may be suspended, and `doctor` reports it.
    if (webhooks instanceof InputError) {
      leaveOut(name, webhooks.message);
      return [];
    }

    const { isDue, obstacle } = await decide(fleet, name, cluster, delivery, webhooks);
    if (isDue) return [name];

    if (obstacle !== undefined) leaveOut(name, obstacle);
    others.set(name, webhooks);
    return [];
  };
  const due = await pMap(declared, selectIfDue, IN_PARALLEL);

  const [compiled, bundle] = await Promise.all([archive.policies(digest), fetchBundle(store, digest)]);
  return { compiled, bundle, out, noPublish: true, keepsSuspensions: true, only: due.flat(), others, leftOut };
}

async function decide(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  delivery: SyncDelivery,
  webhooks: Installed,
): Promise<Decision> {
  if (isSuspended(webhooks)) return { isDue: false };

  const isWaiting = await targetOf(fleet, delivery, name, contextOf(fleet.project, name, cluster)).isWaiting();
  const [routing] = webhooks.routings;
  if (isWaiting || routing === undefined) return { isDue: isWaiting };

  const { channel } = await existingChannel(fleet.store, cluster.channel);
  const pin = pinFor(channel, name, cluster, routing);
  if (!pin) return { isDue: false };

  // `promote` and `rollback` update only such clusters themselves.
  const { appliesAtOnce } = wayOf(delivery);
  const obstacle = appliesAtOnce ? await findUnrenewedPromotion(fleet, name, cluster, channel) : undefined;
  if (obstacle !== undefined) return { isDue: false, obstacle };

  const served = { ...pin, routing };
  const hasExpired = await hasExpiredException(fleet, name, cluster, served);
  if (!(await lacksMove(fleet, name, cluster, channel, served))) return { isDue: hasExpired };

  // What has kept the move away from a cluster keeps this sync away too. It comes first, since a new address would
  // look like an edit.
  const unsynced = await readUnsyncedChange(fleet, name, delivery, channel);
  if (unsynced !== undefined) {
    const sync = syncCommand(fleet.project, delivery, '--no-publish');
    const effect = `Its webhooks and native policies stay as they are until ${sync}`;
    return {
      isDue: false,
      obstacle: `${UNSYNCED} (${unsynced}). ${effect}, which also delivers that change, and ends all suspensions of clusters`,
    };
  }

  // An edit may be a step of an emergency.
  return { isDue: hasExpired || !appliesAtOnce || (await findHandEdit(fleet, name, cluster, webhooks)) === undefined };
}

/** Plans a cluster, and names the first change that comes from postern.yaml. If no plan can be made, the sync says why. */
async function readUnsyncedChange(
  fleet: Fleet,
  name: string,
  delivery: SyncDelivery,
  channel: Channel,
): Promise<string | undefined> {
  const settings = declaredIn(fleet.project, name) ?? {};
  const job = { delivery, noPublish: true, keepsSuspensions: true, isDryRun: true };
  const [request] = await clusterRequests(fleet, job, [[name, settings]]);
  try {
    const plan =
      request && (await planCluster(without(fleet, 'testedObjects'), chooseDelivery(delivery), request, channel));
    return plan?.before && findUnsyncedChange(plan, plan.before);
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    return undefined;
  }
}

/** Says why `promote` has left a cluster alone, if its revision would close it on facts that nobody renews. */
async function findUnrenewedPromotion(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  channel: Channel,
): Promise<string | undefined> {
  if (!isPromotion(channel.reason ?? '')) return undefined;

  const settings = declaredIn(fleet.project, name) ?? {};
  return unrenewedFactsProblem(fleet, { name, cluster, settings, present: channel, next: channel });
}

/** Whether the prefilter of a routing, or the cluster's native copies, may still have an exception that has ended. */
async function hasExpiredException(fleet: Fleet, name: string, cluster: Cluster, served: Pin): Promise<boolean> {
  // This also finds an exception that a rollback has taken back, and whose date is thus no longer known.
  const { outage } = await outageIn(fleet, name, cluster, served);
  if (outage?.outdated?.endedExceptions.length) return true;

  const { exceptions = [] } = (await unlessLost(fleet.archive.policies(served.digest))) ?? {};
  const isAnyExpired = exceptions.some(({ expires }) => Date.parse(expires) <= fleet.now());
  return isAnyExpired && areNativeCopiesDue(fleet, name, cluster, served);
}

/** Whether the channel's revision is a promotion or a rollback that the cluster has not got in full. */
async function lacksMove(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  channel: Channel,
  served: Pin,
): Promise<boolean> {
  if (channel.restored === undefined && !isPromotion(channel.reason ?? '')) return false;

  // No sync has run since. Even webhooks that cover the revision can have more than it needs.
  if (isOlder(cluster.pinnedFor ?? {}, channel)) return true;

  const wanted = wantedView(channel, name, firstLabels(name, cluster));
  if (!isSameView(served, wanted)) return true;

  const { outage } = await outageIn(fleet, name, cluster, served);
  return outage?.outdated !== undefined || areNativeCopiesDue(fleet, name, cluster, wanted);
}
