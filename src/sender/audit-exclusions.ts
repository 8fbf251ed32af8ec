/**
 * Applies the setting `auditExcludes`. With it, the audit and admission leave out different objects, so the scan reads
 * all objects and then filters.
 */
import type { Workload } from '#authoring/check';
import { matchesName } from '#engine/policy';
import type { ScanRequest } from '#fleet/operations/for-sender.ts';
import type { DeclaredCluster } from '#fleet/project';

/**
 * Builds the scan's filters. `excluded` are the namespaces that admission leaves out.
 *
 * Findings are filtered by `auditExcludes`, whose `namespaces` default to `excluded`. The changes of a shadow are about
 * admission, so they are filtered only by `excluded`.
 */
export function keptBy(
  { namespaces, objects = [] }: NonNullable<DeclaredCluster['auditExcludes']>,
  excluded: readonly string[],
): ScanRequest['keeps'] {
  return {
    findings: (workload) =>
      !isInNamespaces(namespaces ?? excluded, workload) &&
      !objects.some(
        ({ kind, name, namespace = '*' }) =>
          kind === workload.kind && matchesName(name, workload.name) && matchesName(namespace, workload.namespace),
      ),
    changes: (workload) => !isInNamespaces(excluded, workload),
  };
}

/**
 * Whether a workload is in one of the namespaces. A Namespace is matched by its own name, as in a webhook's selector.
 */
function isInNamespaces(namespaces: readonly string[], { kind, namespace, name }: Workload): boolean {
  return namespaces.some((pattern) => matchesName(pattern, kind === 'Namespace' ? name : namespace));
}
