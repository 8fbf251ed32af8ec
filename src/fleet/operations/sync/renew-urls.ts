/**
 * The second part of `postern sync --refresh`: gives the URLs of each cluster's webhooks a new suffix when that is due
 * (documents/suffixes.ts). A renewal changes nothing else, and leaves a cluster alone if a sync would.
 */

import { randomBytes } from 'node:crypto';
import pMap from 'p-map';
import { InputError } from '#engine/diagnostics';
import { HOUR_MS } from '#engine/values';
import { withoutSuffixes } from '#engine/webhook';
import { deliveryTo, type SyncDelivery, wayOf } from '#fleet/project';
import { type Cluster, canonicalJson } from '#runtime/bundle';
import { type Changes, changeLines } from '../diff/diff.ts';
import { existingChannel } from '../documents/channels.ts';
import { readClusters } from '../documents/clusters.ts';
import { connectionOf, declaredIn } from '../documents/connection.ts';
import { withLease } from '../documents/lease.ts';
import { needsNewSuffix } from '../documents/suffixes.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { type Installed, withoutUrlSuffixes } from '../objects/installed.ts';
import { exemptionsOf } from '../objects/managed-namespaces.ts';
import { indexObjects, objectChanges } from '../objects/objects.ts';
import { isSuspended } from '../objects/suspend.ts';
import { observeInStore } from '../observe/in-store.ts';
import type { Plan } from '../plan/plan.ts';
import { without } from '../without.ts';
import { clusterRequests } from './cluster-requests.ts';
import { type ClusterJob, type ClusterResult, syncClusters } from './sync-clusters.ts';

/**
 * Renews the URLs of those clusters that are due. `webhooks` has what each cluster, or its files, had just now. A row
 * with a `failure` says why its cluster was left alone. A dry run needs no signing key. Rejects with `StoreError`.
 */
export async function renewUrls(
  fleet: Fleet,
  webhooks: ReadonlyMap<string, Installed>,
  out: string | undefined,
  isDryRun: boolean,
): Promise<readonly ClusterResult[]> {
  if (webhooks.size === 0) return [];

  const delivery = deliveryTo(out);
  const { clusters } = await readClusters(fleet.store, [...webhooks.keys()]);
  const dueOf = async ([name, cluster]: readonly [string, Cluster]): Promise<readonly string[]> => {
    const delivered = webhooks.get(name);
    return delivered && (await isDue(fleet, name, cluster, delivery, delivered)) ? [name] : [];
  };
  const due = (await pMap(clusters, dueOf, IN_PARALLEL)).flat();
  if (due.length === 0) return [];

  const renew = async (using: Fleet): Promise<readonly ClusterResult[]> =>
    syncClusters(using, await listJobs(using, due, delivery, isDryRun));
  const withoutFiles = without(fleet, 'testedObjects');
  return isDryRun ? renew(withoutFiles) : withLease(withoutFiles, 'renewal of URLs', renew);
}

async function isDue(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  delivery: SyncDelivery,
  delivered: Installed,
): Promise<boolean> {
  if (delivered.suffixes.length === 0 || delivered.routings.includes(undefined) || isSuspended(delivered)) return false;

  // A push has failed, or the cluster or the bucket was restored.
  const { record } = connectionOf(name, cluster);
  const newest = record.suffixes?.at(-1);
  if (newest !== undefined && !delivered.suffixes.includes(newest)) return true;

  // In the hour after a change, somebody may be watching or undoing it. A wrong clock can have dated it ahead.
  const { channel } = await existingChannel(fleet.store, cluster.channel);
  if (Math.abs(fleet.now() - Date.parse(channel.createdAt)) < HOUR_MS) return false;

  const seen = wayOf(delivery).appliesAtOnce
    ? delivered
    : (await observeInStore(fleet, name, cluster)).bySender?.installed;
  return needsNewSuffix(record, seen?.suffixes ?? [], fleet.now());
}

async function listJobs(
  fleet: Fleet,
  names: readonly string[],
  delivery: SyncDelivery,
  isDryRun: boolean,
): Promise<readonly ClusterJob[]> {
  const declarations = names.map((name) => [name, declaredIn(fleet.project, name) ?? {}] as const);
  const requests = await clusterRequests(fleet, { delivery, noPublish: true, isDryRun }, declarations);

  const jobOf = async (request: ClusterJob['request']): Promise<ClusterJob> => ({
    request: { ...request, newSuffix: randomBytes(16).toString('hex') },
    channel: (await existingChannel(fleet.store, request.settings.channel ?? fleet.project.channel)).channel,
    guard: refuseMoreThanRenewal,
  });
  return pMap(requests, jobOf, IN_PARALLEL);
}

/** Throws `InputError` if a plan changes more than the suffix. What differs may be a step of an emergency. */
async function refuseMoreThanRenewal(plan: Plan): Promise<void> {
  const { request, before, document } = plan;
  const [change] = changeLines(request, changesBesidesSuffix(plan));
  if (change !== undefined) throw new InputError(`a sync would change more there (${change})`);

  // Not every setting has a line in the plan.
  const formatSettings = (cluster: Cluster): string =>
    canonicalJson([without(connectionOf(request.name, cluster), 'record'), cluster.tokens, cluster.celCosts ?? '']);
  if (!before || formatSettings(before) !== formatSettings(document))
    throw new InputError('a sync would change its settings or its token');
}

function changesBesidesSuffix({ changes, present, connection }: Plan): Changes {
  const existing = indexObjects([...(present.objects?.values() ?? [])].map(withoutUrlSuffixes));
  const wanted = changes.webhooks.apply.map(withoutUrlSuffixes);
  const { apply } = objectChanges(existing, wanted, [], exemptionsOf(connection));

  const files = changes.files.filter(({ file, text = '' }) => {
    const written = present.exported?.files[file];
    return written === undefined || withoutSuffixes(written) !== withoutSuffixes(text);
  });
  return { ...changes, webhooks: { ...changes.webhooks, apply }, files };
}
