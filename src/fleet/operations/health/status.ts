/**
 * The state of a whole fleet: its channels, each cluster's health, and the exceptions that end soon.
 *
 * `status -o json` prints these types. Fields may be added, but existing ones must keep their names
 * (docs/reference/json.md).
 */

import pMap from 'p-map';
import { webhooksOf } from '#compiler/webhook';
import type { Labels } from '#engine/kubernetes';
import { allPolicies, viewOf } from '#engine/policy';
import { once } from '#engine/values';
import { deliveryTo, wayOf } from '#fleet/project';
import { type Channel, type Cluster, isCanary, isInEffect, type PolicySuspension, readChannel } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { relevantChannelNames } from '../documents/clusters.ts';
import { connectionOf, contextOf, declaredIn } from '../documents/connection.ts';
import { type ConnectionSummary, connectionSummary, hasOwnFailMode } from '../documents/connection-summary.ts';
import { askFunction, type FunctionAnswer } from '../documents/deployed.ts';
import { getsFiles, hasLeft } from '../documents/last-delivery.ts';
import { readClustersWithLeaked } from '../documents/leaked-clusters.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { mayHaveHandWritten, NO_ACCESS_FIX, removedText, syncFix } from '../hints.ts';
import { functionOutage } from '../observe/function-outage.ts';
import { olderPodsProblem } from '../pods/older-peers.ts';
import { reserveWarnings } from '../rollout/reserve.ts';
import { type EndingException, endingExceptions } from '../rollout/time-warnings.ts';
import { firstLabels, wantedView } from '../rollout/views.ts';
import { lostChannelProblem } from '../state/lost-channel.ts';
import { lastRouting, readState } from '../state/read-state.ts';
import { type Health, readHealth } from './cluster-health.ts';
import { hasKnownFault } from './known-fault.ts';
import { missingParams } from './missing-params.ts';
import { type RunningCluster, readFunctionStatus } from './running.ts';

export interface FleetStatus {
  readonly channels: Readonly<Record<string, Channel | { readonly problem: string }>>;
  readonly clusters: readonly ClusterStatus[];
  /** The exceptions that end within two weeks, or have ended. */
  readonly exceptions: readonly EndingException[];
  readonly warnings: readonly string[];
  /** How to give the declared clusters what is published, like "run `postern sync`". */
  readonly fix: string;
  /** Why `/status` of the function could not be read. */
  readonly function?: string;
  /**
   * False if the store has no channel, a document cannot be used, a cluster is failing, pending or `unanswered`, or a
   * sender is silent.
   */
  readonly healthy: boolean;
  /** Set if no failure is known, but a cluster is `unanswered`. */
  readonly undecided?: true;
}

export interface ClusterStatus extends Health {
  readonly name: string;
  readonly channel: string;
  /** How many tokens the function accepts for it: more than one during a rotation, and 0 without a usable document. */
  readonly tokens: number;
  /** Set if it has two tokens, and neither this machine nor a sender can see which one it uses. */
  readonly unseenRotation?: true;
  /** Set with `unseenRotation` if it may have hand-written webhooks, which need new URLs. */
  readonly mayBeHandWritten?: true;
  readonly kubernetes?: string | undefined;
  /** Whether it should run the candidate of its channel. */
  readonly canary?: boolean;
  /** How many bindings of its revision apply to it. */
  readonly bindings?: number;
  readonly labels?: Labels;
  /** Absent for a cluster that is not connected. */
  readonly connection?: ConnectionSummary;
  /** What `/status` said; absent when the instance that answered does not know the cluster. */
  readonly running?: RunningCluster | undefined;
  /** A sentence for each binding that finds no param. Absent if there is none. */
  readonly missingParams?: readonly string[];
  /** Which of postern's Pods in it are too old for this command, with the fix. */
  readonly olderPods?: string;
  /** The policies that are suspended in it now. Absent if there is none. */
  readonly suspensions?: readonly PolicySuspension[];
  /** The `reason` of a cluster that is failing. */
  readonly problem?: string | undefined;
  /** `sync` reaches it directly, but the probe could not be made. The state is `not verified`. */
  readonly unanswered?: true;
  /** Set if it got its manifests through Git, and is no longer declared. The state is `not verified`. */
  readonly removed?: true;
}

/**
 * Reads the status of all channels and clusters. With `probes`, it probes each cluster whose context this machine has.
 * Rejects with `StoreError` if the store does not answer.
 */
