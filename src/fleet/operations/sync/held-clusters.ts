/**
 * Keeps a cluster away from a channel whose store format its sender or local copy is too old to read. Such a cluster is
 * "held". It still gets newer Pods from the sync, and follows its channel with the first sync after they have reported.
 *
 * A cluster's *declared* channel is the one in postern.yaml, and its *present* channel is the one in its stored
 * document. There are two ways to be held:
 *
 * - The declared channel differs from the present one, and is too new. `withHeldClusters` then keeps the present
 *   one, and `withReadableChannel` does so only if that is a holding channel.
 * - A move (../publish/move.ts) gives the present channel a revision that is too new. ../publish/older-readers.ts
 *   then puts the cluster into a holding channel, a copy of the old revision. `revisionKeptBy` and `holdWarnings` say
 *   what that means for a sync. Later syncs see the first case.
 */
import type { DeclaredCluster, Project } from '#fleet/project';
import { bundleFormatOf, type Channel, type Cluster, readChannel } from '#runtime/bundle';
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
 *
 * `stored` has the clusters' documents by name. A cluster without one is new, and is never held. The project is changed
 * only in memory.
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

    const format = await formatAfterSync(fleet, request, declared);
    const reader = await olderReaderIn(fleet, name, cluster, format);
    if (!reader) continue;
    clusters[name] = { ...settings, channel: cluster.channel };
    warnings.push(heldText(reader, declared));
  }

  if (warnings.length === 0) return { fleet, warnings };
  return { fleet: { ...fleet, project: { ...project, clusters } }, warnings };
}

/**
 * Returns the settings with which `connect` and `rotate` work on a cluster. If the cluster is in a holding channel and
 * still cannot read the declared one, they name the holding channel, and the user is told. Otherwise they are
 * `settings` unchanged. Rejects with `StoreError`.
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
  const reader = found && (await olderReaderIn(fleet, name, cluster, found.channel.bundleFormat ?? 0));
  if (!reader) return settings;

  fleet.notify(heldText(reader, wanted));
  return { ...settings, channel: cluster.channel };
}

/**
 * Returns the revision that a cluster keeps because one of the planned moves holds it: what the channel has before that
 * move. Returns `undefined` if no move holds it.
 */
export function revisionKeptBy(project: Project, name: string, moves: readonly MovePlan[]): Channel | undefined {
  return moves.find((move) => readersStillHeld(project, move).some(({ cluster }) => cluster === name))?.found?.channel;
}

/** Returns a warning for each cluster that keeps its policies because one of the moves holds it. */
export function holdWarnings(project: Project, moves: readonly MovePlan[]): readonly string[] {
  return moves.flatMap((move) =>
    readersStillHeld(project, move).map((reader) => heldText(reader, move.intent.channel)),
  );
}

/**
 * Returns the older readers that a move holds, and that are still held after the sync. That leaves out a cluster which
 * is declared for another channel than the moved one, because the same sync takes it there.
 */
function readersStillHeld(project: Project, { held, intent }: MovePlan): MovePlan['held'] {
  return held.filter(({ cluster }) => {
    const settings = declaredIn(project, cluster);
    return !settings || (settings.channel ?? project.channel) === intent.channel;
  });
}

/**
 * Returns the newest store format that a channel can have after this sync: its present one, or that of the compiled
 * policies if the sync publishes them there. It is 0 for a channel that does not exist and gets none.
 */
async function formatAfterSync({ project, store }: Fleet, request: SyncJob, name: string): Promise<number> {
  const found = await readChannel(store, name);
  // As in `planChannels`, the policies go to the project's channel, and to channels that do not exist yet.
  const getsPolicies = !request.keepsChannels && (name === project.channel || !found);

  const presentFormat = found?.channel.bundleFormat ?? 0;
  const publishedFormat = getsPolicies ? bundleFormatOf(request.compiled) : 0;
  return Math.max(presentFormat, publishedFormat);
}
