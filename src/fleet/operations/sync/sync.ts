/** Makes the fleet match the repository: publishes the policies, then brings each declared cluster to its channel. */

import { deliveryTo, type Project, wayOf, webhookSettingsOf } from '#fleet/project';
import { type Channel, channelKey, clusterKey, readChannel } from '#runtime/bundle';
import type { Transition } from '../audit/audit-views.ts';
import { readClusters } from '../documents/clusters.ts';
import { Overtaken } from '../documents/lease.ts';
import type { Fleet } from '../fleet.ts';
import { adoptCommand, rolesCommand } from '../hints.ts';
import type { Plan } from '../plan/plan.ts';
import { throughGate } from '../publish/gate.ts';
import { guardStops } from '../publish/guards.ts';
import { applyMove, type MovePlan } from '../publish/move.ts';
import { suspensionWarnings } from '../publish/suspension-gaps.ts';
import { openDenialWarning } from '../render/default-warnings.ts';
import type { ClusterRequest } from '../render/input.ts';
import type { Gains } from '../rollout/gains.ts';
import { type CommitRecorder, requirePublishedCommit } from '../rollout/published-commit.ts';
import { reserveWarnings } from '../rollout/reserve.ts';
import { type EndingException, endingExceptions } from '../rollout/time-warnings.ts';
import { refuseConflicts } from '../rollout/views.ts';
import { clusterRequests } from './cluster-requests.ts';
import { imageWarnings } from './image-warnings.ts';
import { newChannelWarnings, refuseLostChannels } from './new-channels.ts';
import { refuseUnrenewedFacts } from './new-refusals.ts';
import { type SyncJob, type SyncRequest, syncWayOf } from './plan-channels.ts';
import { type Publication, planPublication } from './plan-publication.ts';
import { planRemovals, removeFolders } from './remove-folders.ts';
import { type ClusterSelection, selectClusters } from './select-clusters.ts';
import { requireSourceAddress } from './source-address.ts';
import { type ClusterResult, planAhead, syncClusters } from './sync-clusters.ts';
import { misspeltFields, refuseSharedCredentials, unmatchedWarnings } from './unmatched.ts';
import { checkUnwrittenChannels } from './unwritten-channels.ts';

export interface SyncResult {
  readonly moves: readonly MovePlan[];
  /** Why the policies were not published. The clusters are still brought to what their channel has. */
  readonly withheld?: string;
  readonly clusters: readonly (ClusterResult & Partial<Gains>)[];
  /** Clusters of the store that postern.yaml lacks. They follow their channel, and are not touched. */
  readonly undeclared: readonly string[];
  readonly warnings: readonly string[];
  /** Channels that the sync does not write, and that keep the signature of another key than the present one. */
  readonly signedByOtherKey?: readonly string[];
  /** The exceptions that end within two weeks, or have ended. */
  readonly exceptions: readonly EndingException[];
  /** The command that declares the undeclared clusters, in backticks. */
  readonly adopt: string;
  /** The folder of an export. */
  readonly out?: string;
  /** Clusters that are no longer declared, and whose folders this export has removed. */
  readonly removed?: readonly string[];
  /** Each cluster's views before and after the sync, from which `fleetImpact` finds the effect on stored objects. */
  readonly transitions: readonly Transition[];
}

const LACKS_RIGHTS = `this account lacks rights that the sync needs, so nothing was changed; ${rolesCommand('sync')} prints them`;

/**
 * Runs a sync, under the lease unless it is a dry run. A cluster that fails does not stop the others. For a problem of
 * the whole fleet it throws `InputError` before any change.
 */
export function syncFleet(fleet: Fleet, { out, ...request }: SyncRequest): Promise<SyncResult> {
  const job = { ...request, delivery: deliveryTo(out) };
  const write = { way: syncWayOf(job), command: 'sync', replaces: syncedDocuments(fleet), isDryRun: job.isDryRun };
  return throughGate(fleet, write, (leasedFleet) => sync(leasedFleet, job));
}

/** Returns the keys in the store of the documents that a sync may replace: the declared clusters and their channels. */
function syncedDocuments({ project }: Fleet): readonly string[] {
  const followed = Object.values(project.clusters).flatMap(({ channel }) => channel ?? []);
  const channels = [...new Set([project.channel, ...followed])];
  return [...channels.map(channelKey), ...Object.keys(project.clusters).map(clusterKey)];
}

