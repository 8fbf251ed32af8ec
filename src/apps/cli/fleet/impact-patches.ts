/** The changed patches of an impact as rows: the workloads with the same change are one row. */

import { type PatchLine, patchLineOf, patchRows, workloadText } from '#authoring/check';
import { someOf } from '#authoring/output';
import { groupBy, order } from '#engine/values';
import type { ClusterImpact } from '#fleet/operations';
import type { ImpactRow } from '#fleet/report';

export interface ImpactPatchRow {
  /** `Deployment shop/web`, or `500 workloads: Deployment shop/a, …`. */
  readonly workloads: string;
  readonly owners: readonly string[];
  readonly clusters: readonly string[];
  readonly reasons: readonly string[];
}

/** A workload in one cluster. */
interface Patched {
  readonly workload: string;
  readonly owners: readonly string[];
  readonly cluster: string;
  readonly lines: readonly PatchLine[];
}

/** A workload whose values are not known, as from a sender's audit, has only its paths. */
export function impactPatchRows(
  rows: readonly ImpactRow[],
  clusters: readonly Pick<ClusterImpact, 'cluster' | 'patchChanges'>[],
): readonly ImpactPatchRow[] {
  const byCluster = new Map(
    clusters.map(({ cluster, patchChanges = [] }) => [cluster, groupBy(patchChanges, workloadText)]),
  );

  const patched = rows.flatMap((row) =>
    row.clusters.map((cluster): Patched => {
      const workload = workloadText(row);
      const changes = byCluster.get(cluster)?.get(workload)?.[0]?.fields;
      const paths = row.effect === 'patches' ? row.reasons.map((field) => ({ field })) : [];
      return { workload, owners: row.owners, cluster, lines: changes?.map(patchLineOf) ?? paths };
    }),
  );

  return patchRows(patched, ({ lines }) => lines).map(({ items, lines }) => {
    const names = distinct(items.map(({ workload }) => workload));
    return {
      workloads: `${names.length > 1 ? `${names.length} workloads: ` : ''}${someOf(names, 'workloads')}`,
      owners: distinct(items.flatMap(({ owners }) => owners)),
      clusters: distinct(items.map(({ cluster }) => cluster)),
      reasons: lines,
    };
  });
}

function distinct(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)].sort(order);
}
