/** What one running instance of the function holds, and all its routes share. */
import { type Clusters, createClusters } from './clusters/clusters.ts';
import { createTokenAlarm } from './http/token-alarm.ts';
import { type AppOptions, REFRESH_SECONDS } from './options.ts';
import type { Platform } from './platform.ts';
import { createMetrics, type Metrics } from './telemetry/metrics.ts';
import { withFailureLog } from './telemetry/store-failures.ts';
import { createViolationLog, type ViolationLog } from './telemetry/violation-log.ts';

/** The options with their defaults, and the state. */
export interface Instance extends Omit<AppOptions, 'clusters'> {
  readonly platform: Platform;
  readonly now: () => number;
  readonly sleep: (milliseconds: number) => Promise<unknown>;
  readonly refreshSeconds: number;
  /** The names in `POSTERN_CLUSTERS`. */
  readonly expectedClusters: readonly string[];
  readonly clusters: Clusters;
  readonly metrics: Metrics;
  /** Absent unless violations are recorded. */
  readonly violations: ViolationLog | undefined;
}

const timer: Instance['sleep'] = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));

/** Fills in the defaults of the options, and creates the metrics, the clusters' states and the log of violations. */
export function createInstance(options: AppOptions): Instance {
  const { store, decider, log, platform = {}, now = Date.now, sleep = timer } = options;
  const { clusters: expectedClusters = [], refreshSeconds = REFRESH_SECONDS } = options;
  const metrics = createMetrics();

  const missAlarm = createTokenAlarm(now, (_, count) => log({ event: 'cache-misses', count }));
  decider.onCacheMiss?.(() => {
    metrics.missedCache();
    missAlarm.rejected('');
  });

  const clusters = createClusters({
    store: withFailureLog(options),
    decider,
    now,
    sleep,
    expected: expectedClusters,
    refreshSeconds,
    shareReads: platform.sharesReads ?? false,
    maxSnapshotReads: platform.limits?.maxSnapshotReads,
    onRefusal: (cluster, message) => log({ event: 'refused-snapshot', cluster, message }),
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

  return { ...options, platform, now, sleep, refreshSeconds, expectedClusters, clusters, metrics, violations };
}
