/**
 * Recognises the account, roles and Secret for facts (the "rights") that a command of store format 1 made in a cluster.
 * It gave them no annotation `postern/digest`, and did not list them in the cluster's record. Without this file, a sync
 * would refuse them as foreign, and `disconnect` would leave them behind.
 */
import { type ObjectReference, referenceOf } from '#cluster-client';
import type { Cluster } from '#runtime/bundle';
import { joinScopes } from '#runtime/facts';
import { connectionOf } from '../documents/connection.ts';
import { liveRights } from '../facts/rights.ts';

/** Whether a cluster got its objects for facts in store format 1, so that they lack postern's mark. */
export function hasUnmarkedRights(name: string, cluster: Cluster | undefined): boolean {
  return cluster?.facts !== undefined && connectionOf(name, cluster).record.rights === undefined;
}

/**
 * Returns the objects that a cluster without a record of them is assumed to have. The empty scope gives those that all
 * live facts need, and no Role in a namespace.
 *
 * The real scope is not at hand: a cluster's document of format 1 has no `routings`.
 */
export function assumedRights(cluster: Cluster): readonly ObjectReference[] {
  return cluster.facts?.source === 'live' ? liveRights(joinScopes([])).map(referenceOf) : [];
}
