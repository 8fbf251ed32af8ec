/**
 * The state of one instance, which is one running process of the function. `app.ts` creates it once, and all routes and
 * all steps of a review share it.
 */
import { type Clusters, createClusters } from './clusters/clusters.ts';
import { createSharedDownloads, type SharedDownloads } from './clusters/shared-downloads.ts';
import { pause } from './deadline.ts';
import { type AppOptions, REFRESH_SECONDS } from './options.ts';
import type { Platform } from './platform.ts';
import { createMetrics, type Metrics } from './telemetry/metrics.ts';
import { withFailureLog } from './telemetry/store-failures.ts';
import { createThrottledCounter } from './telemetry/throttled-counter.ts';
import { createViolationLog, HOUR_IS_FULL, type ViolationLog } from './telemetry/violation-log.ts';

/** The options with their defaults filled in, and the state that lasts from one request to the next. */
export interface Instance extends Omit<AppOptions, 'clusters'> {
  readonly platform: Platform;
  readonly now: () => number;
  readonly sleep: (milliseconds: number) => Promise<unknown>;
  readonly refreshSeconds: number;
  /** The option `clusters`, from `POSTERN_CLUSTERS`: those that must be loaded before the instance is ready. */
  readonly expectedClusters: readonly string[];
  /** What the instance has read from the store about each cluster. */
  readonly clusters: Clusters;
  readonly downloads: SharedDownloads;
  readonly metrics: Metrics;
  /** Absent unless violations are recorded. */
  readonly violations: ViolationLog | undefined;
}

/** Fills in the defaults of the options, and creates the metrics, the clusters' states and the log of violations. */
export function createInstance(options: AppOptions): Instance {
  const { store, decider, log, platform = {}, now = Date.now, sleep = pause } = options;
  const { clusters: expectedClusters = [], refreshSeconds = REFRESH_SECONDS } = options;
  const metrics = createMetrics();

  // Count each cache miss, and log them at most once a minute.
  const missCounter = createThrottledCounter(now, (_, count) => log({ event: 'cache-misses', count }));
  decider.onCacheMiss?.(() => {
    metrics.missedCache();
    missCounter.count('');
  });

  const downloads = createSharedDownloads({ now, sleep });
  const clusters = createClusters({
    store: downloads.through(withFailureLog(options)),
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
        sharesWrites: platform.sharesReads,
        onLoss(cluster, count, message) {
          if (message === HOUR_IS_FULL) metrics.lostToFullHour(cluster, count);
          log({ event: 'lost-violations', cluster, count, message });
        },
      })
    : undefined;

  return {
    ...options,
    platform,
    now,
    sleep,
    refreshSeconds,
    expectedClusters,
    clusters,
    downloads,
    metrics,
    violations,
  };
}
