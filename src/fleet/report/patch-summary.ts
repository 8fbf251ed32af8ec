/** Sums up what mutating policies changed: by policy, and by workload. */
import { groupsOf, order } from '#engine/values';
import type { PatchRecord } from '#runtime/bundle';

/** What one policy did to one workload of a cluster, or to an object without a workload. */
export interface WorkloadPatches extends Pick<PatchRecord, 'policy' | 'namespace' | 'exception' | 'paths' | 'count'> {
  readonly cluster: string;
  /** `Deployment/web`, or for an object without a controller its resource and name: `configmaps/settings`. */
  readonly workload: string;
  /** The revisions of the cluster's channel that answered, in rising order. Records before store format 8 have none. */
  readonly revisions: readonly number[];
  /** RFC 3339. */
  readonly first: string;
  readonly last: string;
}

export interface PolicyPatches {
  readonly name: string;
  /** Requests that it changed, and requests that an exception spared. */
  readonly patched: number;
  readonly excepted: number;
  /** Different workloads that it changed. */
  readonly workloads: number;
}

export interface PatchSummary {
  /** The most frequent first, in both lists. */
  readonly policies: readonly PolicyPatches[];
  /** Their `paths` are those of the last request. */
  readonly workloads: readonly WorkloadPatches[];
  /** Patches that the function could not keep. */
  readonly dropped: number;
}

export function patchSummaryOf(records: readonly (PatchRecord & { cluster: string })[], dropped: number): PatchSummary {
  const keyOf = (record: PatchRecord & { cluster: string }): string =>
    JSON.stringify([record.cluster, record.namespace, workloadOf(record), record.policy, record.exception]);
  const newestFirst = records.toSorted((a, b) => order(b.last ?? b.time, a.last ?? a.time));

  const workloads = groupsOf(newestFirst, keyOf).map((group): WorkloadPatches => {
    const [newest] = group;
    const { cluster, namespace, policy, exception, paths, last = newest.time } = newest;
    return {
      cluster,
      ...(namespace !== undefined && { namespace }),
      workload: workloadOf(newest),
      policy,
      ...(exception !== undefined && { exception }),
      paths,
      revisions: [...new Set(group.flatMap(({ revision }) => revision ?? []))].sort((a, b) => a - b),
      first: group.map(({ time }) => time).sort()[0] ?? newest.time,
      last,
      count: requestsIn(group),
    };
  });

  const policies = groupsOf(workloads, ({ policy }) => policy).map((group): PolicyPatches => {
    const changed = group.filter(({ exception }) => exception === undefined);
    const patched = requestsIn(changed);
    return { name: group[0].policy, patched, excepted: requestsIn(group) - patched, workloads: changed.length };
  });

  return {
    policies: policies.sort((a, b) => b.patched - a.patched || order(a.name, b.name)),
    workloads: workloads.sort((a, b) => b.count - a.count),
    dropped,
  };
}

function workloadOf({ workload, resource, name = '' }: PatchRecord): string {
  return workload ?? `${resource.replace(/\/.*/, '')}/${name}`;
}

function requestsIn(rows: readonly { readonly count: number }[]): number {
  return rows.reduce((sum, { count }) => sum + count, 0);
}
