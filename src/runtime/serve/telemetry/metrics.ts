/**
 * Counts what one instance does, and renders that for `/metrics` in the text format of Prometheus. For platforms that
 * add up metrics over their instances, see `platform-metrics.ts`.
 *
 * No series is ever removed, so callers must not pass a cluster's name that anybody could have made up. Users'
 * dashboards rely on the metrics' names, which docs/reference/interfaces.md lists.
 */

import type { Decision } from '#engine/policy';
import { escapeLabelValue, type Labels, labelText, metricLines } from './prometheus-text.ts';
import type { Waited } from './waits.ts';

/** The upper bounds of the histogram of durations, in seconds. */
const BUCKETS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];

/**
 * `unavailable` is a review that was not decided whole: a 5xx, a 429, or a 200 that skips bindings. `invalid` is any
 * other 4xx.
 */
export type MetricResult = 'allowed' | 'denied' | 'unavailable' | 'invalid';

export interface Metrics {
  /** Counts one response to a review. */
  answered(cluster: string, phase: string, result: MetricResult, seconds: number): void;
  /** Counts what policies decided about one review. */
  decided(cluster: string, phase: string, decisions: readonly Decision[]): void;
  /** Counts a review with bindings that could not be decided. */
  undecided(cluster: string, phase: string): void;
  /** Adds the time that one review has waited. */
  waited(cluster: string, waited: Waited): void;
  /** Counts a call that the API server was asked to repeat. */
  postponed(cluster: string, phase: string): void;
  /** Counts one check of the store. */
  checked(cluster: string, result: string): void;
  /** Counts a request for an unknown cluster, or one with a wrong token. A refused address counts as the latter. */
  refused(cluster: string | undefined): void;
  /** Counts a bundle or snapshot that was decoded yet again. */
  missedCache(): void;
  /** Counts violations that were not stored, because their hour had no free key. */
  lostToFullHour(cluster: string, count: number): void;
  /** All metrics as text, with the gauges of the caller. */
  text(gauges: readonly Gauge[]): string;
}

export interface Gauge {
  readonly name: string;
  readonly help: string;
  readonly values: readonly { readonly labels: Labels; readonly value: number }[];
}

interface HistogramSeries {
  /** One for each of the `BUCKETS`. */
  readonly counts: number[];
  /** The seconds of all observations, and their number. */
  sum: number;
  total: number;
}

/** The most series of decisions by policy. Beyond it, new ones are counted under the policy `other`. */
const MAX_DECISION_SERIES = 2_000;

/** Metrics of one process or isolate. They start at zero. */
export function createMetrics(): Metrics {
  // Each map has one entry for each series. Its key is the series' labels as text: `cluster="a",phase="mutate"`.
  const answers = new Map<string, number>();
  const decisionCounts = new Map<string, number>();
  const undecided = new Map<string, number>();
  const waits = new Map<string, number>();
  const postponed = new Map<string, number>();
  const checks = new Map<string, number>();
  const refusals = new Map<string, number>();
  const fullHourLosses = new Map<string, number>();
  let cacheMisses = 0;
  const durations = new Map<string, HistogramSeries>();

  return {
    answered(cluster, phase, result, seconds) {
      const key = `cluster="${escapeLabelValue(cluster)}",phase="${phase}"`;
      addCount(answers, `${key},result="${result}"`);

      // Buckets are cumulative: a duration counts in each one whose bound it does not exceed.
      const entry = durations.get(key) ?? { counts: BUCKETS.map(() => 0), sum: 0, total: 0 };
      BUCKETS.forEach((bound, index) => {
        if (seconds <= bound) entry.counts[index] = (entry.counts[index] ?? 0) + 1;
      });
      entry.sum += seconds;
      entry.total++;
      durations.set(key, entry);
    },

    decided(cluster, phase, decisions) {
      for (const { policy, action } of decisions) {
        const series = labelText({ cluster, phase, policy, action });
        const fits = decisionCounts.has(series) || decisionCounts.size < MAX_DECISION_SERIES;
        addCount(decisionCounts, fits ? series : labelText({ cluster, phase, policy: 'other', action }));
      }
    },

    undecided(cluster, phase) {
      addCount(undecided, labelText({ cluster, phase }));
    },

    waited(cluster, waited) {
      for (const [cause, seconds] of Object.entries(waited)) addCount(waits, labelText({ cluster, cause }), seconds);
    },

    postponed(cluster, phase) {
      addCount(postponed, labelText({ cluster, phase }));
    },

    checked(cluster, result) {
      addCount(checks, labelText({ cluster, result }));
    },

    refused(cluster) {
      addCount(
        refusals,
        labelText(cluster === undefined ? { reason: 'unknown-cluster' } : { reason: 'wrong-token', cluster }),
      );
    },

    missedCache() {
      cacheMisses += 1;
    },

    lostToFullHour(cluster, count) {
      addCount(fullHourLosses, labelText({ cluster }), count);
    },

    text(gauges) {
      const lines = [
        ...counter('postern_reviews_total', 'Responses to admission reviews.', answers),
        ...counter(
          'postern_decisions_total',
          'Denials, warnings, audit failures and errors of policies.',
          decisionCounts,
        ),
        ...counter('postern_checks_total', 'Checks of the store for changes of a cluster.', checks),
        ...counter('postern_undecided_total', 'Reviews with bindings that could not be decided.', undecided),
        ...counter('postern_review_wait_seconds_total', 'Time that reviews have waited, by cause.', waits),
        ...counter('postern_postponed_total', 'Calls that the API server was asked to repeat.', postponed),
        ...counter('postern_refused_total', 'Requests with a wrong token or for an unknown cluster.', refusals),
        ...counter('postern_full_hour_losses_total', 'Violations that their hour had no room for.', fullHourLosses),
        '# HELP postern_cache_misses_total Bundles and snapshots that were decoded yet again for lack of memory.',
        '# TYPE postern_cache_misses_total counter',
        `postern_cache_misses_total ${cacheMisses}`,
        ...histogram('postern_review_duration_seconds', 'Time from a request to its response.', durations),
        ...gauges.flatMap(gauge),
      ];
      return `${lines.join('\n')}\n`;
    },
  };
}

function addCount(counts: Map<string, number>, key: string, amount = 1): void {
  counts.set(key, (counts.get(key) ?? 0) + amount);
}

function counter(name: string, help: string, counts: ReadonlyMap<string, number>): string[] {
  return metricLines('counter', name, help, counts);
}

function histogram(name: string, help: string, series: ReadonlyMap<string, HistogramSeries>): string[] {
  const lines = [`# HELP ${name} ${help}`, `# TYPE ${name} histogram`];
  for (const [labels, { counts, sum, total }] of series) {
    lines.push(
      ...BUCKETS.map((bound, index) => `${name}_bucket{${labels},le="${bound}"} ${counts[index]}`),
      `${name}_bucket{${labels},le="+Inf"} ${total}`,
      `${name}_sum{${labels}} ${sum}`,
      `${name}_count{${labels}} ${total}`,
    );
  }
  return lines;
}

function gauge({ name, help, values }: Gauge): string[] {
  const series = values.map(({ labels, value }) => [labelText(labels), value] as const);
  return metricLines('gauge', name, help, series);
}
