/** Store format 1 neither marked nor recorded the objects that it made in a cluster for facts. */
import { type ObjectReference, referenceOf } from '#cluster-client';
import type { Cluster } from '#runtime/bundle';
import { joinScopes } from '#runtime/facts';
import { connectionOf } from '../documents/connection.ts';
import { liveRights } from '../facts/rights.ts';

/** Whether a cluster got its objects for facts in store format 1, so that they lack postern's mark. */
export function hasUnmarkedRights(name: string, cluster: Cluster | undefined): boolean {
  return cluster?.facts !== undefined && connectionOf(name, cluster).record.rights === undefined;
}

/** The objects that a cluster without a record of them is assumed to have. */
export function assumedRights(cluster: Cluster): readonly ObjectReference[] {
  return cluster.facts?.source === 'live' ? liveRights(joinScopes([])).map(referenceOf) : [];
}
