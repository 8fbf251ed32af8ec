/** `postern report -o openreports`: the violations of one cluster, of requests and of stored objects. */
import {
  type Judged,
  type ObjectFinding,
  type ObjectResult,
  REPORTS,
  type StoredWorkload,
  skipped,
  verdictOfFindings,
} from '#authoring/check';
import { InputError } from '#engine/diagnostics';
import { BUILTIN_RESOURCES } from '#engine/kubernetes';
import { asFinding } from '#fleet/operations/audit/findings.ts';
import type { FilteredAudit, ObjectViolation, PolicyInfo, Summary } from '#fleet/report';

/** `time` is in RFC 3339. Throws `InputError` for several clusters: a report is an object of one of them. */
export function violationsAsOpenReports(
  { clusters, objects }: Summary,
  audits: readonly FilteredAudit[],
  infos: ReadonlyMap<string, PolicyInfo>,
  time: string,
): string {
  const audited = audits.filter(({ state }) => state !== 'off');
  const names = [...new Set([...clusters, ...audited.map(({ cluster }) => cluster)])];
  if (names.length > 1) throw new InputError(`give one --cluster: ${names.join(', ')}`);
  return REPORTS.openreports([...objects.map(resultOfRequest), ...audited.flatMap(resultsOf)], time, infos);
}

/** What the audit lacks is a skip, so that a dashboard does not show the cluster as clean. */
function resultsOf({ problem, audit, findings }: FilteredAudit): readonly ObjectResult[] {
  return [
    ...(problem === undefined ? [] : [skipped('unchecked', problem, undefined, 'the audit')]),
    ...(audit?.gaps ?? []).map(({ what, reason }) => skipped('unchecked', reason, undefined, what)),
    ...findings.map((finding) => judgedAs(finding, asFinding(finding))),
  ];
}

function resultOfRequest({ resource, namespace = '', name = '', policy, action, message }: ObjectViolation): Judged {
  const [plural = ''] = resource.split('/');
  const known = BUILTIN_RESOURCES.find((row) => `${row.resource}${row.group === '' ? '' : `.${row.group}`}` === plural);
  const apiVersion = known ? `${known.group === '' ? '' : `${known.group}/`}${known.version}` : '';
  return judgedAs({ apiVersion, kind: known?.kind ?? plural, namespace, name }, { policy, action, message });
}

/** A finding about a request or a stored object, as a result of `postern check`. */
function judgedAs(
  { apiVersion, kind, namespace, name }: StoredWorkload,
  finding: Omit<ObjectFinding, 'isAboutPods'>,
): Judged {
  const findings = [{ ...finding, isAboutPods: false }];
  const object = { apiVersion, kind, metadata: { name, namespace } };
  return { name, subject: { object }, result: verdictOfFindings(findings), findings };
}
