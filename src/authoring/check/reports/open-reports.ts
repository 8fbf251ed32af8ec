/**
 * Writes results as objects of the OpenReports API, or of its predecessor wgpolicyk8s.io, each small enough for
 * `kubectl apply`. Dashboards such as Policy Reporter read them.
 */
import { createHash } from 'node:crypto';
import { cutUtf8, goJson, type JsonObject, objectAt, stringAt, utf8Length } from '#engine/values';
import {
  findingsAndExcepted,
  formatFinding,
  isFailure,
  isSkipped,
  type ObjectFinding,
  type ObjectResult,
} from '../results.ts';
import type { PolicyClasses } from './policy-classes.ts';

/** `kubectl apply` copies an object into an annotation, and annotations may have 256 KiB together. */
const MAX_REPORT_BYTES = 200 * 1024;
const MAX_MESSAGE_BYTES = 16 * 1024;

/** The values of `severity` that the CustomResourceDefinition accepts. With any other, the whole report is refused. */
const SEVERITIES = ['critical', 'high', 'medium', 'low', 'info'];

/** One report of a namespace while it is being filled. */
interface ReportDraft {
  readonly results: JsonObject[];
  /** The size of `results` as JSON. */
  bytes: number;
  /** The number of objects without findings. They are counted, but get no entry. */
  pass: number;
}

/**
 * Builds a List with the reports of each namespace. A report that would grow too large is continued in another:
 * `postern`, `postern-2` and so on. Skipped objects, and those without a namespace, go into cluster-scoped reports.
 *
 * `kind` is the kind of a namespaced report. A cluster-scoped one has `Cluster` before it.
 */
export function buildOpenReports(
  all: readonly ObjectResult[],
  time: string,
  apiVersion: string,
  kind: string,
  classes: PolicyClasses = new Map(),
): JsonObject {
  const timestamp = { seconds: Math.floor(Date.parse(time) / 1000), nanos: 0 };
  const byNamespace = new Map<string, ReportDraft[]>();

  /** Reserves `bytes` in the namespace's last report, or in a new one if they do not fit, and returns that report. */
  const reserveInReport = (namespace: string, bytes: number): ReportDraft => {
    const reports = byNamespace.get(namespace) ?? [];
    let report = reports.at(-1);
    if (!report || report.bytes + bytes > MAX_REPORT_BYTES) {
      report = { results: [], bytes: 0, pass: 0 };
      byNamespace.set(namespace, [...reports, report]);
    }
    report.bytes += bytes;
    return report;
  };

  for (const result of all) {
    const namespace = isSkipped(result) ? '' : stringAt(result.subject.object, 'metadata', 'namespace');
    const entries = reportEntries(result, classes).map((entry) => ({ source: 'postern', ...entry, timestamp }));
    if (entries.length === 0) reserveInReport(namespace, 0).pass++;
    for (const entry of entries) reserveInReport(namespace, utf8Length(goJson(entry)) + 1).results.push(entry);
  }

  const items = [...byNamespace].flatMap(([namespace, reports]) =>
    reports.map(({ results, pass }, index) => {
      const count = (result: string): number => results.filter((entry) => stringAt(entry, 'result') === result).length;
      const name = index === 0 ? 'postern' : `postern-${index + 1}`;
      return {
        apiVersion,
        kind: namespace === '' ? `Cluster${kind}` : kind,
        metadata: {
          name,
          ...(namespace === '' ? {} : { namespace }),
          labels: { 'app.kubernetes.io/managed-by': 'postern' },
        },
        ...(kind === 'Report' ? { source: 'postern' } : {}),
        summary: { pass, fail: count('fail'), warn: count('warn'), error: count('error'), skip: count('skip') },
        results,
      };
    }),
  );
  return { apiVersion: 'v1', kind: 'List', items };
}

function reportEntries(result: ObjectResult, classes: PolicyClasses): readonly JsonObject[] {
  if (isSkipped(result))
    return [
      { policy: 'skipped', result: 'skip', message: cutUtf8(`${result.name}: ${result.reason}`, MAX_MESSAGE_BYTES) },
    ];
  return findingsAndExcepted(result).map((finding) => reportEntry(result.subject.object, finding, classes));
}

/**
 * Converts a finding into an item of a report's `results`, without `source` and `timestamp`. Of `object` it uses only
 * the type, name, namespace and uid. The reports that the sender keeps in a cluster have these items too.
 *
 * `resultID` is a digest of `identity`. A change there makes every existing result look new to a dashboard.
 */
export function reportEntry(object: JsonObject, finding: ObjectFinding, classes: PolicyClasses): JsonObject {
  const { severity = '', category, helpUrl } = classes.get(finding.policy) ?? {};
  const identity = {
    policy: finding.policy || 'undecided',
    ...(finding.check && { rule: finding.check }),
    result: resultIn(finding),
    message: cutUtf8(formatFinding(finding), MAX_MESSAGE_BYTES),
    resources: [referenceTo(object)],
  };
  // Policy Reporter's own id leaves out the kind, so it would mix up a Service and a Deployment of the same name.
  const resultID = createHash('sha256').update(goJson(identity)).digest('hex').slice(0, 16);
  return {
    ...identity,
    ...(SEVERITIES.includes(severity) && { severity }),
    ...(category && { category }),
    properties: { resultID, ...(helpUrl && { help: helpUrl }) },
  };
}

function resultIn(finding: ObjectFinding): string {
  if (isFailure(finding)) return finding.action === 'Undecided' || finding.couldDeny ? 'error' : 'fail';
  return ['DependsOnWriter', 'NotChecked', 'Excepted'].includes(finding.action) ? 'skip' : 'warn';
}

function referenceTo(object: JsonObject): JsonObject {
  const { name = '', namespace, uid } = objectAt(object, 'metadata') ?? {};
  const apiVersion = stringAt(object, 'apiVersion');
  const kind = stringAt(object, 'kind');
  return { apiVersion, kind, name, ...(namespace ? { namespace } : {}), ...(uid ? { uid } : {}) };
}
