/**
 * Turns an audit into OpenReports objects: one Report for each namespace with findings, and a ClusterReport for objects
 * without a namespace.
 *
 * `keep-reports.ts` applies a report only if its `digestOfReport` differs from that of the cluster's. So a field that
 * changes with each audit must stay out of the digest, and a change outside `summary` and `results`, such as a new
 * label, does not by itself update existing reports.
 */
import { createHash } from 'node:crypto';
import { type PolicyClasses, reportEntry } from '#authoring/check';
import { goJson, groupBy, type JsonObject, objectsAt, order, stringAt, utf8Length } from '#engine/values';
import {
  type Audit,
  type AuditFinding,
  asFinding,
  isComplete,
  REPORT_NAME,
  REPORTS_GROUP,
} from '#fleet/operations/for-sender.ts';
import { canonicalJson } from '#runtime/bundle';

/**
 * The limit for the results of one report. `kubectl apply` copies an object into an annotation, and annotations may
 * have 256 KiB together.
 */
export const MAX_RESULT_BYTES: number = 200 * 1024;

/** A report that is too large keeps the results that come first here. */
const RESULT_ORDER: readonly string[] = ['fail', 'error', 'warn', 'skip'];

export interface NamespaceReports {
  /** The namespaces with findings. The empty name stands for the objects without a namespace. */
  readonly namespaces: readonly string[];
  /**
   * Builds the report of a namespace; `undefined` if it should have none. Each call makes the object anew, so that only
   * one is in memory at a time.
   */
  reportOf(namespace: string): JsonObject | undefined;
}

/**
 * Groups an audit's findings by namespace, and returns a builder for their reports. `classes` has each policy's
 * severity and category. A report also gets a note if it is cut to `MAX_RESULT_BYTES`, or if the audit has gaps, that
 * is, things that it could not read.
 */
export function namespaceReports(
  { time, findings, gaps }: Pick<Audit, 'time' | 'findings' | 'gaps'>,
  classes: PolicyClasses,
): NamespaceReports {
  const byNamespace = groupBy(findings, ({ namespace }) => namespace);
  const stamp = { source: 'postern', timestamp: { seconds: Math.floor(Date.parse(time) / 1000), nanos: 0 } };
  const entryOf = ({ apiVersion, kind, namespace, name, ...objection }: AuditFinding): JsonObject => ({
    ...reportEntry({ apiVersion, kind, metadata: { namespace, name } }, asFinding(objection), classes),
    ...stamp,
  });

  // Say what was not audited, so that missed findings do not look fixed. The reason for a gap can name another team's
  // objects, so it is left out.
  const unaudited = gaps.filter((gap) => !isComplete([gap])).map(({ what }) => what);
  const gapNotes =
    unaudited.length > 0 ? [`this list can be incomplete: not audited: ${unaudited.sort().join(', ')}`] : [];

  return {
    namespaces: [...byNamespace.keys()],
    reportOf(namespace) {
      const entries = (byNamespace.get(namespace) ?? []).map(entryOf).sort(byImportance);
      if (entries.length + gapNotes.length === 0) return undefined;

      const kept = withinLimit(entries);
      const omitted = entries.length - kept.length;
      const cutNotes = omitted > 0 ? [`${omitted} more results do not fit into this report`] : [];
      const notes = [...cutNotes, ...gapNotes].map((message) => ({ ...noteResult(message, namespace), ...stamp }));
      return buildReport(namespace, [...kept, ...notes], [...entries, ...notes]);
    },
  };
}

/** Builds a note for the reader of a report, in the form of a skipped result. */
function noteResult(message: string, namespace: string): JsonObject {
  // Without an id of its own, Policy Reporter keeps one of the equal notes of all namespaces.
  const resultID = createHash('sha256').update(`${namespace}\n${message}`).digest('hex').slice(0, 16);
  return { policy: 'skipped', result: 'skip', message, properties: { resultID } };
}

/**
 * Sorts results by `RESULT_ORDER`, and then by kind, name, policy and id. The order does not depend on that of the
 * audit, so the same findings give the same report.
 */
function byImportance(a: JsonObject, b: JsonObject): number {
  const rank = (entry: JsonObject): number => RESULT_ORDER.indexOf(stringAt(entry, 'result'));
  const sortKey = (entry: JsonObject): string => {
    const [resource] = objectsAt(entry, 'resources');
    const parts = [stringAt(resource, 'kind'), stringAt(resource, 'name'), stringAt(entry, 'policy')];
    return [...parts, stringAt(entry, 'properties', 'resultID')].join(' ');
  };
  return rank(a) - rank(b) || order(sortKey(a), sortKey(b));
}

/** Returns the first entries, as many as fit into `MAX_RESULT_BYTES`. */
function withinLimit(entries: readonly JsonObject[]): readonly JsonObject[] {
  let bytes = 0;
  return entries.filter((entry) => {
    bytes += utf8Length(goJson(entry)) + 1;
    return bytes <= MAX_RESULT_BYTES;
  });
}

/**
 * Builds a Report, or a ClusterReport for the namespace `''`. The summary counts `allResults`, also those that did not
 * fit. `pass` is 0, because an audit does not count what passes.
 */
function buildReport(namespace: string, results: readonly JsonObject[], allResults: readonly JsonObject[]): JsonObject {
  const counts = RESULT_ORDER.map((result) => [
    result,
    allResults.filter((entry) => entry['result'] === result).length,
  ]);
  return {
    apiVersion: `${REPORTS_GROUP}/v1alpha1`,
    kind: namespace === '' ? 'ClusterReport' : 'Report',
    metadata: {
      name: REPORT_NAME,
      ...(namespace !== '' && { namespace }),
      labels: { 'app.kubernetes.io/managed-by': 'postern' },
    },
    source: 'postern',
    summary: { pass: 0, ...Object.fromEntries(counts) },
    results,
  };
}

/** Hashes a report's summary and results without their timestamps, so two that say the same have the same digest. */
export function digestOfReport({ summary = null, ...rest }: JsonObject): string {
  const results = objectsAt(rest, 'results').map(({ timestamp: _, ...result }) => result);
  return createHash('sha256').update(canonicalJson({ summary, results })).digest('hex');
}
