/**
 * Reads the state of a connected cluster, for `status`, `doctor` and the console. It needs no signing key, and reads no
 * Secret.
 */

import { type ClusterClient, hasCode, referenceOf } from '#cluster-client';
import { webhooksOf } from '#compiler/webhook';
import { viewOf } from '#engine/policy';
import { wayOf } from '#fleet/project';
import { PROBE_FORMAT } from '#runtime/admission';
import { type Channel, type Cluster, pinFor } from '#runtime/bundle';
import { readRetired } from '#runtime/serve';
import { connectionOf, declaredIn } from '../documents/connection.ts';
import { hasOwnFailMode } from '../documents/connection-summary.ts';
import type { FunctionAnswer } from '../documents/deployed.ts';
import { lastSyncOf } from '../documents/last-delivery.ts';
import type { Fleet } from '../fleet.ts';
import { fixFor } from '../hints.ts';
import { areNativeCopiesDue, wantedNativeCopies } from '../installation/native-copies.ts';
import { outageIn } from '../installation/outage.ts';
import { failsClosed, type Installed, installedIn, nativeObjectsIn, webhookEndpointOf } from '../objects/installed.ts';
import { joinReferences } from '../objects/objects.ts';
import { isSuspended } from '../objects/suspend.ts';
import { uidOf } from '../observe/directly.ts';
import { observeInStore } from '../observe/in-store.ts';
import type { Observation } from '../observe/observation.ts';
import { type ProbeResult, probeCluster, SETTLE_MS } from '../observe/probe.ts';
import { explainProbeFailure } from '../observe/probe-cause.ts';
import { olderFunctionProblem } from '../pods/older-peers.ts';
import { type OutageRisks, outageRisksIn } from '../render/outage-risks.ts';
import { presentPins } from '../rollout/pins.ts';
import { firstLabels, isSameView, wantedView } from '../rollout/views.ts';
import { listAdmittedInOutage } from './admitted-in-outage.ts';
import type { ObservedClusterState } from './cluster-state.ts';
import { type Drift, driftOf } from './drift.ts';
import { readMissedRules } from './hand-written.ts';
import { readLeftoverProblem } from './leftover-manager.ts';
import { hasOldWebhooks } from './older-webhooks.ts';
import { type SourceReaders, sourceReadersOf } from './source-problems.ts';

export interface StateRequest {
  readonly name: string;
  readonly cluster: Cluster;
  readonly channel: Channel;
  /** The cluster's client. Without one, only the store is asked. */
  readonly client: ClusterClient | undefined;
  /** Why the function does not answer this machine. */
  readonly functionOutage: string | undefined;
  /** Why the function says that its last check of the store failed for this cluster. */
  readonly functionFailure?: string | undefined;
  /** Asks for the newest store format that the function reads. All clusters of a command share the answer. */
  readonly functionFormat: () => Promise<FunctionAnswer>;
}

const APPLY_FILES = 'commit its newest files, and let Flux or Argo CD apply them';

/**
 * Observes a cluster, and compares it with what its channel wants.
 *
 * Rejects with `StoreError` if the store does not answer during the observation. An error in the comparison does not
 * reject: the state then has it as `storeProblem`.
 */
export async function readState(fleet: Fleet, request: StateRequest): Promise<ObservedClusterState> {
  const { name, cluster, channel, functionOutage, functionFailure } = request;
  const observed = await observeCluster(fleet, request);
  const delivery = lastSyncOf(fleet.project, name, cluster);
  const lacksFiles =
    !wayOf(delivery).appliesAtOnce && observed.installed !== undefined && lacksNewestFiles(request, observed.installed);
  // A function behind a Service need not be reachable from this machine. The one behind a local copy must be.
  const isBehindService = connectionOf(name, cluster).service && !declaredIn(fleet.project, name)?.localCopy;
  const state = {
    project: fleet.project,
    name,
    cluster,
    delivery,
    channel,
    observed,
    now: fleet.now(),
    fix: lacksFiles ? APPLY_FILES : await fixFor(fleet, name, cluster, { followed: channel }),
    functionProblem: functionFailure ?? (isBehindService ? undefined : functionOutage),
    // `firstLabels` are those with which the cluster joined its channel. They apply if the revision lists none for it.
    wanted: wantedView(channel, name, firstLabels(name, cluster)),
    ...(await installedOutage(fleet, request, observed.installed)),
    lacksFiles,
  };

  try {
    const drift = await readDrift(fleet, state);
    const newest = (await presentPins(fleet.archive, channel, name, cluster)).at(-1);
    // Native copies change only with a sync. If those in the cluster were read and compared, `drift.native` says
    // whether they differ. Otherwise, compare the wanted ones with those that the last sync has recorded.
    const areCopiesDue = !(drift && observed.natives) && (await areNativeCopiesDue(fleet, name, cluster, state.wanted));

    // The cluster needs a sync if its webhooks cannot serve the wanted revision, were made for other rules, or if its
    // native copies differ.
    const isBehind =
      (newest !== undefined && !isSameView(newest, state.wanted)) ||
      state.outage?.outdated !== undefined ||
      areCopiesDue ||
      drift?.native !== undefined;
    // That sync must not publish: the checkout can have drafts, or a change that was rolled back. A cluster that only
    // lacks its newest files needs no sync, and keeps that fix.
    const keepsChannel = isBehind && !lacksFiles;
    return {
      ...state,
      ...(keepsChannel && { fix: await fixFor(fleet, name, cluster, { followed: channel, keepsChannel }) }),
      isBehind,
      admittedInOutage: listAdmittedInOutage(state, await fleet.archive.policies(state.wanted.digest)),
      drift,
      missedRules: await readMissedRules(fleet, state),
      leftoverProblem: await readLeftoverProblem(fleet, state),
      olderFunction: await readOlderFunction(request),
      sourceReaders: await readSourceReaders(fleet, state),
      newest,
      areNativeCopiesDue: areCopiesDue,
    };
  } catch (error) {
    return { ...state, storeProblem: error instanceof Error ? error.message : String(error) };
  }
}

