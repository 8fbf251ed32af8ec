/**
 * Keeps a sync from taking a cluster back to the state of a restored bucket. The cluster's webhooks then name a routing
 * that was stored after the backup, and its channel may have lost a promotion with it.
 */
import { InputError } from '#engine/diagnostics';
import { readChannel, urlRoutingOf } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { revisionIfKept } from '../documents/channels.ts';
import { readClusters } from '../documents/clusters.ts';
import { connectionOf } from '../documents/connection.ts';
import { lastSyncOf } from '../documents/last-delivery.ts';
import type { Fleet } from '../fleet.ts';
import { syncCommand } from '../hints.ts';
import { failsClosed, type Installed } from '../objects/installed.ts';
import { type RenderInput, wantedSettings } from '../render/input.ts';

const GUIDE = 'docs/operate/recovery.md#the-bucket-is-lost-or-restored';

/**
 * Throws `InputError` if the store has the cluster's document, but not the routing of its `installed` webhooks. For an
 * export, those are the ones in its files.
 */
export async function refuseRestoredStore(
  fleet: Fleet,
  input: RenderInput,
  installed: Installed | undefined,
): Promise<void> {
  const { request, published } = input;
  const {
    documents: { before },
    channelName,
  } = published;
  if (request.allowAnyLoss || request.isChannelPublished) return;
  if (!before || !installed || opensCluster(input, installed)) return;

  // A sync that has begun to replace these webhooks may finish, as the second one after a lost bucket must. `backstop`
  // is absent until a delivery has ended, and an export keeps its old webhooks while it has an `unwritten` routing.
  const { backstop, unwritten, applied } = connectionOf(request.name, before).record;
  if (backstop === undefined || unwritten !== undefined) return;

  const known = [applied, ...(before.routings ?? []).map(urlRoutingOf)];
  for (const routing of installed.routings) {
    if (routing === undefined || known.includes(routing) || (await isFromThePast(fleet, routing, channelName)))
      continue;

    const sync = syncCommand(
      fleet.project,
      lastSyncOf(fleet.project, request.name, before),
      '--no-publish',
      '--allow-any-loss',
    );
    throw new InputError(
      `its webhooks are newer than the store, as after a restore of the bucket, so the channel ${channelName} may have lost policies, and the cluster was left alone. Publish to that channel what it ran last, and then run ${sync} (${GUIDE})`,
    );
  }
}

/**
 * Whether the store had a routing before, as it has that of a cluster which was restored from its own backup.
 *
 * Equal webhooks share a routing, so a sync of another cluster can store a lost one again. That cluster then has it for
 * a bundle that this channel has never had.
 */
async function isFromThePast({ archive, store }: Fleet, routing: string, channelName: string): Promise<boolean> {
  if (!(await unlessLost(archive.routing(routing)))) return false;

  const { clusters } = await readClusters(store);
  const pins = [...clusters.values()].flatMap(({ routings = [] }) => routings);
  const bundles = pins.filter((pin) => urlRoutingOf(pin) === routing).map(({ digest }) => digest);
  return bundles.length === 0 || hasHadBundle(store, channelName, bundles);
}

const MOST_REVISIONS = 100;

/** Whether a channel has lately had one of these bundles, also as a candidate. In doubt it has. */
async function hasHadBundle(store: Fleet['store'], name: string, digests: readonly string[]): Promise<boolean> {
  const newest = (await readChannel(store, name))?.channel.revision ?? 0;
  for (let revision = newest; revision > Math.max(0, newest - MOST_REVISIONS); revision--) {
    const channel = await revisionIfKept(store, name, revision);
    if (!channel || digests.some((digest) => digest === channel.digest || digest === channel.candidate?.digest))
      return true;
  }
  return false;
}

/** Whether the sync makes closed webhooks fail open, which is a way out of an outage. */
function opensCluster(input: RenderInput, { configurations }: Installed): boolean {
  const { failClosed, prefilter } = wantedSettings(input);
  return !failClosed && !prefilter && failsClosed(configurations);
}
