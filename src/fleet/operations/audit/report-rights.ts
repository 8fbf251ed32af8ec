/** What a sender may do with the reports of OpenReports. Its reports all have one name, so RBAC keeps it from those of other tools. */
import type { JsonObject } from '#engine/values';
import type { ClusterRecord } from '../documents/connection.ts';
import { boundRole, rule } from '../facts/rights.ts';

export const REPORTS_ROLE = 'postern-reports';
export const REPORTS_GROUP = 'openreports.io';
export const REPORT_RESOURCES: readonly string[] = ['reports', 'clusterreports'];
/** Not `postern`, which is the name of those that `-o openreports` prints for `kubectl apply`. */
export const REPORT_NAME = 'postern-audit';

/**
 * The sync that turns `reports` off would also take the rights away, before the sender could remove its reports. So a cluster that has had
 * reports keeps the role, only to find and remove them.
 */
export type ReportAccess = 'write' | 'remove';

/** `undefined` for a cluster that has never had reports. */
export function reportAccessOf(isOn: boolean | undefined, { hadReports }: ClusterRecord): ReportAccess | undefined {
  if (isOn) return 'write';
  return hadReports ? 'remove' : undefined;
}

/** A ClusterRole and its binding. k8s: a server-side apply names its object, so `resourceNames` also limits what it creates. */
export function reportRights(access: ReportAccess, subjects: readonly JsonObject[]): readonly JsonObject[] {
  const verbs = access === 'write' ? ['list', 'create', 'patch', 'delete'] : ['list', 'delete'];
  return boundRole(REPORTS_ROLE, undefined, [rule(REPORTS_GROUP, REPORT_RESOURCES, verbs, [REPORT_NAME])], subjects);
}
