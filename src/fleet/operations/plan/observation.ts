/** What a plan knows of a cluster: through kubectl, or for an export from what its sender has stored. */

import type { ClusterClient } from '#cluster-client';
import { minorOf } from '#engine/kubernetes';
import { webhookSettingsOf } from '#fleet/project';
import type { Cluster, LiveFacts } from '#runtime/bundle';
import { joinScopes } from '#runtime/facts';
import { unlessLost } from '../bundles/archive.ts';
import type { FleetRouting } from '../bundles/routings.ts';
import { connectionOf } from '../documents/connection.ts';
import { defaultsForSync } from '../documents/defaults.ts';
import type { Fleet } from '../fleet.ts';
import { type Exported, FACTS, sharedObjectsIn } from '../gitops/folder.ts';
import { type Installed, installedAmong, installedIn } from '../objects/installed.ts';
import { observe, refuseOtherCluster } from '../observe/directly.ts';
import { observeInStore } from '../observe/in-store.ts';
import type { Observation } from '../observe/observation.ts';
import { probeCluster } from '../observe/probe.ts';
import { isStale } from '../observe/snapshot.ts';
import type { ClusterRequest, Preconditions, RenderInput } from '../render/input.ts';
import { roleNamespaces } from '../render/namespace-roles.ts';
import { otherOwnerError, otherOwnerOf, TAKE_OVER_FIX } from '../state/owner.ts';
import { copyInCluster, copyInFiles } from './present-copy.ts';

export interface ClusterKnowledge extends Pick<RenderInput, 'observed' | 'given' | 'presentCopy'> {
  /** Set if the cluster was read through kubectl. */
  readonly client?: ClusterClient;
}

/**
 * Observes a cluster through kubectl. Such a command provides the facts, probes, and applies the objects in one run, so
 * all preconditions count as met.
 *
 * Throws `InputError` if the context leads to another cluster than before, unless the user has named it just now. With
 * `checksOwner`, it also throws if the webhooks belong to another project, unless the request takes them over.
 */
export async function observeWithAccess(
  fleet: Fleet,
  { name, settings, takesOver, isNewContext, credentials }: ClusterRequest,
  before: Cluster | undefined,
  { checksOwner }: { readonly checksOwner: boolean },
): Promise<ClusterKnowledge & { readonly isTakenOver: boolean }> {
  const context = settings.context ?? name;
  const client = fleet.cluster(context);
  const direct = await observe(client, name);
  const owner = checksOwner ? await otherOwnerOf(fleet, client, name, direct.installed) : undefined;
  // What another project calls the cluster says nothing about the context.
  const observed =
    owner === undefined ? direct : { ...direct, installed: { ...direct.installed, otherName: undefined } };

  const connection = { ...connectionOf(name, before), context };
  if (settings.uid) refuseOtherCluster(name, { ...connection, record: { uid: settings.uid } }, observed);
  else if (!isNewContext) refuseOtherCluster(name, connection, observed);
  if (owner !== undefined && !takesOver) throw otherOwnerError(owner, TAKE_OVER_FIX);

  const live = before?.facts?.source === 'live' ? before.facts : undefined;
  // Only the credentials of a joined cluster depend on its sender.
  const { stored } = before && credentials.kind === 'joined' ? await observeInStore(fleet, name, before) : {};
  return {
    isTakenOver: owner !== undefined,
    client,
    observed: { ...stored, ...observed },
    presentCopy: await copyInCluster(client, connection.record),
    given: {
      isProved: true,
      facts: 'any',
      hasNewAuthority: live !== undefined && (await hasNewAuthority(client, live)),
    },
  };
}

/**
 * Observes a cluster by its exported files and by what its sender has stored. Flux or Argo CD applies the files, so
 * only what is there already counts. Rejects with `StoreError` when the store does not answer.
 */
