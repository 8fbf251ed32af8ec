/** The HTTP application: one for all platforms, over the store, the decider, the clock and the log that it is given. */
import { Hono } from 'hono/tiny';
import { STORE_PATH } from '#runtime/bundle';
import { NOT_FOUND, reject, rejectionResponse } from '#runtime/review';
import { addOperatorRoutes, loadExpectedClusters } from './http/operator-routes.ts';
import { catchUpOnViolations, createReviewRoute } from './http/review-route.ts';
import { createInstance } from './instance.ts';
import type { AppOptions } from './options.ts';
import { createStoreRoutes } from './store-routes/routes.ts';
import { stackOf } from './telemetry/log.ts';

export interface App {
  readonly hono: Hono;
  readonly fetch: Hono['fetch'];
  /** Reads what the configured clusters run, so that the first review does not wait. Never rejects. */
  warm(): Promise<void>;
  /** Writes the violations that are still in memory. Never rejects. */
  flush(): Promise<void>;
}

const REVIEW_PATH = '/v1/clusters/:cluster/:token/:phase{validate|mutate}';

/** The application. It keeps its state in itself: one app, one set of clusters. */
export function createApp(options: AppOptions): App {
  const { store, log } = options;
  const instance = createInstance(options);
  const hono = new Hono();

  const reviewRoute = createReviewRoute(instance);
  hono.post(REVIEW_PATH, reviewRoute);
  hono.post(`${REVIEW_PATH}/:entry{[a-z0-9.-]+}`, reviewRoute);

  hono.on(['GET', 'PUT'], '*', catchUpOnViolations(instance));

  // In a store without signatures, anybody who can write to it could add a key. A local copy is no store for others.
  if (store.unverified && store.cluster === undefined) {
    const storeRoutes = createStoreRoutes(options, store.unverified);
    hono.on(['GET', 'PUT'], `${STORE_PATH}/*`, ({ req }) => storeRoutes(req.raw));
  }

  addOperatorRoutes(hono, instance);

  hono.notFound(() => rejectionResponse(NOT_FOUND));
  hono.onError((error) => {
    log({ event: 'error', message: stackOf(error) });
    return rejectionResponse(reject(500, 'internal error'));
  });

  return {
    hono,
    fetch: hono.fetch,
    warm: () => loadExpectedClusters(instance),
    flush: async () => instance.violations?.flush(),
  };
}
