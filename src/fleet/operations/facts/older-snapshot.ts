/** The snapshot for a cluster whose document has store format 1. */
import { type Cluster, readChannel } from '#runtime/bundle';
import { type FactsScope, joinScopes } from '#runtime/facts';
import type { FleetRouting } from '../bundles/routings.ts';
import type { Fleet } from '../fleet.ts';
import { presentPins } from '../rollout/pins.ts';

/** The routings that a cluster of store format 1 is assumed to have. They say which facts it needs, which its document does not. */
export async function assumedRoutings(
  { store, archive }: Fleet,
  name: string,
  cluster: Cluster,
): Promise<readonly FleetRouting[]> {
  const channel = (await readChannel(store, cluster.channel))?.channel;
  const pins = await presentPins(archive, channel, name, { connection: {}, ...cluster });
  return Promise.all(pins.map(({ routing }) => archive.routing(routing)));
}

/** In format 1 a kind of params is there whole, or not at all. */
export function withWholeParams({ namespaces, access, params }: FactsScope): FactsScope {
  const kinds = params.map(({ namespace: _, name: __, ...kind }) => ({ ...kind, selector: '' }));
  return joinScopes([{ namespaces, access, params: kinds }]);
}