export async function fleetStatus(fleet: Fleet, probes: boolean): Promise<FleetStatus> {
  const { store, project } = fleet;

  // Read what all clusters share.
  const channels = await readChannelsOrProblems(fleet);
  const [stored, instance, outage] = await Promise.all([
    readClustersWithLeaked(fleet),
    readFunctionStatus(fleet),
    functionOutage(fleet),
  ]);
  const functionFormat = once(async () => outage ?? askFunction(fleet));
  const survey = { probes, channels, instance, outage, functionFormat };

  // Examine each usable cluster. The others get a row too.
  const unconnected = Object.entries(project.clusters).filter(
    ([name]) => !stored.clusters.has(name) && !stored.unreadable.has(name),
  );
  const fix = await syncFix(fleet, stored.clusters);
  const unusable = new Map([...stored.unreadable, ...(project.broken ?? [])]);
  const usable = [...stored.clusters].filter(([name]) => !unusable.has(name));
  const all: readonly ClusterStatus[] = [
    ...(await pMap(usable, ([name, cluster]) => examineCluster(fleet, name, cluster, survey), IN_PARALLEL)),
    ...[...unusable].map(([name, why]) => ({ name, channel: '-', tokens: 0, ...failing(why) })),
    ...(await pMap(unconnected, ([name]) => unconnectedStatus(fleet, name, fix, probes), IN_PARALLEL)),
  ];
  const clusters = all.map((status) => (status.state === 'failing' ? { ...status, problem: status.reason } : status));

  // Sum up.
  const hasNoFailure =
    channels.size > 0 &&
    [...channels.values()].every((channel) => !('problem' in channel)) &&
    !clusters.some(hasKnownFault);
  const isUndecided = hasNoFailure && clusters.some((status) => status.unanswered);
  const readable = [...channels].flatMap(([name, channel]) => ('problem' in channel ? [] : [[name, channel] as const]));

  return {
    channels: Object.fromEntries(channels),
    clusters,
    exceptions: await endingExceptions(fleet, readable),
    fix: clusters.some(({ behind }) => behind) ? await syncFix(fleet, stored.clusters, { keepsChannel: true }) : fix,
    warnings: [
      ...(await reserveWarnings(store)),
      ...clusters.flatMap(({ name, olderPods }) => (olderPods ? `${name}: ${olderPods}` : [])),
    ],
    ...(instance.kind === 'failed' ? { function: instance.failure } : {}),
    healthy: hasNoFailure && !isUndecided,
    ...(isUndecided && { undecided: true }),
  };
}

/** Builds the status of a declared cluster that the store lacks. `fix` connects a new one. */
async function unconnectedStatus(fleet: Fleet, name: string, fix: string, probes: boolean): Promise<ClusterStatus> {
  const { project } = fleet;
  const delivery = deliveryTo(project.out);
  // Without `probes`, no cluster may be read.
  const lost = probes || !wayOf(delivery).appliesAtOnce ? await lostChannelProblem(fleet, name, delivery) : undefined;

  const health: Health = lost ? failing(lost) : { state: 'pending', reason: `it is not connected yet: ${fix}` };
  return { name, channel: declaredIn(project, name)?.channel ?? project.channel, tokens: 0, ...health };
}

type ChannelsOrProblems = ReadonlyMap<string, FleetStatus['channels'][string]>;

async function readChannelsOrProblems({ store }: Fleet): Promise<ChannelsOrProblems> {
  const channels = new Map<string, FleetStatus['channels'][string]>();
  for (const name of await relevantChannelNames(store)) {
    const found = await readChannel(store, name).catch(({ message }: Error) => ({ channel: { problem: message } }));
    if (found) channels.set(name, found.channel);
  }
  return channels;
}

/** What is read once for all clusters. */
interface FleetSurvey {
  /** Whether clusters are asked through kubectl. */
  readonly probes: boolean;
  readonly channels: ChannelsOrProblems;
  readonly instance: Awaited<ReturnType<typeof readFunctionStatus>>;
  readonly outage: Awaited<ReturnType<typeof functionOutage>>;
  readonly functionFormat: () => Promise<FunctionAnswer>;
}

