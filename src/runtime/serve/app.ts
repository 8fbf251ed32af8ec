/** The HTTP application: one for all platforms, over the store, the decider, the clock and the log that it is given. */
import type { Context } from 'hono';
import { Hono } from 'hono/tiny';
import { parseCaller } from '#engine/webhook';
import { DOCUMENT_FORMAT, STORE_PATH } from '#runtime/bundle';
import { jsonResponse, NOT_FOUND, reject, rejectionResponse } from '#runtime/review';
import { createClusters } from './clusters/clusters.ts';
import { mainServing } from './clusters/state.ts';
import { after, budgetMs, withDeadline } from './deadline.ts';
import { socketAddress } from './http/source-check.ts';
import { createTokenCheck, NO_TOKENS } from './http/token.ts';
import { type AppOptions, REFRESH_SECONDS } from './options.ts';
import { type Asked, isProbe, type Reviewed, reviewSteps } from './review/review-steps.ts';
import { createStoreRoutes } from './store-routes/routes.ts';
import { stackOf } from './telemetry/log.ts';
import { createMetrics, type Result } from './telemetry/metrics.ts';
import { gaugesOf, statusOf } from './telemetry/status-report.ts';
import { withFailureLog } from './telemetry/store-failures.ts';
import { createViolationLog, type ViolationLog } from './telemetry/violation-log.ts';

export interface App {
  readonly hono: Hono;
  readonly fetch: Hono['fetch'];
  /** Reads what the configured clusters run, so that the first review does not wait. Never rejects. */
  warm(): Promise<void>;
  /** Writes the violations that are still in memory. Never rejects. */
  flush(): Promise<void>;
}

/** Where nothing runs after a response, it waits for violations to be written, but no longer than this. */
const LONGEST_WRITE_MS = 1_000;

