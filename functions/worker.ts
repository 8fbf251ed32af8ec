/** Cloudflare Workers: bundles from the R2 binding `BUNDLES`. */
import {
  type AnalyticsDataset,
  type App,
  analyticsSink,
  createApp,
  createDecider,
  type Platform,
  withMetrics,
} from '#runtime/serve';
import { misconfiguredApp, readRegistryAuth, readSettings, trustedStore, writeToConsole } from '#runtime/settings';
import { type R2BucketLike, r2Store } from '#runtime/store/r2.ts';
import { withReserve } from '#runtime/store/reserve.ts';
import reserve from './reserve.mjs';

interface Env {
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
    maxContainers: 500_000,
    // Cloudflare allows a request 32 invocations, and each call of the store Worker is one. Twice this number leaves
    // room for this Worker itself, 10 other reads (the head, a listing, the cluster's documents and bundles), and 5
    // attempts to store violations.
    maxSnapshotReads: 8,
  },
};

function configure(env: Env): Pick<App, 'fetch'> {
  const metrics = env.METRICS && analyticsSink(env.METRICS);
  try {
    const settings = readSettings(env);
    return createApp({
      store: trustedStore(withReserve(r2Store(env.BUNDLES), reserve), env),
      decider: createDecider({ ...WORKERS.limits, credentials: readRegistryAuth(env) }),
      platform: WORKERS,
      ...settings,
      log: withMetrics(settings.log, metrics),
    });
  } catch (error) {
    return misconfiguredApp(error, '`[vars]` in wrangler.toml', withMetrics(writeToConsole, metrics));
  }
}

// INVARIANT: the app holds plain values only. A promise in it would hang the requests that wait for another one's.
let app: Pick<App, 'fetch'> | undefined;

export default {
  fetch(request: Request, env: Env, context: Parameters<App['fetch']>[2]): Response | Promise<Response> {
    app ??= configure(env);
    return app.fetch(request, env, context);
  },
};
