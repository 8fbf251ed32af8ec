/** Works out what a snapshot must hold for a cluster whose document has store format 1, and so names no routings. */
import { type Cluster, readChannel } from '#runtime/bundle';
import type { FleetRouting } from '../bundles/routings.ts';
import type { Fleet } from '../fleet.ts';
import { pinsWithoutRoutings } from '../rollout/pins.ts';

/**
 * Returns the routing that such a cluster is assumed to have, in a list. Unlike its document, that says which facts it
 * needs. A cluster with a hand-written document gets one too. Empty if its channel or its bundle is lost.
 */
export async function assumedRoutings(
  { store, archive }: Fleet,
  name: string,
  cluster: Cluster,
): Promise<readonly FleetRouting[]> {
  const channel = (await readChannel(store, cluster.channel))?.channel;
  if (!channel) return [];

  const pins = await pinsWithoutRoutings(archive, channel, name, cluster);
  return Promise.all(pins.map(({ routing }) => archive.routing(routing)));
}
