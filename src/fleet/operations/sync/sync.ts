/** Makes the fleet match the repository: publishes the policies, then brings each declared cluster to its channel. */

import { InputError } from '#engine/diagnostics';
import { selectorMatches } from '#engine/kubernetes';
import { type DeclaredCluster, type Project, refuseBroken } from '#fleet/project';
import { type Channel, type Cluster, decodeBundle, readChannel } from '#runtime/bundle';
import type { Transition } from '../audit/audit-views.ts';
import { unlessLost } from '../bundles/archive.ts';
import { readClusters } from '../documents/clusters.ts';
import { connectionOf, declarationOf, declaredIn, hasLeft } from '../documents/connection.ts';
import { formatForSettings, formatOfFunction, requireDeployed } from '../documents/deployed.ts';
import { Overtaken, withLease } from '../documents/lease.ts';
import type { Fleet } from '../fleet.ts';
import { syncCommand } from '../hints.ts';
import { applyMove, type MovePlan } from '../publish/move.ts';
import { isUnrelatedToCandidate } from '../publish/trial.ts';
import { KEYS_FORMAT } from '../render/credentials.ts';
import type { ClusterRequest } from '../render/input.ts';
import type { Gains } from '../rollout/gains.ts';
import { requirePublishedCommit } from '../rollout/published-commit.ts';
import { reserveWarnings } from '../rollout/reserve.ts';
import { refuseConflicts } from '../rollout/views.ts';
import { imageWarnings } from './image-warnings.ts';
import { newChannels } from './new-channels.ts';
import { planChannels, type SyncRequest } from './plan-channels.ts';
import { planRemovals, removeFolders, undeclaredFolders } from './remove-folders.ts';
import { requireSourceAddress } from './source-address.ts';
import { type ClusterResult, deliverClusters, planClusters } from './sync-clusters.ts';
import { misspeltFields, refuseIdleBindings, refuseSharedCredentials, unmatched } from './unmatched.ts';

export interface SyncResult {
  readonly moves: readonly MovePlan[];
  /** Why the policies were not published. The clusters are still brought to what their channel has. */
  readonly withheld?: string;
  readonly clusters: readonly (ClusterResult & Partial<Gains>)[];
  /** Clusters of the store that postern.yaml lacks. They follow their channel, and are not touched. */
  readonly undeclared: readonly string[];
  readonly warnings: readonly string[];
  /** The command that declares the undeclared clusters, in backticks. */
  readonly adopt: string;
  /** The folder of an export. */
  readonly out?: string;
  /** Clusters that are no longer declared, and whose folders this export has removed. */
  readonly removed?: readonly string[];
  /** For `fleetImpact`. */
  readonly transitions: readonly Transition[];
}

/** A cluster that fails does not stop the others. Throws `InputError`, before any change, for what is wrong with the whole fleet. */
export function syncFleet(fleet: Fleet, request: SyncRequest): Promise<SyncResult> {
  return request.isDryRun ? sync(fleet, request) : withLease(fleet, 'sync', (held) => sync(held, request));
}

