/** What one running instance of the function holds, and all its routes share. */
import { type Clusters, createClusters } from './clusters/clusters.ts';
import { type AppOptions, REFRESH_SECONDS } from './options.ts';
import type { Platform } from './platform.ts';
import { createMetrics, type Metrics } from './telemetry/metrics.ts';
import { withFailureLog } from './telemetry/store-failures.ts';
import { createViolationLog, type ViolationLog } from './telemetry/violation-log.ts';

/** The options with their defaults, and the state. */
export interface Instance extends Omit<AppOptions, 'clusters'> {
  readonly platform: Platform;
  readonly now: () => number;
  readonly refreshSeconds: number;
  /** The names in `POSTERN_CLUSTERS`. */
  readonly expectedClusters: readonly string[];
  readonly clusters: Clusters;
  readonly metrics: Metrics;
  /** Absent unless violations are recorded. */
  readonly violations: ViolationLog | undefined;
}

export function createInstance(options: AppOptions): Instance {
  const { store, decider, log, platform = {}, now = Date.now } = options;
  const { clusters: expectedClusters = [], refreshSeconds = REFRESH_SECONDS } = options;
  const metrics = createMetrics();

  const clusters = createClusters({
    store: withFailureLog(options),
    decider,
    now,
    expected: expectedClusters,
    refreshSeconds,
    shareReads: platform.sharesReads ?? false,
    maxSnapshotReads: platform.limits?.maxSnapshotReads,
    onCheck: (event) => {
      metrics.checked(event.cluster, event.result);
      if (event.result !== 'unchanged') log({ event: 'check', ...event });
    },
  });

  const violations = options.keepsViolations
    ? createViolationLog({
        store,
        now,
        isFrozen: !platform.waitUntil,
        onLoss: (cluster, count, message) => log({ event: 'lost-violations', cluster, count, message }),
      })
    : undefined;

  return { ...options, platform, now, refreshSeconds, expectedClusters, clusters, metrics, violations };
}
