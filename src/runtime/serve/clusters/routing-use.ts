/**
 * Tracks which routings of a cluster have called lately. It may have many, and only these keep their bundles in memory.
 */
import type { RoutingId } from './state.ts';

export interface RoutingUse {
  /** Records a call, and returns whether it is the first of this routing. */
  add(cluster: string, routing: RoutingId): boolean;
  /** Returns the routings that have called lately, the last one first. */
  recent(cluster: string): readonly RoutingId[];
}

/** A routing counts as replaced when another one has called so much later. A quiet cluster keeps its last one. */
const REPLACED_MS = 10 * 60_000;

/** The most routings that are tracked for a cluster. Whoever has its token can make up any number. */
const MOST_ROUTINGS = 16;

export function createRoutingUse(now: () => number): RoutingUse {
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