async function sync(fleet: Fleet, request: SyncJob): Promise<SyncResult> {
  const { project, store } = fleet;
  const { isDryRun = false, delivery } = request;

  // Refuse what is wrong with the whole fleet.
  const { clusters: stored } = await readClusters(store);
  const selection = await selectClusters(fleet, request, stored);
  await refuseLostChannels(fleet, delivery, selection);
  const commit = await checkFleet(fleet, request, selection);

  // Plan the revisions.
  const publication = await planPublication(fleet, request, selection, commit);
  const { moves, withheld, gains, transitions } = publication;

  const signedByOtherKey = await checkUnwrittenChannels(fleet, request, selection, moves);
  const warnings = await fleetWarnings(fleet, request, selection, publication);
  const exceptions = await endingExceptions(fleet, publication.channels);
  const adopt = await adoptCommand(fleet, delivery);
  const common = { undeclared: selection.undeclared, adopt, exceptions, transitions, signedByOtherKey };

  // Plan the clusters. If this account could not change one of them, nothing is written.
  const { folders, kept, newNames } = await planRemovals(fleet, request, selection.stored);
  // `newNames` are renamed clusters whose old folders are `kept`. They are skipped, so that reverting the rename leaves
  // nothing behind.
  const synced = selection.selected.filter(([name]) => !newNames.includes(name));
  const enforced = moves.filter(({ intent }) => intent.kind === 'publish' && !request.isShadow);
  const requests = await clusterRequests(
    fleet,
    request,
    synced,
    enforced.map(({ intent }) => intent.channel),
  );
  const foreseen = requests.map((cluster) => ({
    request: cluster,
    channel: followedChannel(project, cluster, publication.channels),
    guard: (plan: Plan) => refuseUnrenewedFacts(fleet, plan, publication.unrenewed),
  }));
  const publishes = !isDryRun && moves.some(({ isUnchanged }) => !isUnchanged);
  const { jobs, refused } =
    publishes && wayOf(delivery).appliesAtOnce ? await planAhead(fleet, foreseen) : { jobs: foreseen, refused: [] };
  if (refused.length > 0) return { moves: [], withheld: LACKS_RIGHTS, clusters: refused, ...common, warnings };

  // Publish, and deliver.
  const channels = isDryRun ? publication.channels : await publish(fleet, publication);
  const results = await syncClusters(
    fleet,
    jobs.map((job) => ({ ...job, channel: followedChannel(project, job.request, channels) })),
  );
  if (folders && !isDryRun) await removeFolders(fleet, folders);
  if (!isDryRun) await requireUnmoved(fleet, channels);

  return {
    moves,
    ...(withheld && { withheld }),
    clusters: [
      ...results.map((result) => withGains(project, result, gains.get(result.name))),
      ...kept,
      ...selection.broken,
    ],
    ...common,
    warnings: [...warnings, ...(await reserveWarnings(store))],
    ...folders,
  };
}

/** Writes the planned moves. Returns all channels of the sync by name, as the store has them afterwards. */
async function publish(fleet: Fleet, publication: Publication): Promise<ReadonlyMap<string, Channel>> {
  await publication.recordCommit();

  const stored = new Map(publication.channels);
  for (const move of publication.moves) stored.set(move.intent.channel, await applyMove(fleet, move));
  return stored;
}

function followedChannel(
  project: Project,
  { settings }: ClusterRequest,
  channels: ReadonlyMap<string, Channel>,
): Channel {
  // INVARIANT: `planChannels` has the channel of each selected cluster
  return channels.get(settings.channel ?? project.channel) as Channel;
}

/** Adds what a cluster gains and loses, with a warning if it gains a `Deny` binding and fails open by choice. */
function withGains(project: Project, result: ClusterResult, gains: Gains | undefined): ClusterResult & Partial<Gains> {
  const { failClosed, prefilter } = webhookSettingsOf(project, project.clusters[result.name]);
  const warnings = !failClosed && gains?.denials.gained ? [openDenialWarning(prefilter)] : [];
  return { ...result, ...gains, diagnostics: [...result.diagnostics, ...warnings] };
}

/** Runs the guards for the settings, the checkout and the deployed function. Throws `InputError`. */
async function checkFleet(fleet: Fleet, request: SyncJob, { selected }: ClusterSelection): Promise<CommitRecorder> {
  const { project } = fleet;
  for (const [name, { labels = {} }] of Object.entries(project.clusters))
    refuseConflicts(request.compiled, name, labels);
  refuseSharedCredentials(project.clusters);

  const way = syncWayOf(request);
  const allowStale = request.allowStale || !guardStops('commitOrder', way);
  const commit = await requirePublishedCommit(fleet, project.channel, allowStale);

  await requireSourceAddress(fleet, selected);
  return commit;
}

async function fleetWarnings(
  fleet: Fleet,
  { compiled }: SyncJob,
  { all, stored }: ClusterSelection,
  { moves, plans }: Publication,
): Promise<readonly string[]> {
  return [
    ...(await suspensionWarnings(fleet, stored)),
    ...(await newChannelWarnings(fleet, moves)),
    ...unmatchedWarnings(compiled, all),
    ...misspeltFields(fleet.project.clusters),
    ...imageWarnings(compiled, all),
    ...plans.flatMap((plan) => plan.warnings ?? []),
    ...new Set(moves.flatMap((move) => move.warnings)),
  ];
}

/** Throws `Overtaken` if the lease is lost or a channel has moved, because then the probes prove nothing. */
async function requireUnmoved({ store, requireLease }: Fleet, channels: ReadonlyMap<string, Channel>): Promise<void> {
  await requireLease();
  for (const [name, { revision }] of channels)
    if ((await readChannel(store, name))?.channel.revision !== revision)
      throw new Overtaken(`somebody else moved the channel \`${name}\` during this sync; run it again`);
}
