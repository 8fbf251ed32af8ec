/** Works out what a snapshot must hold for a cluster whose document has store format 1, and so names no routings. */
import { type Cluster, readChannel } from '#runtime/bundle';
import { type FactsScope, joinScopes } from '#runtime/facts';
import type { FleetRouting } from '../bundles/routings.ts';
import type { Fleet } from '../fleet.ts';
import { presentPins } from '../rollout/pins.ts';

/**
 * Returns the routings that a cluster of store format 1 is assumed to have. Unlike its document, they say which facts
 * it needs.
 */
export async function assumedRoutings(
  { store, archive }: Fleet,
  name: string,
  cluster: Cluster,
): Promise<readonly FleetRouting[]> {
  const channel = (await readChannel(store, cluster.channel))?.channel;
  // `presentPins` gives a hand-written document, which has no connection, no pin. But it needs facts too.
  const pins = await presentPins(archive, channel, name, { connection: {}, ...cluster });
  return Promise.all(pins.map(({ routing }) => archive.routing(routing)));
}

/** Widens a scope to all objects of each kind of param. Format 1 stores a kind either whole or not at all. */
export function withWholeParams({ namespaces, access, params }: FactsScope): FactsScope {
  // The empty selector matches all objects. `joinScopes` then removes duplicates.
  const kinds = params.map(({ namespace: _, name: __, ...kind }) => ({ ...kind, selector: '' }));
  return joinScopes([{ namespaces, access, params: kinds }]);
}
