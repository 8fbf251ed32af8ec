/** A report in the text format of Prometheus, version 0.0.4: for the textfile collector of node_exporter, or a Pushgateway. */

import { groupsOf } from '#engine/values';
import { type Labels, labelText, metricLines } from '#runtime/serve/telemetry/prometheus-text.ts';
import { countRequests } from './request-count.ts';
import type { FilteredAudit, PolicyInfo } from './standing.ts';
import type { ObjectViolation } from './summary.ts';

type Sample = readonly [labels: Labels, value: number];

/**
 * The metrics have no label for the workload, because each workload would add a time series. All metrics are gauges, because each
 * report counts from zero.
 */
export function prometheusText(
  audits: readonly FilteredAudit[],
  requests: readonly ObjectViolation[],
  infos: ReadonlyMap<string, PolicyInfo>,
): string {
  const byName = new Map(audits.map((one) => [one.cluster, one]));
  const labelsOf = (cluster: string, namespace: string, policy: string): Labels => ({
    cluster,
    namespace,
    owner: byName.get(cluster)?.ownerOf(namespace) ?? '',
    policy,
    severity: infos.get(policy)?.severity ?? '',
  });
  const audited = audits.filter(({ state }) => state !== 'off');
  return [
    gauge(
      'postern_audit_findings',
      'Checks that fail for stored workloads.',
      audited.flatMap(({ cluster, findings }) =>
        findings.map(
          ({ namespace, policy, result }): Sample => [{ ...labelsOf(cluster, namespace, policy), result }, 1],
        ),
      ),
    ),
    gauge(
      'postern_audit_current',
      'Whether the cluster has a whole, recent and signed audit.',
      audited.map(({ cluster, state }) => [{ cluster }, state === 'current' ? 1 : 0]),
    ),
    gauge(
      'postern_audit_timestamp_seconds',
      'When the last audit of the cluster began.',
      audited.flatMap(({ cluster, audit }) => (audit ? [[{ cluster }, Date.parse(audit.time) / 1000] as const] : [])),
    ),
    gauge(
      'postern_report_requests',
      'Requests that policies objected to in the period of the report. Violations, where records cannot be joined.',
      groupsOf(requests, (one) => JSON.stringify([one.cluster, one.namespace, one.policy, one.action])).map((group) => {
        const [{ cluster, namespace = '', policy, action }] = group;
        return [{ ...labelsOf(cluster, namespace, policy), action }, countRequests(group).count];
      }),
    ),
    // A further label on the metrics above would replace their series, and so reset the alerts that use them.
    gauge(
      'postern_policy_info',
      'The severity and the category of a policy.',
      [...infos].map(([policy, { severity, category }]) => [{ policy, severity, category }, 1]),
    ),
  ].join('');
}

/** Samples with equal labels are added up: a scrape with a series twice is refused. */
function gauge(name: string, help: string, samples: readonly Sample[]): string {
  const sums = new Map<string, number>();
  for (const [labels, value] of samples) {
    const text = labelText(labels);
    sums.set(text, (sums.get(text) ?? 0) + value);
  }
  return `${metricLines('gauge', name, help, sums).join('\n')}\n`;
}
