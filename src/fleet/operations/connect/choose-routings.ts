/** The newest routing of a cluster, and the older ones that it may still be using. */

import { activeExceptions, viewOf } from '#engine/policy';
import { type Channel, type Cluster, type ClusterRouting, readChannel, urlRoutingOf } from '#runtime/bundle';
import { holdsScope, isEmptyScope, isSecret, joinScopes, scopeOf } from '#runtime/facts';
import { readRetired } from '#runtime/serve';
import { type Archive, unlessLost, type View } from '../archive/archive.ts';
import type { MadeRouting } from '../archive/routings.ts';
import type { Fleet } from '../fleet.ts';
import type { Installed } from '../objects/installed.ts';
import { MOST_ROUTINGS, nextPin, presentPins } from '../revisions/pins.ts';
import { isSameView, sideView } from '../revisions/views.ts';
import { iso } from '../stored/channels.ts';
import { type Connection, connectionOf, routingOptionsOf } from '../stored/connection.ts';

export interface RoutingChoice {
  readonly name: string;
  readonly before: Cluster | undefined;
  readonly connection: Connection;
  readonly kubernetes: string | undefined;
  readonly channelName: string;
  readonly channel: Channel;
  readonly wanted: Required<View>;
  /** Absent when nobody has looked at the cluster. */
  readonly installed: Installed | undefined;
  /** The routings of `installed`, or else those that the cluster's sender has seen. */
  readonly inUse: Installed['routings'] | undefined;
  /** Whether the routing is written to a file. */
  readonly isExported: boolean;
  /** Gives up the previous revision, and files that were written and are not in use. */
  readonly forgets: boolean;
}

/** A file that is not in use is expected to be applied for so long. */
const EXPORTED_MS = 30 * 86_400_000;
/** It also covers the canary or shadow and the previous revision, so that neither a promotion nor one rollback waits for the cluster. */
export async function newestRouting(
  { archive, now }: Fleet,
  { name, connection, kubernetes, channel, wanted }: RoutingChoice,
  previous: Channel | undefined,
): ReturnType<Archive['makeRouting']> {
  const { secretParams, record } = connection;
  const { digest, labels } = wanted;
  const others: View[] = [];
  for (const side of [channel, previous, channel.candidate]) {
    const view = side && sideView(side, name, record.firstLabels ?? labels);
    if (!view || [wanted, ...others].some((one) => isSameView(one, view))) continue;
    const compiled = await unlessLost(archive.policies(view.digest));
    if (compiled && (secretParams || !scopeOf(viewOf(compiled, view)).params.some(isSecret))) others.push(view);
  }
  const active = connection.prefilter
    ? activeExceptions(await archive.policies(digest), { cluster: name, labels, now: now() })
    : [];
  const exceptions = active.map((one) => one.name);
  const request = { ...routingOptionsOf(connection), kubernetes, labels, exceptions, splitsVersions: true };
  return archive.makeRouting(digest, others, request, record.recipe);
}

/**
 * The same, but without the previous revision if that needs facts which no file has ever asked for. The cluster cannot have run such a
 * revision. Covering it would make the export that removes a look-up wait for the very facts whose lack was the reason to remove it.
 */
export async function routingForExport(
  fleet: Fleet,
  choice: RoutingChoice,
  previous: Channel | undefined,
): Promise<MadeRouting> {
  const { name, before } = choice;
  const { unwritten } = connectionOf(name, before).record;
  const written = (before?.routings ?? []).flatMap(({ routing, facts }) =>
    routing === unwritten ? [] : (facts ?? []),
  );
  const wide = await newestRouting(fleet, choice, previous);
  if (holdsScope(joinScopes(written), wide.routing.facts)) return wide;
  const narrow = await newestRouting(fleet, choice, undefined);
  return holdsScope(joinScopes([...written, narrow.routing.facts]), wide.routing.facts) ? wide : narrow;
}

/** The `routings` of the cluster's document, each with its pin, and those that leave it. */
export async function keptRoutings(
  fleet: Fleet,
  choice: RoutingChoice,
  { id }: MadeRouting,
): Promise<Readonly<Record<'routings' | 'retired', readonly ClusterRouting[]>>> {
  const { archive, store } = fleet;
  const { name, before, channel, channelName, wanted, installed, inUse, isExported, forgets } = choice;
  const { unwritten } = connectionOf(name, before).record;
  const followed =
    before?.channel === channelName ? channel : before && (await readChannel(store, before.channel))?.channel;
  const present = before ? await presentPins(archive, followed, name, before) : [];
  const restored = before && followed ? await restoredPins(fleet, choice, before, followed) : [];
  const isNewest = (pin: ClusterRouting): boolean => urlRoutingOf(pin) === id;
  const newest = present.find(isNewest) ?? {
    routing: id,
    revision: channel.revision,
    ...wanted,
  };
  // The routing that was just replaced stays until the next change: other API servers of the cluster may lag.
  const prunes = forgets || present.at(-1) !== newest;
  const [routings, retired]: [ClusterRouting[], ClusterRouting[]] = [[], []];
  const all = [...restored.filter((one) => !isNewest(one)), ...present.filter((one) => one !== newest), newest];
  for (const pin of all) {
    const known = before?.routings?.find((one) => urlRoutingOf(one) === urlRoutingOf(pin));
    const lastExport = before?.routings ? known?.exportedAt : before?.createdAt;
    // `sync --out` keeps its last routings whatever their age, and its second run must change nothing.
    const exportedAt = pin === newest && isExported && (installed || !lastExport) ? iso(fleet.now()) : lastExport;
    const isExpected = !forgets && exportedAt !== undefined && fleet.now() - Date.parse(exportedAt) < EXPORTED_MS;
    const isInUse = pin === newest || inUse?.includes(urlRoutingOf(pin));
    const isUnused = (installed ? prunes && !isExpected : forgets && inUse) || pin.routing === unwritten;
    const isOld = isUnused || !all.slice(-MOST_ROUTINGS).includes(pin);
    const { facts } = known ?? (await unlessLost(archive.routing(pin.routing))) ?? {};
    const { labels = {}, ...next } = await nextPin(archive, pin, { channel, name, wanted, movedAt: iso(fleet.now()) });
    (isOld && !isInUse ? retired : routings).push({
      ...next,
      ...(Object.keys(labels).length > 0 ? { labels } : {}),
      ...(facts && !isEmptyScope(facts) ? { facts } : {}),
      ...(exportedAt === undefined ? {} : { exportedAt }),
    });
  }
  return { routings, retired };
}

/** Retired routings that the cluster uses again, and that still get their own revision. They need its facts until they are replaced. */
async function restoredPins(
  { store }: Fleet,
  { name, inUse = [] }: RoutingChoice,
  cluster: Cluster,
  channel: Channel,
): Promise<readonly ClusterRouting[]> {
  const pins: ClusterRouting[] = [];
  for (const routing of inUse) {
    if (routing === undefined || cluster.routings?.some((one) => one.routing === routing)) continue;
    // A damaged pin must not stop the sync that replaces its routing.
    const served = await readRetired(store, channel, name, cluster, routing).catch(() => undefined);
    if (served && 'routing' in served && served.routing === routing) pins.push({ ...served, routing });
  }
  return pins;
}
