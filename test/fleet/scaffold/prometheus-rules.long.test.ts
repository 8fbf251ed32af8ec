/** Needs `promtool` on the PATH (Debian's package `prometheus` has it; that of conda-forge does not). */

import { readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { onPath } from '../../support/missing.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { runIn } from './packaged.ts';

const OURS = 'name="validation.policy.admission.k8s.io"';
const [OPEN, REJECTED] = ['fail_open', 'rejection'].map((name) => `apiserver_admission_webhook_${name}_count`);
/** The name of Kubernetes 1.38. */
const renamed = (counter) => counter.replace('_count', '_total');
/** Thirty minutes of a counter. */
const [RISING, NEW, OLD] = ['1+1x30', '_x27 1+0x3', '5+0x30'];

/** A series, and the alert that fires at its end. */
const CASES = [
  ...[
    [`${OPEN}{${OURS}}`, 'PosternFailedOpen'],
    [`${REJECTED}{${OURS},error_type="calling_webhook_error"}`, 'PosternFailedClosed'],
    [`${renamed(OPEN)}{${OURS}}`, 'PosternFailedOpen'],
    [`${renamed(REJECTED)}{${OURS},error_type="calling_webhook_error"}`, 'PosternFailedClosed'],
    [`apiserver_admission_match_condition_evaluation_errors_total{${OURS}}`, 'PosternFilterFailing'],
    ['postern_reviews_total{result="unavailable"}', 'PosternUndecided'],
  ].flatMap(([series, alert]) => [
    [series, RISING, alert],
    [series, NEW, alert],
    [series, OLD],
  ]),
  [`${OPEN}{name="other.example.com"}`, RISING],
  [`${REJECTED}{${OURS},error_type="no_error"}`, RISING],
  ['up{job="postern"}', '1+0x30'],
  ['up{job="postern"}', '1+0x20 0+0x9', 'PosternDown'],
  ['up{job="postern"}', '1+0x20 stale', 'PosternDown'],
  ['probe_success{job="postern"}', '1+0x20 0+0x9', 'PosternDown'],
  ['postern_checks_total{result="failed"}', RISING, 'PosternStoreFailing'],
  ['postern_refused_total{reason="wrong-token"}', RISING, 'PosternRefusingCalls'],
  ['postern_refused_total{reason="unknown-cluster"}', RISING],
  ['postern_audit_findings{result="denied"}', OLD, 'PosternDeniedWorkloads'],
  ['postern_audit_findings{result="excepted"}', OLD],
  ['postern_audit_current', '0+0x30', 'PosternAuditMissing'],
  ['postern_audit_current', '1+0x30'],
  ['postern_audit_timestamp_seconds', '-20000+0x30', 'PosternAuditMissing'],
  ['postern_audit_timestamp_seconds', '0+0x30'],
];

/** One alert for each owner, whatever the number of its clusters. */
const BY_OWNER = {
  interval: '1m',
  input_series: [
    'cluster="eu",owner="a"',
    'cluster="us",owner="a"',
    'cluster="eu",owner="b"',
    'cluster="eu",owner=""',
  ].map((labels) => ({ series: `postern_audit_findings{${labels},result="denied"}`, values: OLD })),
  promql_expr_test: [
    {
      expr: 'count by (owner) (ALERTS{alertstate="firing"})',
      eval_time: '30m',
      exp_samples: ['{owner="a"}', '{owner="b"}', '{}'].map((labels) => ({ labels, value: 1 })),
    },
  ],
};

const { panels } = JSON.parse(await readFile('deploy/grafana-dashboard.json', 'utf8'));
const QUERIES = panels.flatMap(({ targets = [] }) =>
  targets.map(({ expr }) => expr.replaceAll('$__rate_interval', '5m')),
);

/** Under its old name, its new one or both, a counter gives one alert, and counts once in the dashboard. */
const BY_NAME = [OPEN, REJECTED].flatMap((counter) =>
  [[counter], [renamed(counter)], [counter, renamed(counter)]].map((names) => ({
    interval: '1m',
    input_series: names.map((name) => ({
      series: `${name}{${OURS},error_type="calling_webhook_error"}`,
      values: '60+60x30',
    })),
    promql_expr_test: ['count(ALERTS)', `round(sum(${QUERIES.find((query) => query.includes(counter))}))`].map(
      (expr) => ({
        expr,
        eval_time: '30m',
        exp_samples: [{ labels: '{}', value: 1 }],
      }),
    ),
  })),
);

it.skipIf(!onPath('promtool'))('alerts fire for outages, and for nothing else', async () => {
  const folder = temporaryFolder('rules');
  const rules = resolve('deploy/prometheus-rules.yaml');
  const tests = CASES.map(([series, values, alert]) => ({
    interval: '1m',
    input_series: [{ series, values }],
    promql_expr_test: [
      {
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: '30m',
        exp_samples: alert ? [{ labels: `{alertname="${alert}"}`, value: 1 }] : [],
      },
    ],
  }));
  await writeFile(
    join(folder, 'tests.yaml'),
    stringify({ rule_files: [rules], tests: [...tests, BY_OWNER, ...BY_NAME] }),
  );
  expect(await runIn(folder, ['promtool', 'check', 'rules', rules])).toContain('SUCCESS');
  expect(await runIn(folder, ['promtool', 'test', 'rules', 'tests.yaml'])).toContain('SUCCESS');
});
