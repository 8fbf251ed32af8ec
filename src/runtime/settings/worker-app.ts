/** The function on Cloudflare Workers, for `functions/worker.ts` and for the library's `createWebhook`. */
import type { BundleStore } from '#runtime/bundle';
import {
  type AnalyticsDataset,
  type App,
  analyticsSink,
  createApp,
  createDecider,
  type Platform,
  withMetrics,
} from '#runtime/serve';
import type { R2BucketLike } from '#runtime/store/r2.ts';
import { readSettings } from './read-settings.ts';
import { readRegistryAuth } from './registry-auth.ts';
import { trustedStore } from './trusted-store.ts';

/** The bindings of a Worker. Its variables and secrets are further members. */
export interface WorkerEnv {
  readonly BUNDLES?: R2BucketLike;
  readonly METRICS?: AnalyticsDataset;
}

const WORKERS: Platform = {
  waitUntil: (work, { executionCtx }) => executionCtx.waitUntil(work),
  // Cloudflare sets this header itself. Only a Worker of the same zone can choose its value.
  sourceAddress: ({ req }) => req.header('cf-connecting-ip'),
  limits: {
    // Half of the 128 MB of an isolate. A snapshot takes several times its size while it is decoded.
    memoryBytes: 64_000_000,
    maxFactsBytes: 16_000_000,
    // Cloudflare's limit on simultaneous outgoing connections of one request.
    maxConnections: 6,
    // A review is in memory as bytes, as a string of up to twice that size, and as objects.
    maxBodyBytes: 8 * 1024 * 1024,
    maxJsonCollections: 500_000,
    // Cloudflare allows a request 32 invocations, and each call of the store Worker is one. Twice this number leaves
    // room for this Worker itself, 3 other reads (the head, a listing, the snapshot), and 11 calls to store violations.
    // Those come last, so if a publish needs further reads at that moment, only a batch in a crowded hour is at risk.
    maxSnapshotReads: 8,
  },
};

/** Creates the app, which checks the signatures in `store`. It does no I/O. Throws `SettingError`. */
export function createWorkerApp(env: WorkerEnv, store: BundleStore): App {
  const settings = readSettings(env);
  return createApp({
    store: trustedStore(store, env),
    decider: createDecider({ ...WORKERS.limits, credentials: readRegistryAuth(env) }),
    platform: WORKERS,
    ...settings,
    log: withMetrics(settings.log, openMetrics(env)),
  });
}

/** Returns the sink for metrics, if `METRICS` is a dataset. A user's own Worker can have that name for something else. */
export function openMetrics({ METRICS }: WorkerEnv): ReturnType<typeof analyticsSink> | undefined {
  return typeof METRICS?.writeDataPoint === 'function' ? analyticsSink(METRICS) : undefined;
}
