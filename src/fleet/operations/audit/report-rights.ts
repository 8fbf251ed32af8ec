/**
 * The sender's rights to the reports of OpenReports. All its reports have the same name, so RBAC can keep it away from
 * those of other tools.
 */

import type { JsonObject } from '#engine/values';
import { rule } from '#runtime/facts/reader-rights.ts';
import type { ClusterRecord } from '../documents/connection.ts';
import { boundRole } from '../facts/rights.ts';

export const REPORTS_ROLE = 'postern-reports';
export const REPORTS_GROUP = 'openreports.io';
export const REPORT_RESOURCES: readonly string[] = ['reports', 'clusterreports'];
/**
 * The name of the audit's reports. It is not `postern`, because `-o openreports` gives that name to the reports that it
 * prints for `kubectl apply`.
 */
export const REPORT_NAME = 'postern-audit';

/**
 * `remove` is for a cluster that has had reports: it keeps the role, but only to find and delete them. Otherwise the
 * sync that turns `reports` off would take the rights away before the sender could remove its reports.
 */
export type ReportAccess = 'write' | 'remove';

/** Decides whether the sender writes reports or removes them. `undefined` for a cluster that has never had any. */
export function reportAccessOf(isOn: boolean | undefined, { hadReports }: ClusterRecord): ReportAccess | undefined {
  if (isOn) return 'write';
  return hadReports ? 'remove' : undefined;
}

/**
 * Builds the ClusterRole and its binding.
 * k8s: a server-side apply names its object, so `resourceNames` also limits what it can create.
 */
export function reportRights(access: ReportAccess, subjects: readonly JsonObject[]): readonly JsonObject[] {
  const verbs = access === 'write' ? ['list', 'create', 'patch', 'delete'] : ['list', 'delete'];
  return boundRole(REPORTS_ROLE, undefined, [rule(REPORTS_GROUP, REPORT_RESOURCES, verbs, [REPORT_NAME])], subjects);
}
