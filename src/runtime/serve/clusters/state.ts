/**
 * What an instance knows of one cluster, and functions that read it. `clusters.ts` keeps one state for each cluster,
 * and replaces it after each check: a read of the cluster's documents from the store (`read-cluster.ts`).
 *
 * A state is never changed in place. It holds plain values only: on Workers, a request must not wait for a promise of
 * another one. All times are in milliseconds since the epoch.
 */
import type { Channel, Cluster, RemovedCluster, Served } from '#runtime/bundle';
import { type FactsReference, snapshotIdsOf } from '../decider/fact-sources.ts';

/** The id of a routing, which is one version of a cluster's webhook configurations. `undefined` if a URL has none. */
export type RoutingId = string | undefined;

export interface ClusterState {
  /** Absent while no document of that name was ever found. */
  readonly document?: Stored<Cluster | RemovedCluster>;
  /** When the check that read the document began, also if it failed afterwards. */
  readonly documentReadAt?: number;
  /** The channel that the cluster follows. It says which revision answers each routing. */
  readonly channel?: Stored<Channel> & { readonly name: string };
  /** The revision that answers each routing in use, with its bundles loaded. The last caller's comes first. */
  readonly serving?: ReadonlyMap<RoutingId, Serving>;
  readonly facts?: FactsState;
  /** When the last complete check began, in milliseconds since the epoch. */
  readonly checkedAt?: number;
  /** When the head of the store last showed that the documents are unchanged. */
  readonly confirmedAt?: number;
  /** When the last read or listing of the snapshot alone began. */
  readonly factsReadAt?: number;
  /** The reserve's revision, if this state was first loaded from the reserve. */
  readonly reserveRevision?: number;
  /** The last failure, with the number of failures in a row. It stays after a success, so ask `isFailing`. */
  readonly failure?: CheckFailure;
}

export interface CheckFailure {
  readonly at: number;
  readonly message: string;
  readonly count: number;
  /** The store has answered, with something that cannot be used. So repeating a review does not help. */
  readonly isLasting?: true;
}

export interface Serving extends Served {
  /** When the bundle was taken into use, in milliseconds since the epoch. */
  readonly loadedAt: number;
}

/** The snapshot in use, with why the last read gave no newer one. */
export interface FactsState extends FactsReference {
  /** The date that the snapshot's writer gave it. */
  readonly time?: number;
  /** The clock was set back since it was read, so any other snapshot replaces it. */
  readonly hasWrongTime?: true;
  /** When each source was confirmed that is older than the snapshot, by its name. */
  readonly behind?: ReadonlyMap<string, number>;
  /** When the last read ended, if the store failed then. */
  readonly failedAt?: number;
  /** Bytes of its JSON. */
  readonly size?: number;
}

/** A decoded document of the store, with its etag for conditional reads. */
export interface Stored<T> {
  readonly value: T;
  readonly etag: string;
}

/** Returns the cluster's document; `undefined` if the cluster is unknown or removed. */
export function clusterOf(state: ClusterState | undefined): Cluster | undefined {
  const document = state?.document?.value;
  return document && 'channel' in document ? document : undefined;
}

/** Returns what answers the routing that had called last at the last check; `undefined` if no bundle is loaded. */
export function mainServing(state: ClusterState | undefined): Serving | undefined {
  const [first] = state?.serving?.values() ?? [];
  return first;
}

/**
 * Returns what to serve at `time`: `served.before` within `refreshMs` of the change, and otherwise `served` itself.
 *
 * The webhook entries of one request can reach different instances, and a binding that moves between entries must not
 * be missed by both. So all instances switch together, when each of them has had `refreshMs` to see the change.
 */
export function servedAt(served: Served, time: number, refreshMs: number): Served {
  const { before } = served;
  return before && Math.abs(time - Date.parse(before.movedAt)) <= refreshMs ? before : served;
}

/**
 * Returns the ids of all bundles and snapshots that a state names. The decider soon forgets any other (`cache.ts`), so
 * a new field that names one must be added here.
 */
export function objectIdsOf(state: ClusterState | undefined): readonly string[] {
  const bundles = [...(state?.serving?.values() ?? [])].flatMap(({ digest, shadow, before }) => [
    digest,
    shadow,
    before?.digest,
  ]);
  return [...bundles, ...snapshotIdsOf(state?.facts)].filter((id) => id !== undefined);
}

/** When the store was last asked for the snapshot. Infinite for a cluster that uses none, so that it is never due. */
export function factsCheckedAt({ facts, checkedAt = 0, factsReadAt = 0 }: ClusterState): number {
  return facts && !facts.live ? Math.max(checkedAt, factsReadAt) : Number.POSITIVE_INFINITY;
}

/** Returns the last time at which both the documents and the snapshot were checked; `undefined` before any check. */
export function freshAt(state: ClusterState): number | undefined {
  const { checkedAt, confirmedAt = 0 } = state;
  return checkedAt === undefined ? undefined : Math.min(Math.max(checkedAt, confirmedAt), factsCheckedAt(state));
}

/** Whether the last check failed. */
export function isFailing(state: ClusterState): state is ClusterState & Required<Pick<ClusterState, 'failure'>> {
  return state.failure !== undefined && state.failure.at >= (state.checkedAt ?? 0);
}

/** Whether the store has failed the last read of the snapshot, and did so after `time`. */
export function hasFactsFailedSince({ facts }: ClusterState, time: number): boolean {
  return (facts?.failedAt ?? 0) > time;
}
