/**
 * Tracks which routings of a cluster have called lately. A routing is one version of the cluster's webhook
 * configurations, and each can be answered by another bundle. A cluster may have many, so a check (`read-cluster.ts`)
 * loads the bundles only of these, and of the newest.
 */
import { MINUTE_MS } from '#engine/values';
import type { RoutingId } from './state.ts';

export interface RoutingUse {
  /** Records a call. Returns true if the routing was not among the recent ones. */
  add(cluster: string, routing: RoutingId): boolean;
  /** Returns the routings that have called lately, the last one first. */
  recent(cluster: string): readonly RoutingId[];
}

/** A routing counts as replaced when another one has called so much later. A quiet cluster keeps its last one. */
const REPLACED_MS = 10 * MINUTE_MS;

/** The most routings that are tracked for a cluster. Whoever has its token can make up any number. */
const MOST_ROUTINGS = 16;

export function createRoutingUse(now: () => number): RoutingUse {
  /** By cluster: when each routing last called. A call deletes and sets its entry, so the oldest comes first. */
  const clusters = new Map<string, Map<RoutingId, number>>();
  return {
    add(cluster, routing) {
      const calledAt = clusters.get(cluster) ?? new Map<RoutingId, number>();
      const time = now();
      const isNew = !calledAt.delete(routing);
      clusters.set(cluster, calledAt.set(routing, time));

      for (const [other, at] of calledAt)
        if (time - at > REPLACED_MS || calledAt.size > MOST_ROUTINGS) calledAt.delete(other);
      return isNew;
    },
    recent: (cluster) => [...(clusters.get(cluster)?.keys() ?? [])].reverse(),
  };
}
