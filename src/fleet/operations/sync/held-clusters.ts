/**
 * Keeps a cluster from changing to its declared channel while its sender or local copy is too old to read that
 * channel's store format. Such a cluster is "held". It still gets newer Pods from the sync, and moves with the first
 * sync after they have reported.
 *
 * publish/older-readers.ts handles the opposite case: a channel that gets too new for a cluster which follows it.
 * `revisionKeptBy` and `holdWarnings` say what such a hold means for a sync.
 */
import type { DeclaredCluster, Project } from '#fleet/project';
import { bundleFormatOf, type Channel, type Cluster, channelFormatOf, readChannel } from '#runtime/bundle';
import { isHoldingChannel } from '../documents/channels.ts';
import { declaredIn } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import type { MovePlan } from '../publish/move.ts';
import { heldText, olderReaderIn } from '../publish/older-readers.ts';
import type { SyncJob } from './plan-channels.ts';

interface HeldClusters {
  /** A fleet whose project declares each held cluster's present channel, so that the sync still delivers to it. */
  readonly fleet: Fleet;
  /** One for each held cluster. */
  readonly warnings: readonly string[];
}

/**
 * Keeps a cluster in its present channel if its sender or local copy could not read the declared one after this sync.
 * Rejects with `StoreError`.
 */
export async function withHeldClusters(
  fleet: Fleet,
  request: SyncJob,
  stored: ReadonlyMap<string, Cluster>,
): Promise<HeldClusters> {
  const { project } = fleet;
  const clusters = { ...project.clusters };
  const warnings: string[] = [];

  for (const [name, settings] of Object.entries(project.clusters)) {
    const cluster = stored.get(name);
    const declared = settings.channel ?? project.channel;
    if (!cluster || cluster.channel === declared) continue;

    const reader = await olderReaderIn(fleet, name, cluster, await formatAfter(fleet, request, declared));
    if (!reader) continue;
    clusters[name] = { ...settings, channel: cluster.channel };
    warnings.push(heldText(reader, declared));
  }

  return { fleet: warnings.length > 0 ? { ...fleet, project: { ...project, clusters } } : fleet, warnings };
}

/**
 * Returns the settings for `connect` and `rotate`. They keep a cluster in its holding channel while it cannot read the
 * declared one. Rejects with `StoreError`.
 */
export async function withReadableChannel(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  settings: DeclaredCluster,
): Promise<DeclaredCluster> {
  if (!isHoldingChannel(cluster.channel)) return settings;

  const wanted = settings.channel ?? fleet.project.channel;
  const found = await readChannel(fleet.store, wanted);
  const reader = found && (await olderReaderIn(fleet, name, cluster, channelFormatOf(found.channel)));
  if (!reader) return settings;

  fleet.notify(heldText(reader, wanted));
  return { ...settings, channel: cluster.channel };
}

/** Returns the revision that a cluster keeps because one of the moves holds it, or `undefined` if none does. */
export function revisionKeptBy(project: Project, name: string, moves: readonly MovePlan[]): Channel | undefined {
  return moves.find((move) => stayingHeld(project, move).some(({ cluster }) => cluster === name))?.found?.channel;
}

/** Returns a warning for each cluster that keeps its policies because one of the moves holds it. */
export function holdWarnings(project: Project, moves: readonly MovePlan[]): readonly string[] {
  return moves.flatMap((move) => stayingHeld(project, move).map((reader) => heldText(reader, move.intent.channel)));
}

/** The readers that a move holds, without those whose cluster the same sync then takes to another declared channel. */
function stayingHeld(project: Project, { held, intent }: MovePlan): MovePlan['held'] {
  return held.filter(({ cluster }) => {
    const settings = declaredIn(project, cluster);
    return !settings || (settings.channel ?? project.channel) === intent.channel;
  });
}

/** The newest format that a channel can have after the sync. */
async function formatAfter({ project, store }: Fleet, request: SyncJob, name: string): Promise<number> {
  const found = await readChannel(store, name);
  // As in `planChannels`, the policies go to the project's channel, and to channels that do not exist yet.
  const getsPolicies = !request.keepsChannels && (name === project.channel || !found);
  return Math.max(found ? channelFormatOf(found.channel) : 0, getsPolicies ? bundleFormatOf(request.compiled) : 0);
}
