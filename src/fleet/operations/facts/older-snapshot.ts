/** Works out what a snapshot must hold for a cluster whose document has store format 1, and so names no routings. */
import { type Cluster, readChannel } from '#runtime/bundle';
import { type FactsScope, joinScopes } from '#runtime/facts';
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

/** Widens a scope to all objects of each kind of param. Format 1 stores a kind either whole or not at all. */
export function withWholeParams({ namespaces, access, params }: FactsScope): FactsScope {
  // As in Kubernetes, the empty label selector matches all objects. Several params can be of one kind, which
  // `joinScopes` then lists once.
  const kinds = params.map(({ namespace: _, name: __, ...kind }) => ({ ...kind, selector: '' }));
  return joinScopes([{ namespaces, access, params: kinds }]);
}
