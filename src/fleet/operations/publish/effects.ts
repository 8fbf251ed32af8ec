/** What a revision of a channel means for each of its clusters. It needs no access to any of them. */

import { clusterWarnings } from '#compiler/compile';
import type { Diagnostic } from '#engine/diagnostics';
import { viewKey, viewOf } from '#engine/policy';
import type { Channel, Cluster, Pin } from '#runtime/bundle';
import { type LoadedView, unlessLost } from '../bundles/archive.ts';
import type { StoredClusters } from '../documents/clusters.ts';
import { connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { areNativeCopiesDue, hasOutdatedMutatingCopy } from '../installation/native-copies.ts';
import { placeholderWarnings } from '../objects/neighbours.ts';
import { MOST_ROUTINGS, nextPin, presentPins } from '../rollout/pins.ts';
import { firstLabels, isSameView, refuseConflicts, wantedView } from '../rollout/views.ts';
import type { Intent, MoveTarget } from './intent.ts';

export interface Effects {
  readonly pins: NonNullable<Channel['pins']>;
  /** Clusters that keep an older revision, or do not compare the shadow, until they get new webhooks. */
  readonly pending: readonly string[];
  /**
   * Clusters that may be pending: their newest webhooks get the revision, but they may still have older ones that do
   * not.
   */
  readonly unconfirmed: readonly string[];
  /** Clusters whose native policies stay as they are until a sync. */
  readonly nativeCopiesDue: readonly string[];
  /** Those of them in which a native copy goes on making a patch that the revision does not have. */
  readonly outdatedPatches: readonly string[];
  /** Clusters whose documents cannot be read, each with the reason. They keep what they run. */
  readonly unreadable: StoredClusters['unreadable'];
  readonly diagnostics: readonly Diagnostic[];
}

/**
 * Computes the pins of a new revision, and which clusters need a sync to get it. Throws `InputError` when two params
 * apply to one cluster.
 */
export async function effectsOf(
  fleet: Fleet,
  { channel: channelName }: Intent,
  channel: Channel,
  { found, restored }: MoveTarget,
  { clusters, unreadable }: StoredClusters,
): Promise<Effects> {
  const { archive } = fleet;
  const current = found?.channel;
  const shadow = channel.candidate?.shadow ? channel.candidate.digest : undefined;

  const groups: PinGroups = new Map();
  const warnings: WarningCache = new Map();
  const behind: Record<Lag, string[]> = { pending: [], unconfirmed: [] };
  const nativeCopiesDue: string[] = [];
  const outdatedPatches: string[] = [];

  for (const [name, cluster] of clusters) {
    if (cluster.channel !== channelName) continue;
    const first = firstLabels(name, cluster);
    const view = wantedView(channel, name, first);
    const { digest: wanted, labels } = view;

    // Check its view.
    const compiled = await unlessLost(archive.policies(shadow ?? wanted));
    // A rollback is never refused. A routing never covers a view whose params conflict.
    if (compiled && !restored) refuseConflicts(compiled, name, labels);
    if (compiled) addWarnings(warnings, name, cluster, { ...view, compiled });

    // Move its pins.
    const present = await presentPins(archive, current, name, cluster);
    const target = { channel, name, wanted: view, restored, movedAt: channel.createdAt };
    // `planMove` passes the stored channel itself if nothing is published.
    const pins = channel === current ? present : await Promise.all(present.map((pin) => nextPin(archive, pin, target)));
    for (const pin of pins) addToGroup(groups, pin, name);

    // See whether it needs a sync to get the revision.
    const isBehind = (pin: Pin): boolean => !isSameView(pin, view) || pin.shadow !== shadow;
    const lag = lagOfPins(pins, connectionOf(name, cluster).record.applied, isBehind);
    if (lag) behind[lag].push(name);
    if (await areNativeCopiesDue(fleet, name, cluster, view)) nativeCopiesDue.push(name);
    if (await hasOutdatedMutatingCopy(fleet, name, cluster, view)) outdatedPatches.push(name);
  }

  const pins = [...groups.values(), ...pinsOfUnreadable(current, unreadable)];
  const byMessage = new Map([...warnings.values()].flat().map((warning) => [warning.message, warning]));
  const diagnostics = [...byMessage.values()];
  return { pins, ...behind, nativeCopiesDue, outdatedPatches, unreadable, diagnostics };
}

/** Warnings by all that they depend on, so that clusters which are alike compute them once. */
type WarningCache = Map<string, readonly Diagnostic[]>;

/** Adds the warnings that depend on the cluster's version of Kubernetes, and those for `mutateFirst`. */
function addWarnings(
  warnings: WarningCache,
  name: string,
  cluster: Cluster,
  { digest, labels, compiled }: LoadedView,
): void {
  if (cluster.kubernetes) {
    const key = `${digest} ${cluster.kubernetes} ${viewKey(compiled, { labels })}`;
    if (!warnings.has(key)) warnings.set(key, clusterWarnings(viewOf(compiled, { labels }), cluster.kubernetes));
  }

  if (connectionOf(name, cluster).mutateFirst) {
    const key = `${digest} mutateFirst ${viewKey(compiled, { labels })}`;
    if (!warnings.has(key)) warnings.set(key, placeholderWarnings(viewOf(compiled, { labels })));
  }
}

/** Clusters with equal pins share an entry of the channel. */
type PinGroups = Map<string, Pin & { readonly clusters: string[] }>;

function addToGroup(groups: PinGroups, pin: Pin, cluster: string): void {
  const key = JSON.stringify(pin);
  const group = groups.get(key) ?? { ...pin, clusters: [] };
  group.clusters.push(cluster);
  groups.set(key, group);
}

type Lag = 'pending' | 'unconfirmed';

/**
 * Says in which list of `Effects` a cluster belongs, if in any. Its `pins` have the newest last. It may still use any
 * of them since the routing that was last seen `applied`.
 */
function lagOfPins(
  pins: readonly Pin[],
  applied: string | undefined,
  isBehind: (pin: Pin) => boolean,
): Lag | undefined {
  if (pins.slice(-1).some(isBehind)) return 'pending';

  const appliedAt = pins.findIndex(({ routing }) => routing === applied);
  const possible = pins.slice(Math.max(0, appliedAt));
  // A document keeps only so many routings. With that many unconfirmed, the cluster may still use one that has left it.
  const mayBeRetired = possible.length >= MOST_ROUTINGS;
  return mayBeRetired || possible.some(isBehind) ? 'unconfirmed' : undefined;
}

/** Returns the present pins of the clusters whose documents cannot be read. They keep them. */
function pinsOfUnreadable(current: Channel | undefined, unreadable: Effects['unreadable']): Effects['pins'] {
  return (current?.pins ?? [])
    .map((pin) => ({ ...pin, clusters: pin.clusters.filter((name) => unreadable.has(name)) }))
    .filter((pin) => pin.clusters.length > 0);
}