export async function observeWithoutAccess(
  fleet: Fleet,
  request: ClusterRequest,
  before: Cluster | undefined,
  exported: Exported,
): Promise<ClusterKnowledge> {
  const { name, settings } = request;
  const inFiles = installedAmong(exported.webhooks, name);
  const given = {
    exportedRoles: exportedRoleNamespaces(exported),
    exportedNatives: exported.native,
    lastRendered: { installed: inFiles, routing: await routingOf(fleet, inFiles) },
  };
  const presentCopy = copyInFiles(exported);
  if (!before) return { observed: {}, presentCopy, given: { ...given, isProved: false, facts: undefined } };

  const { stored, bySender } = await observeInStore(fleet, name, before);
  const { record, isRotating } = connectionOf(name, before);
  const isReported = bySender?.installed !== undefined;

  // A machine with a context for the cluster can stand in for a sender. It is only asked when something waits for the
  // answer.
  const context = settings.context ?? name;
  const client = fleet.cluster(context);
  const { failClosed } = webhookSettingsOf(fleet.project, settings, defaultsForSync(name, before, request).values);
  const needsProof = failClosed && !settings.failClosedWithoutProof && !record.mayFailClosed;
  const asksCluster = needsProof && !isReported && !(await fleet.lacksContext(context));
  const probed = asksCluster ? await probeCluster(client, 'installed') : bySender?.probed;
  // A report has `facts` only to say what is wrong with them.
  const isPassed = probed?.kind === 'answered' && probed.report.cluster === name && probed.report.facts === undefined;

  const withoutReport = !isReported && {
    installed: isRotating ? await webhooksIfReached(client, name) : undefined,
    kubernetes: newerVersion(bySender?.kubernetes, settings.kubernetes),
  };
  return {
    observed: { ...stored, ...bySender, ...withoutReport },
    presentCopy,
    // `isProved` is only for a new proof. render/connection.ts itself accepts a recorded or waived one.
    given: { ...given, isProved: needsProof && isPassed, facts: providedFacts(fleet, name, before, stored) },
  };
}

/**
 * Observes a cluster for `--without-cluster`. As with any `connect`, webhooks that fail closed need no proof.
 * Rejects with `StoreError` when the store does not answer.
 */
export async function observeStoreOnly(
  fleet: Fleet,
  name: string,
  before: Cluster | undefined,
): Promise<ClusterKnowledge> {
  if (!before) return { observed: {}, given: { isProved: true, facts: undefined } };

  const { stored, bySender } = await observeInStore(fleet, name, before);
  const facts = providedFacts(fleet, name, before, stored);
  return { observed: { ...stored, ...bySender }, given: { isProved: true, facts } };
}

/** Returns the namespaces of the exported Roles. Only the Roles are parsed: they are the same in most clusters. */
function exportedRoleNamespaces({ files }: Exported): readonly string[] {
  const roles = (files[FACTS] ?? '').split(/^---\r?\n/m).filter((text) => /^kind: Role\r?$/m.test(text));
  return roleNamespaces(roles.flatMap((text) => sharedObjectsIn(text)));
}

/** The routing of some webhooks. Absent when their URLs name none, and when the store has lost it. */
export async function routingOf(
  { archive }: Fleet,
  installed: Installed | undefined,
): Promise<FleetRouting | undefined> {
  const id = installed?.routings.find((routing) => routing !== undefined);
  return id === undefined ? undefined : unlessLost(archive.routing(id));
}

function newerVersion(version: string | undefined, other: string | undefined): string | undefined {
  if (version === undefined || other === undefined) return version ?? other;
  return minorOf(other) > minorOf(version) ? other : version;
}

/**
 * Reads the cluster's webhooks, if its context answers and has any. Without webhooks of this cluster, the context may
 * be that of another one.
 */
async function webhooksIfReached(client: ClusterClient, name: string): Promise<Installed | undefined> {
  const installed = await installedIn(client, name).catch(() => undefined);
  return installed?.configurations.length ? installed : undefined;
}

/**
 * Returns the facts that the function can get now. With snapshots, that is the scope of the stored one. With live
 * facts, it is the scope of the routings that earlier exports have written, together with their rights. `undefined` if
 * there are none.
 */
function providedFacts(
  { now }: Fleet,
  name: string,
  cluster: Cluster,
  { snapshot }: Observation,
): Preconditions['facts'] {
  // `unwritten` is a routing that an export has stored, but has kept out of webhooks.yaml for lack of its facts.
  const { unwritten } = connectionOf(name, cluster).record;
  const writtenRoutings = (cluster.routings ?? []).filter(({ routing }) => routing !== unwritten);
  const written = joinScopes(writtenRoutings.flatMap(({ facts }) => facts ?? []));

  // `snapshot` is absent if the cluster uses none. A missing snapshot has a `kind` other than `stored`.
  if (!snapshot) return cluster.facts && { scope: written, isStale: false };
  if (snapshot.kind !== 'stored') return undefined;
  return { scope: snapshot.scope ?? written, isStale: isStale(snapshot.time, cluster, now()) };
}

/**
 * Whether the kubeconfig has another certificate authority for the same address. During a rotation the old one still
 * works.
 */
async function hasNewAuthority(client: ClusterClient, live: LiveFacts): Promise<boolean> {
  const { server, certificate = live.certificate } = await client.endpoint().catch(() => live);
  return server === live.server && certificate !== live.certificate;
}
