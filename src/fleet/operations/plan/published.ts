/** Reads what the store has for a cluster. */

import { viewOf } from '#engine/policy';
import type { BundleStore, Channel, Cluster, ClusterRouting, Pin } from '#runtime/bundle';
import { readChannel, urlRoutingOf } from '#runtime/bundle';
import { isEmptyScope } from '#runtime/facts';
import { readRetired } from '#runtime/serve';
import { type LoadedView, unlessLost } from '../bundles/archive.ts';
import { iso, rollbackTarget } from '../documents/channels.ts';
import { connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import type { Installed } from '../objects/installed.ts';
import type { ClusterDocuments, ClusterRequest, PublishedState } from '../render/input.ts';
import { nextPin, presentPins } from '../rollout/pins.ts';
import { firstLabels, type Side, sideView, wantedView } from '../rollout/views.ts';

/**
 * Reads the bundles and pins that a cluster's plan depends on. `channel` is the one that the cluster should follow.
 * Rejects with `StoreError` or `BundleError`.
 *
 * `inUse` has the ids of the routings in the cluster's webhooks, and is empty if nobody has seen those.
 */
export async function readPublished(
  fleet: Fleet,
  { name, settings }: ClusterRequest,
  documents: ClusterDocuments,
  channel: Channel,
  inUse: Installed['routings'] = [],
): Promise<PublishedState> {
  const { archive } = fleet;
  const { channel: channelName = fleet.project.channel, labels: declared = {} } = settings;
  const { before, last } = documents;
  const isJoining = before?.channel !== channelName;
  const labelsAtJoin = isJoining ? declared : firstLabels(name, before);
  const view = wantedView(channel, name, labelsAtJoin);
  const wanted = { ...view, compiled: await archive.policies(view.digest) };

  const load = async (side: Side | undefined): Promise<LoadedView | undefined> => {
    const compiled = side && (await unlessLost(archive.policies(side.digest)));
    return compiled && { ...sideView(side, name, labelsAtJoin), compiled };
  };

  // Find the revision that answers the installed webhooks.
  const { pins, restored } = before
    ? await readPins(fleet, name, before, { channelName, channel, wanted }, inUse)
    : NO_PINS;
  const answering = [...restored, ...pins].find((pin) => inUse.includes(urlRoutingOf(pin)));
  const running = answering && (await unlessLost(archive.policies(answering.digest)));

  // The recipe names the last compiled routing. If its inputs are unchanged, `render` reuses its prefilter.
  const { recipe } = connectionOf(name, last).record;
  const recipeRouting = recipe && (await unlessLost(archive.routing(recipe.routing)));

  const views = {
    wanted,
    stable: await load(channel),
    candidate: await load(channel.candidate),
    rollback: await load(await findRollbackTarget(fleet, channelName, channel)),
    running: running && viewOf(running, answering),
  };
  return {
    documents,
    channelName,
    channel,
    labelsAtJoin,
    views,
    pins,
    restored,
    recipe: recipeRouting && { ...recipe, entries: recipeRouting.entries },
  };
}

/** A command plans all clusters of a channel with one `Channel` object, so it reads the history once for them. */
const rollbackTargets = new WeakMap<Channel, Promise<Channel | undefined>>();

/**
 * Returns the revision that a rollback would restore. A failure is not kept, so the next cluster asks the store again.
 */
function findRollbackTarget(fleet: Fleet, name: string, channel: Channel): Promise<Channel | undefined> {
  const target = rollbackTargets.get(channel) ?? rollbackTarget(fleet, name, channel);
  rollbackTargets.set(channel, target);
  target.catch(() => rollbackTargets.delete(channel));
  return target;
}

const NO_PINS: Pick<PublishedState, 'pins' | 'restored'> = { pins: [], restored: [] };

/** Reads the cluster's pins, and advances each to the wanted revision where its routing allows that. */
async function readPins(
  { archive, store, now }: Fleet,
  name: string,
  before: Cluster,
  {
    channelName,
    channel,
    wanted: { digest, labels },
  }: Pick<PublishedState, 'channelName' | 'channel'> & { readonly wanted: LoadedView },
  inUse: Installed['routings'],
): Promise<Pick<PublishedState, 'pins' | 'restored'>> {
  const followed = before.channel === channelName ? channel : (await readChannel(store, before.channel))?.channel;
  const target = { channel, name, wanted: { digest, labels }, movedAt: iso(now()) };

  const advance = async (pin: Pin): Promise<ClusterRouting> => {
    const known = before.routings?.find((stored) => urlRoutingOf(stored) === urlRoutingOf(pin));
    // In store format 1, the webhooks were written to a file when the document was.
    const exportedAt = before.routings ? known?.exportedAt : before.createdAt;
    const { facts } = known ?? (await unlessLost(archive.routing(pin.routing))) ?? {};
    const { labels: pinLabels = {}, ...next } = await nextPin(archive, pin, target);
    return {
      ...next,
      ...(Object.keys(pinLabels).length > 0 && { labels: pinLabels }),
      ...(facts && !isEmptyScope(facts) && { facts }),
      ...(exportedAt !== undefined && { exportedAt }),
    };
  };

  const restored = followed ? await restoredPins(store, followed, name, before, inUse) : [];
  return {
    pins: await Promise.all((await presentPins(archive, followed, name, before)).map(advance)),
    restored: await Promise.all(restored.map(advance)),
  };
}

/**
 * Returns the pins of the retired routings that the cluster uses again, as after a restore from a backup, and that
 * still get their own revision. They go back into the cluster's document, so that their facts are provided until they
 * are replaced.
 */
async function restoredPins(
  store: BundleStore,
  channel: Channel,
  name: string,
  cluster: Cluster,
  inUse: Installed['routings'],
): Promise<readonly Pin[]> {
  const pins: Pin[] = [];
  for (const routing of inUse) {
    if (routing === undefined || cluster.routings?.some((pin) => pin.routing === routing)) continue;
    // A damaged pin must not stop the sync that replaces its routing.
    const served = await readRetired(store, channel, name, cluster, routing).catch(() => undefined);
    // If the routing's own revision can no longer be served, `readRetired` returns that of the newest routing.
    if (served && 'routing' in served && served.routing === routing) pins.push({ ...served, routing });
  }
  return pins;
}