async function sync(fleet: Fleet, request: SyncRequest): Promise<SyncResult> {
  const { project, store, archive } = fleet;
  const { selector, isDryRun = false, rotates = false, forgets = false, takesOver = false, out } = request;
  const declared = Object.entries(project.clusters);
  const { clusters: stored } = await readClusters(store);
  const others = undeclaredAmong(project, stored);
  const [undeclared, all] = [
    Object.keys(others).filter((name) => !project.broken?.has(name)),
    { ...others, ...project.clusters },
  ];
  const adopt = syncCommand(project, out, '--adopt');
  const broken = brokenResults(project, stored);
  if (declared.length === 0 && !(await hasLastClusterLeft(fleet, stored, out))) {
    const fix =
      undeclared.length > 0 ? `${adopt} adds those that are connected` : 'add `clusters: {prod: {context: prod}}`';
    throw new InputError(`postern.yaml declares no cluster: ${fix}`);
  }
  const selected = declared.filter(([, { labels = {} }]) => !selector || selectorMatches(selector, labels));
  if (selector && selected.length === 0)
    throw new InputError('no cluster of postern.yaml has labels that the selector matches');
  for (const [name, { labels = {} }] of declared) refuseConflicts(request.compiled, name, labels);
  refuseSharedCredentials(project.clusters);
  const commit = await requirePublishedCommit(fleet, project.channel, request.allowStale);
  await requireDeployed(fleet, Math.max(0, ...selected.map(([, one]) => formatForSettings(project, one))));
  await requireSourceAddress(fleet, selected);

  const active = await readChannel(store, project.channel);
  const before = active && (await unlessLost(archive.policies(active.channel.digest)));
  const isEnforced = !request.isShadow && !request.keepsChannels;
  if (before && isEnforced && !request.allowRemoval) refuseIdleBindings(before, request.compiled, all);
  // As decoded, because the digest of a filter depends on the order of a param's keys, which the bundle sorts.
  const { bytes, digest } = request.bundle;
  archive.addPolicies(digest, (await decodeBundle(bytes, digest)).compiled);
  const keepsCandidate =
    isEnforced &&
    !selector &&
    active?.channel.candidate !== undefined &&
    (await commit.isOtherWork(active.channel.candidate.digest)) &&
    (await isUnrelatedToCandidate(fleet, project.channel, active.channel, digest));
  const { plans, channels, gains, transitions } = await planChannels(
    fleet,
    { ...request, keepsCandidate },
    selected.map(([name]) => name),
    stored,
  );
  const moves = plans.flatMap(({ move }) => move ?? []);
  const withheld = plans.flatMap((plan) => plan.withheld ?? []).join('; ');
  const warnings = [
    ...(await newChannels(fleet, moves)),
    ...unmatched(request.compiled, all),
    ...misspeltFields(project.clusters),
    ...imageWarnings(request.compiled, all),
    ...plans.flatMap((plan) => plan.warnings ?? []),
  ];
  const hasStoreRoutes =
    out === undefined && project.image !== undefined && Number(await formatOfFunction(fleet)) >= KEYS_FORMAT;
  const { removed, kept, newNames } = await planRemovals(fleet, request, stored);
  const requests = selected
    .filter(([name]) => !newNames.includes(name))
    .map(([name, settings]) => ({ name, settings, out, rotates, forgets, takesOver, hasStoreRoutes }));
  // INVARIANT: `planChannels` has the channel of each selected cluster
  const channelOf = ({ settings }: ClusterRequest): Channel =>
    channels.get(settings.channel ?? project.channel) as Channel;
  const publishes = !isDryRun && moves.some(({ isUnchanged }) => !isUnchanged);
  const checksRights = publishes && out === undefined;
  const { all: planned, refused } = await planClusters(fleet, requests, channelOf, { isDryRun, checksRights });
  const common = { undeclared, adopt, warnings, transitions };
  if (refused.length > 0)
    return {
      moves: [],
      withheld:
        'this account lacks rights that the sync needs, so nothing was changed; `postern sync --roles sync` prints them',
      clusters: await deliverClusters(fleet, refused, channelOf, true),
      ...common,
    };
  if (!isDryRun) {
    const isTrial = active && (selector || request.isShadow || request.keepsChannels);
    const move = moves.find(({ intent }) => intent.channel === project.channel);
    if (!isTrial) await commit.published(keepsCandidate);
    // Without a move, the channel's candidate may be of another commit, whose note must stay.
    else if (move || !active.channel.candidate) await commit.tried(move?.channel.candidate?.digest);
    for (const move of moves) channels.set(move.intent.channel, await applyMove(fleet, move));
  }
  const results = await deliverClusters(fleet, planned, channelOf, isDryRun);
  const clusters = results.map((result) => ({ ...result, ...gains.get(result.name) }));
  if (out !== undefined && !isDryRun) await removeFolders(fleet, out, removed);
  await requireUnmoved(fleet, isDryRun ? new Map() : channels);
  warnings.push(...(await reserveWarnings(store)));
  return {
    moves,
    ...(withheld && { withheld }),
    clusters: [...clusters, ...kept, ...broken],
    ...common,
    ...(out !== undefined && { out, removed }),
  };
}

/** A failure for each file with an error. Throws `InputError` if no other cluster can be synced without that file. */
function brokenResults(project: Project, stored: ReadonlyMap<string, Cluster>): readonly ClusterResult[] {
  return [...(project.broken ?? [])].map(([name, failure]) => {
    // The image of the release counts only while a cluster asks for a Pod. Without it, the others would lose their senders.
    const losesImage = project.image === undefined && connectionOf(name, stored.get(name)).record.hasSender;
    if (losesImage || Object.keys(project.clusters).length === 0) throw new InputError(failure);
    return { name, actions: [], diagnostics: [], failure };
  });
}

/** A project that loses several clusters at once, and has none left, has more likely lost its folder of clusters. */
async function hasLastClusterLeft(
  fleet: Fleet,
  stored: ReadonlyMap<string, Cluster>,
  out: string | undefined,
): Promise<boolean> {
  if (out === undefined || stored.size === 0) return false;
  const haveAllLeft = [...stored].every(([name, cluster]) => hasLeft(fleet.project, name, cluster));
  return haveAllLeft && (await undeclaredFolders(fleet, out)).length <= 1;
}

/** The declarations that take over the connected clusters which postern.yaml lacks. Throws `InputError` while a file has an error. */
export async function undeclaredClusters({
  project,
  store,
}: Fleet): Promise<Readonly<Record<string, DeclaredCluster>>> {
  refuseBroken(project);
  return undeclaredAmong(project, (await readClusters(store)).clusters);
}

function undeclaredAmong(project: Project, stored: ReadonlyMap<string, Cluster>): Project['clusters'] {
  const missing = [...stored].filter(([name]) => !declaredIn(project, name));
  return Object.fromEntries(missing.map(([name, cluster]) => [name, declarationOf(project, name, cluster)]));
}

/** What the probes have proved holds only if nobody came between. Throws `Overtaken`. */
async function requireUnmoved({ store, requireLease }: Fleet, channels: ReadonlyMap<string, Channel>): Promise<void> {
  await requireLease();
  for (const [name, { revision }] of channels)
    if ((await readChannel(store, name))?.channel.revision !== revision)
      throw new Overtaken(`somebody else moved the channel \`${name}\` during this sync; run it again`);
}
