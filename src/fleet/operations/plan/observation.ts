/** Finds out what a cluster has: through kubectl, or for an export from the report of its sender. */

import type { ClusterClient } from '#authoring/cluster';
import { minorOf } from '#engine/kubernetes';
import type { DeclaredCluster } from '#fleet/project';
import type { Cluster, LiveFacts } from '#runtime/bundle';
import { BundleError, StoreError } from '#runtime/bundle';
import { FactError, joinScopes } from '#runtime/facts';
import { unlessLost } from '../bundles/archive.ts';
import type { FleetRouting } from '../bundles/routings.ts';
import { connectionOf, isJoined } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import type { Exported } from '../gitops/folder.ts';
import type { Installed } from '../objects/installed.ts';
import { installedAmong, installedIn } from '../objects/installed.ts';
import { observe, refuseOtherCluster } from '../observe/observe.ts';
import { probeCluster } from '../observe/probe.ts';
import type { SenderStatus } from '../observe/proof.ts';
import { readSenderStatus } from '../observe/proof.ts';
import { isStale, storedSnapshot } from '../observe/store-problem.ts';
import { findWitness, isWitness } from '../observe/witness.ts';
import type { ClusterRequest, Observation } from '../render/input.ts';

/** Refuses another cluster than before, unless the user has named its context just now. Throws `InputError`. */
export async function observeWithAccess(
  fleet: Fleet,
  { name, settings }: ClusterRequest,
  before: Cluster | undefined,
  isNewContext = false,
): Promise<Observation> {
  const context = settings.context ?? name;
  const client = fleet.cluster(context);
  const observed = await observe(client, name);
  if (!isNewContext) refuseOtherCluster(name, { ...connectionOf(name, before), context }, observed);
  const live = before?.facts?.source === 'live' ? before.facts : undefined;
  return {
    ...observed,
    hasAccess: true,
    sender: await senderStatusOf(fleet, name, settings, before),
    hasNewAuthority: live !== undefined && (await hasNewAuthority(client, live)),
  };
}

/** Rejects with `StoreError` when the store does not answer. */
export async function observeWithoutAccess(
  fleet: Fleet,
  { name, settings }: ClusterRequest,
  before: Cluster | undefined,
  exported: Exported,
): Promise<Observation> {
  const inFiles = installedAmong(exported.webhooks, name);
  const files = { installed: inFiles, routing: await routingOf(fleet, inFiles) };
  if (!before) return { hasAccess: false, exported: files };
  const witness = await findWitness(fleet, name, before, undefined);
  const sender = isWitness(witness) ? witness : undefined;
  const { record, isRotating } = connectionOf(name, before);
  // A machine with a context for the cluster can stand in for a sender. It is only asked when something waits for the answer.
  const client = fleet.cluster(settings.context ?? name);
  const installed = sender?.installed ?? (isRotating ? await webhooksIfReached(client, name) : undefined);
  const needsProof = settings.failClosed && !settings.failClosedWithoutProof && !record.mayFailClosed;
  const probed = needsProof ? await (sender?.probe() ?? probeCluster(client, 'installed')) : undefined;
  return {
    hasAccess: false,
    uid: sender?.proof?.uid,
    provider: sender?.proof?.provider,
    // An old report is still newer than the version that the cluster joined with.
    kubernetes: newerVersion(witness?.proof?.kubernetes, sender ? undefined : settings.kubernetes),
    installed,
    isProved: probed?.kind === 'answered' && probed.report.cluster === name && probed.report.facts === undefined,
    sender: await senderStatusOf(fleet, name, settings, before),
    facts: await providedFacts(fleet, name, before),
    exported: files,
  };
}

/** The routing of some webhooks. Absent when their URLs name none, and when the store has lost it. */
export async function routingOf(
  { archive }: Fleet,
  installed: Installed | undefined,
): Promise<FleetRouting | undefined> {
  const [id] = installed?.routings ?? [];
  return id === undefined ? undefined : unlessLost(archive.routing(id));
}

function newerVersion(one: string | undefined, other: string | undefined): string | undefined {
  return one === undefined || (other !== undefined && minorOf(other) > minorOf(one)) ? other : one;
}

/** Without webhooks of this cluster, the context may be that of another one. */
async function webhooksIfReached(client: ClusterClient, name: string): Promise<Installed | undefined> {
  const installed = await installedIn(client, name).catch(() => undefined);
  return installed?.configurations.length ? installed : undefined;
}

/** Only the credentials of a joined cluster depend on it. */
async function senderStatusOf(
  { store }: Fleet,
  name: string,
  settings: DeclaredCluster,
  before: Cluster | undefined,
): Promise<SenderStatus | undefined> {
  return before && isJoined(settings) ? unlessUnusable(readSenderStatus(store, name, before)) : undefined;
}

/** What the stored snapshot holds. For live facts, what the files of earlier exports gave the rights for. */
async function providedFacts({ store, now }: Fleet, name: string, cluster: Cluster): Promise<Observation['facts']> {
  const { unwritten } = connectionOf(name, cluster).record;
  const written = joinScopes(
    (cluster.routings ?? []).flatMap(({ routing, facts }) => (routing === unwritten ? [] : (facts ?? []))),
  );
  if (cluster.facts?.source !== 'snapshot') return cluster.facts && { scope: written, isStale: false };
  const snapshot = await unlessUnusable(storedSnapshot(store, name, cluster));
  return snapshot && { scope: snapshot.scope ?? written, isStale: isStale(snapshot, cluster, now()) };
}

/** What a sender has stored can be damaged, or have the signature of a key that has ended. Its next write replaces it. */
function unlessUnusable<Value>(reading: Promise<Value>): Promise<Value | undefined> {
  return reading.catch((error: unknown) => {
    const isUnusable =
      error instanceof StoreError
        ? error.code !== 'unavailable' && error.code !== 'denied'
        : error instanceof BundleError || error instanceof FactError;
    if (isUnusable) return undefined;
    throw error;
  });
}

/** Whether the kubeconfig has another certificate authority for the same address. During a rotation the old one still works. */
async function hasNewAuthority(client: ClusterClient, live: LiveFacts): Promise<boolean> {
  const { server, certificate = live.certificate } = await client.endpoint().catch(() => live);
  return server === live.server && certificate !== live.certificate;
}