/** The application. It keeps its state in itself: one app, one set of clusters. */
export function createApp(options: AppOptions): App {
  const { store, decider, log, now = Date.now, clusters: expected = [], statusTokens = [] } = options;
  const startedAt = now();
  const metrics = createMetrics();
  const isAccepted = createTokenCheck();
  const clusters = createClusters({
    store: withFailureLog(options),
    decider,
    now,
    expected,
    refreshSeconds: options.refreshSeconds ?? REFRESH_SECONDS,
    shareReads: options.shareReads ?? false,
    maxSnapshotReads: options.maxSnapshotReads,
    onCheck: (event) => {
      metrics.checked(event.cluster, event.result);
      if (event.result !== 'unchanged') log({ event: 'check', ...event });
    },
  });

  const violations = options.keepsViolations
    ? createViolationLog({
        store,
        now,
        onLoss: (cluster, count, message) => log({ event: 'lost-violations', cluster, count, message }),
      })
    : undefined;

  const answer = reviewSteps(options, clusters, metrics);
  const sourceOf = options.sourceAddress ?? socketAddress;

  const handleReview = async (context: Context): Promise<Response> => {
    const started = now();
    const asked = askedOf(context, started, sourceOf(context));
    const inBackground = (work: Promise<unknown>): unknown => options.background?.(work, context) ?? work;
    const answering = answer(asked, inBackground);
    // On Workers a request ends when its client goes away, and would not give back its share of the memory.
    options.background?.(answering, context);
    const answered = await answering;
    if (options.background && clusters.isDueSoon(asked.cluster)) inBackground(clusters.check(asked.cluster));
    if (!isProbe(asked)) report(asked, answered, (now() - started) / 1000);
    if (violations) await keep(violations, asked, inBackground);
    const { body, rejection } = answered;
    return rejection && body === undefined ? rejectionResponse(rejection) : verdictResponse(body ?? '');
  };

  /** Writes violations after the response. Where nothing runs then, the response waits for them, but never for too long. */
  const keep = async (
    collected: ViolationLog,
    { cluster, deadline }: Asked,
    inBackground: (work: Promise<unknown>) => unknown,
  ): Promise<void> => {
    if (options.background) return void inBackground(collected.settle(cluster, true));
    const limit = after(Math.min(LONGEST_WRITE_MS, deadline - now()));
    await withDeadline(collected.settle(cluster, false), limit).catch(() => undefined);
  };

  /** Only clusters that exist are counted and logged: anybody can make up names. */
  const report = ({ cluster, phase, entry, routing }: Asked, reviewed: Reviewed, seconds: number): void => {
    const { rejection, subject, matched = [], served } = reviewed;
    const state = clusters.peek(cluster);
    if (rejection === NOT_FOUND || !(state?.document || expected.includes(cluster))) return;
    const result = resultOf(reviewed);
    if (subject?.undecided !== undefined) metrics.undecided(cluster, phase);
    metrics.answered(cluster, phase, result, seconds);
    metrics.decided(cluster, phase, subject?.decisions ?? []);
    log({
      event: 'review',
      cluster,
      phase,
      ...(entry === '' ? {} : { entry }),
      ...(routing === undefined ? {} : { routing }),
      result,
      ...(served ? { revision: served.revision, digest: served.digest } : {}),
      ...(rejection ? { code: rejection.code, message: rejection.message } : {}),
      ...subject,
      seconds,
    });
    violations?.add(cluster, { ...subject, matched, ...(rejection ? { undecided: rejection.message } : {}) });
  };

  const forOperators = async (context: Context, respond: () => Response): Promise<Response> => {
    const token = /^Bearer (.+)$/.exec(context.req.raw.headers.get('authorization') ?? '')?.[1] ?? '';
    return (await isAccepted(token, [...statusTokens, ...NO_TOKENS])) ? respond() : rejectionResponse(NOT_FOUND);
  };

  const warm = async (): Promise<void> => {
    await Promise.all(expected.filter((name) => !mainServing(clusters.peek(name))).map(clusters.check));
  };

  const hono = new Hono();
  const path = '/v1/clusters/:cluster/:token/:phase{validate|mutate}';
  hono.post(path, handleReview);
  hono.post(`${path}/:entry{[a-z0-9.-]+}`, handleReview);
  // In a store without signatures, anybody who can write to it could add a key. A local copy is no store for others.
  if (store.unverified && store.cluster === undefined) {
    const storeRoutes = createStoreRoutes(options, store.unverified);
    hono.on(['GET', 'PUT'], `${STORE_PATH}/*`, ({ req }) => storeRoutes(req.raw));
  }
  hono.get('/healthz', () => new Response('ok\n'));
  // The command asks before it writes a newer format. A function that reads only format 1 answers 404 here.
  hono.get('/formats', (context) =>
    jsonResponse({ documents: DOCUMENT_FORMAT, ...(!sourceOf(context) && { sourceAddress: false }) }),
  );
  hono.get('/readyz', async () => {
    await warm();
    const missing = expected.filter((name) => !mainServing(clusters.peek(name)));
    if (missing.length === 0) return new Response('ok\n');
    return new Response(`${missing.length} of ${expected.length} clusters have no bundle; the log says why\n`, {
      status: 503,
    });
  });
  hono.get('/status', (context) =>
    forOperators(context, () => jsonResponse(statusOf(clusters.known(), startedAt, now()))),
  );
  hono.get('/metrics', (context) =>
    forOperators(context, () => {
      const headers = { 'content-type': 'text/plain; version=0.0.4' };
      return new Response(metrics.text(gaugesOf(clusters.known(), now())), { headers });
    }),
  );
  hono.notFound(() => rejectionResponse(NOT_FOUND));
  hono.onError((error) => {
    log({ event: 'error', message: stackOf(error) });
    return rejectionResponse(reject(500, 'internal error'));
  });
  return { hono, fetch: hono.fetch, warm, flush: async () => violations?.flush() };
}

function askedOf({ req }: Context, started: number, source = ''): Asked {
  const { cluster = '', token = '', phase, entry } = req.param();
  return {
    cluster,
    token,
    phase: phase === 'mutate' ? 'mutate' : 'validate',
    ...parseCaller(entry),
    request: req.raw,
    source,
    deadline: started + budgetMs(/[?&]timeout=([^&#]*)/.exec(req.raw.url)?.[1]),
  };
}

function verdictResponse(body: string): Response {
  return new Response(body, { headers: { 'content-type': 'application/json', 'cache-control': 'no-store' } });
}

function resultOf({ body, rejection, subject }: Reviewed): Result {
  if (body === undefined)
    return rejection && rejection.code < 500 && rejection.code !== 429 ? 'invalid' : 'unavailable';
  if (subject?.undecided !== undefined) return 'unavailable';
  return subject?.allowed ? 'allowed' : 'denied';
}