/**
 * Observes a cluster directly if the client reaches it, because that is more recent, and otherwise through the report
 * of its sender, if it has one. A failed probe gets an explanation.
 */
async function observeCluster(fleet: Fleet, request: StateRequest): Promise<Observation> {
  const { name, cluster, functionOutage } = request;
  const { stored, bySender } = await observeInStore(fleet, name, cluster, functionOutage !== undefined);
  const observation = await freshestObservation(fleet, request, bySender);

  const { probed } = observation;
  if (probed?.kind !== 'failed') return { ...stored, ...observation };
  const caller = { token: observation.installed?.tokens[0], routing: observation.installed?.routings.at(-1) };
  const reason = await explainProbeFailure(fleet, name, cluster, probed, caller);
  return { ...stored, ...observation, probed: { ...probed, reason } };
}

/** Returns the first of these that exists: what the client sees, the sender's report, or the client's error. */
async function freshestObservation(
  fleet: Fleet,
  request: StateRequest,
  bySender: Observation | undefined,
): Promise<Observation> {
  const { name, client } = request;
  if (!client) return bySender ?? {};

  const installed = await installedIn(client, name).catch((error: Error) => error);
  if (installed instanceof Error) return bySender ?? unknownProbe(installed);

  // Only the sender probes the preflight address, so that result is kept.
  return { preflight: bySender?.preflight, ...(await observeReached(fleet, request, client, installed)) };
}

function unknownProbe({ message }: Error): Observation {
  return { probed: { kind: 'unknown', reason: message } };
}

/**
 * Probes a cluster that the client has reached, and reads its details and native policies. It skips the details if the
 * probe fails or does not call the function, and the probe too if the cluster has old webhooks.
 */
async function observeReached(
  fleet: Fleet,
  request: StateRequest,
  client: ClusterClient,
  installed: Installed,
): Promise<Observation> {
  if (hasOldWebhooks(installed)) return { installed };
  const probed = await probeSettled(fleet, request, client);
  if (probed.kind === 'failed' || probed.kind === 'uncalled') {
    if (!isSuspended(installed)) return { installed, probed };

    // A suspended cluster is open only if no native copy is left.
    return { installed, probed, natives: await readNatives(fleet, request, client).catch(() => undefined) };
  }

  try {
    const [info, uid, natives] = await Promise.all([
      client.info(),
      uidOf(client).catch((error: unknown) => (hasCode(error, 'forbidden') ? '' : Promise.reject(error))),
      readNatives(fleet, request, client),
    ]);
    return { ...info, uid, installed, probed, natives };
  } catch (error) {
    return { installed, ...unknownProbe(error as Error) };
  }
}

/**
 * Probes a cluster, and probes once more after `SETTLE_MS` unless the answer shows the newest revision and routing. The
 * function may have read the store, or the API server its webhooks, a moment before they changed. A probe that fails,
 * or whose result is unknown, is not repeated.
 */
async function probeSettled(
  fleet: Fleet,
  { name, cluster, channel }: StateRequest,
  client: ClusterClient,
): Promise<ProbeResult> {
  // Only a probe can ask a server in the cluster for its format.
  const question = connectionOf(name, cluster).service === undefined ? undefined : PROBE_FORMAT;
  const probed = await probeCluster(client, 'installed', question);
  if (probed.kind === 'failed' || probed.kind === 'unknown') return probed;

  const report = probed.kind === 'answered' ? probed.report : undefined;
  if (report?.revision === channel.revision && report.routing === cluster.routings?.at(-1)?.routing) return probed;
  await fleet.sleep(SETTLE_MS);
  return probeCluster(client, 'installed', question);
}

/**
 * Lists a cluster's native policies and bindings. Without the right to list, it gets by name those that the cluster has
 * had, and those that it should have.
 */
