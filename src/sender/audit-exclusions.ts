/**
 * Applies the setting `auditExcludes`. With it, the audit and admission leave out different objects, so the scan reads
 * all objects and then filters.
 */
import type { StoredWorkload } from '#authoring/check';
import { matchesName } from '#engine/policy';
import type { ScanRequest } from '#fleet/operations/for-sender.ts';
import type { DeclaredCluster } from '#fleet/project';

/**
 * Builds the scan's filters, which return true for a workload to keep. `admissionExcludes` are the namespaces that the
 * webhooks leave out.
 *
 * - `findings` are filtered by `auditExcludes`. Its `namespaces`, if set, replace `admissionExcludes`.
 * - `changes` are the workloads that a shadow would decide otherwise. That is about admission, so only
 *   `admissionExcludes` applies.
 */
export function auditFilters(
  { namespaces, objects = [] }: NonNullable<DeclaredCluster['auditExcludes']>,
  admissionExcludes: readonly string[],
): ScanRequest['keeps'] {
  const isExcludedObject = (workload: StoredWorkload): boolean =>
    objects.some(
      ({ kind, name, namespace = '*' }) =>
        kind === workload.kind && matchesName(name, workload.name) && matchesName(namespace, workload.namespace),
    );

  return {
    findings: (workload) => !isInNamespaces(namespaces ?? admissionExcludes, workload) && !isExcludedObject(workload),
    changes: (workload) => !isInNamespaces(admissionExcludes, workload),
  };
}

/**
 * Whether a workload is in one of the namespaces. A Namespace is matched by its own name, as in a webhook's selector.
 */
function isInNamespaces(namespaces: readonly string[], { kind, namespace, name }: StoredWorkload): boolean {
  return namespaces.some((pattern) => matchesName(pattern, kind === 'Namespace' ? name : namespace));
}