/** Builds the status of one cluster that has a usable document. */
async function examineCluster(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  survey: FleetSurvey,
): Promise<ClusterStatus> {
  fleet.progress(`probing ${name}`);
  const { project } = fleet;
  const { probes, channels, instance, outage, functionFormat } = survey;
  const { isRotating, labels = {}, record, sender } = connectionOf(name, cluster);
  const channel = channels.get(cluster.channel) ?? { problem: `the channel ${cluster.channel} does not exist` };
  if (hasLeft(project, name, cluster))
    return {
      name,
      channel: cluster.channel,
      tokens: 1,
      kubernetes: cluster.kubernetes,
      labels,
      state: 'not verified',
      reason: removedText(name),
      removed: true,
    };

  const context = contextOf(project, name, cluster);
  // A sender's report replaces kubectl's error, so do not start kubectl for each such cluster just to see it fail.
  const client = probes && !(sender && (await fleet.lacksContext(context))) ? fleet.cluster(context) : undefined;
  const running = instance.kind === 'answered' ? instance.clusters.get(name) : undefined;
  const request = {
    name,
    cluster,
    client,
    functionOutage: outage?.failure,
    functionFailure: running?.failure,
    functionFormat,
  };
  // Without a usable channel there is no state, and the channel's problem takes its place.
  const state = 'problem' in channel ? channel : await readState(fleet, { ...request, channel });
  const health = 'problem' in state ? failing(state.problem) : await readHealth(fleet, state);

  // The token of the command's own probes is not one of the cluster's.
  const tokens = isRotating ? cluster.tokens.filter((token) => token !== record.callerDigest).length : 1;
  const isUnseen = health.failClosed === undefined && !health.sender;
  const unseenRotation = {
    unseenRotation: true,
    ...(mayHaveHandWritten(project, name, cluster) && { mayBeHandWritten: true as const }),
  } as const;
  const missing = 'problem' in state ? [] : await missingParams(fleet, state, client);
  const olderPods =
    'problem' in state ? undefined : olderPodsProblem(connectionOf(name, cluster), state.observed, fleet.now());
  const suspensions = cluster.suspensions?.filter((suspension) => isInEffect(suspension, fleet.now())) ?? [];
  return {
    name,
    channel: cluster.channel,
    tokens,
    ...(tokens > 1 && isUnseen && unseenRotation),
    kubernetes: cluster.kubernetes,
    failClosed: health.failClosed ?? (await lastFailMode(fleet, name, cluster)),
    labels,
    ...(!('problem' in channel) && (await viewSummary(fleet, name, cluster, channel))),
    connection: connectionSummary(name, cluster),
    running,
    ...(missing.length > 0 && { missingParams: missing }),
    ...(olderPods && { olderPods }),
    ...(suspensions.length > 0 && { suspensions }),
    ...health,
    ...(probes && unanswered(fleet, name, cluster, health)),
  };
}

/**
 * Marks a cluster as `unanswered` if `sync` reaches it directly but the probe could not be made. No answer is expected
 * from a cluster that gets files, from `sync --out` or from `connect`.
 */
function unanswered(
  { project }: Fleet,
  name: string,
  cluster: Cluster,
  { state, reason, sender, lacksProbe, failClosed }: Health,
): Pick<ClusterStatus, 'unanswered' | 'reason'> {
  if (state !== 'not verified' || sender || lacksProbe || getsFiles(project, name, cluster)) return {};
  // If its fail mode is known, its webhooks were read: the context works, and something refuses the probe.
  return failClosed === undefined
    ? { unanswered: true, reason: `${reason?.replace(/\.$/, '')}. ${NO_ACCESS_FIX}` }
    : { unanswered: true };
}

/**
 * Whether a cluster whose webhooks were not read fails closed: by its last routing, or else by its connection. Unknown
 * for hand-written ones.
 */
async function lastFailMode({ archive }: Fleet, name: string, cluster: Cluster): Promise<boolean | undefined> {
  if (hasOwnFailMode(name, cluster)) return undefined;

  const id = lastRouting(name, cluster);
  const routing = id === undefined ? undefined : await unlessLost(archive.routing(id));
  const { failClosed = false } = connectionOf(name, cluster);
  return routing?.entries.flatMap(webhooksOf).some(({ failurePolicy }) => failurePolicy === 'Fail') ?? failClosed;
}

/** Returns what a channel gives one cluster: its labels, whether it is in the canary, and how many bindings apply. */
async function viewSummary(
  { archive }: Fleet,
  name: string,
  cluster: Cluster,
  channel: Channel,
): Promise<Pick<ClusterStatus, 'labels' | 'canary' | 'bindings'>> {
  const { digest, labels } = wantedView(channel, name, firstLabels(name, cluster));
  const compiled = await unlessLost(archive.policies(digest));
  const view = compiled && viewOf(compiled, { labels });
  const count = view && { bindings: allPolicies(view).flatMap(({ bindings }) => bindings).length };
  return { labels, canary: isCanary(channel, name), ...count };
}

function failing(reason: string): Health {
  return { state: 'failing', reason };
}