function readNatives(
  fleet: Fleet,
  { name, cluster, channel }: StateRequest,
  client: ClusterClient,
): Promise<Observation['natives']> {
  return nativeObjectsIn(client, cluster.kubernetes).catch(async (error: unknown) => {
    if (!hasCode(error, 'forbidden')) throw error;
    const view = wantedView(channel, name, firstLabels(name, cluster));
    const { objects } = await wantedNativeCopies(fleet, name, cluster, view);
    return client.get(joinReferences(objects.map(referenceOf), connectionOf(name, cluster).record.native));
  });
}

/**
 * Compares what is installed in a cluster with what postern would write. Returns `undefined` if there is nothing to
 * compare: the webhooks were not seen, the probe failed, or they do not have exactly one known routing.
 *
 * Rejects with `StoreError` or `BundleError`. A lost bundle rejects even if there is nothing to compare.
 */
async function readDrift({ archive, certificate }: Fleet, state: ObservedClusterState): Promise<Drift | undefined> {
  const { name, cluster, channel, observed, wanted } = state;
  const { installed, probed, natives, kubernetes } = observed;
  const compiled = await archive.policies(wanted.digest);

  // While calls fail, a sync may have switched the webhooks to fail open. That must not be reported as an edit.
  if (!installed || probed?.kind === 'failed') return undefined;
  const routingId = probed?.kind === 'answered' ? probed.report.routing : installed.routings[0];
  if (routingId === undefined) return undefined;
  if (installed.routings.length > 1 || !pinFor(channel, name, cluster, routingId)) return undefined;

  return driftOf({
    ...state,
    // A machine without the file of the certificate cannot compare it.
    certificate: await certificate().catch(() => webhookEndpointOf(installed.configurations)?.certificate),
    wanted: { ...wanted, compiled },
    routing: await archive.routing(routingId),
    routingId,
    installed,
    natives,
    omitsMutatingCopies: observed.reported?.omitsMutatingCopies === true,
    kubernetes,
  });
}

/**
 * Finds out which policies read each source of facts, but only if the snapshot or the probe shows a problem with facts.
 */
async function readSourceReaders(
  { archive }: Fleet,
  { observed, wanted }: ObservedClusterState,
): Promise<SourceReaders | undefined> {
  const { snapshot, probed } = observed;
  const hasFault =
    (snapshot?.kind === 'stored' && snapshot.sources.length > 0) ||
    (probed?.kind === 'answered' && probed.report.facts !== undefined);
  return hasFault ? sourceReadersOf(viewOf(await archive.policies(wanted.digest), wanted)) : undefined;
}

/**
 * Whether the cluster has not applied its newest files yet: its webhooks lack the newest routing, although that was
 * exported.
 *
 * While the function lacks the facts for a new routing, an export can store the routing but leave the old webhooks in
 * the files. The record then names it as `unwritten`. Applying the files would not help in that case, so this is false.
 */
function lacksNewestFiles({ name, cluster }: StateRequest, { routings }: Installed): boolean {
  const { unwritten } = connectionOf(name, cluster).record;
  const newest = cluster.routings?.at(-1);
  return unwritten === undefined && newest !== undefined && !routings.includes(newest.routing);
}

/**
 * Guesses the routing of a cluster that was not read: the newest one if that was exported, and otherwise the last seen.
 */
export function lastRouting(name: string, cluster: Cluster): string | undefined {
  const newest = cluster.routings?.at(-1);
  return newest?.exportedAt ? newest.routing : connectionOf(name, cluster).record.applied;
}

async function readOlderFunction({ name, cluster, functionFormat }: StateRequest): Promise<string | undefined> {
  const callsFunction = connectionOf(name, cluster).service === undefined;
  return callsFunction ? olderFunctionProblem(await functionFormat()) : undefined;
}

/**
 * Predicts what the cluster's present webhooks would do in an outage of the function. If they were not seen, it uses
 * `lastRouting` and marks the outage as assumed. Empty if the routing or its pin is unknown.
 */
async function installedOutage(
  fleet: Fleet,
  { name, cluster, channel }: StateRequest,
  installed: Installed | undefined,
): Promise<Pick<ObservedClusterState, 'outage' | 'risks'>> {
  const routing = installed ? installed.routings.at(-1) : lastRouting(name, cluster);
  if (routing === undefined || (!installed && hasOwnFailMode(name, cluster))) return {};

  const pin =
    pinFor(channel, name, cluster, routing) ??
    (await readRetired(fleet.store, channel, name, cluster, routing).catch(() => undefined));
  if (!pin) return {};

  const served = { ...pin, routing };
  const { outage } = (await outageIn(fleet, name, cluster, served).catch(() => undefined)) ?? {};
  const risks = await outageRisksIn(fleet, name, cluster, served).catch((): OutageRisks => ({}));
  if (!installed) return { outage: outage && { ...outage, isAssumed: true }, risks };

  // A sync that cannot reach the function switches the webhooks to fail open. The routing no longer describes them
  // then.
  const planned = await fleet.archive.routing(routing).catch(() => undefined);
  const wasClosed = planned?.entries.flatMap(webhooksOf).some(({ failurePolicy }) => failurePolicy === 'Fail');
  return wasClosed && !failsClosed(installed.configurations) ? {} : { outage, risks };
}
