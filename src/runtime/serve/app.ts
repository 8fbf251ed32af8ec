/**
 * Builds the function's HTTP application, which is the same on all platforms. Each entry point in `functions/` passes
 * it a store, a decider (the part that runs the policies), a clock and a log. It has three groups of routes:
 *
 * - Reviews, which API servers post: `http/review-route.ts`, and from there `steps/review-steps.ts`.
 * - The store routes, by which a cluster reads and writes its own objects in the store: `store-routes/routes.ts`.
 * - Health, status and metrics: `http/operator-routes.ts`.
 *
 * docs/reference/glossary.md defines the terms, and docs/maintainers/architecture.md follows a review step by step.
 */
import { Hono } from 'hono/tiny';
import { NOT_FOUND, reject, rejectionResponse } from '#runtime/admission';
import { STORE_PATH } from '#runtime/bundle';
import { addOperatorRoutes, loadExpectedClusters } from './http/operator-routes.ts';
import { catchUpOnViolations, createReviewRoute } from './http/review-route.ts';
import { createInstance } from './instance.ts';
import type { AppOptions } from './options.ts';
import { createStoreRoutes } from './store-routes/routes.ts';
import { stackOf } from './telemetry/log.ts';

export interface App {
  readonly hono: Hono;
  readonly fetch: Hono['fetch'];
  /** Loads the clusters of `options.clusters`, so that their first reviews do not wait. Never rejects. */
  warm(): Promise<void>;
  /** Writes the violations that are still in memory. Never rejects. */
  flush(): Promise<void>;
}

/** Installed webhooks call this path (`reviewPath` in `fleet/operations`), so it must keep working in each release. */
const REVIEW_PATH = '/v1/clusters/:cluster/:token/:phase{validate|mutate}';

/** Creates the application with its own `Instance`, which has the clusters' states and the metrics. */
export function createApp(options: AppOptions): App {
  const { store, log, tracer } = options;
  const instance = createInstance(options);
  const hono = new Hono();

  const reviewRoute = createReviewRoute(instance);

  // Only reviews may take a POST: on Lambda, a POST can lack most members of `Request` (see `lambda/events.ts`).
  hono.post(REVIEW_PATH, reviewRoute);
  hono.post(`${REVIEW_PATH}/:entry{[a-z0-9.-]+}`, reviewRoute);

  // Hono runs handlers in the order in which they were added, so this middleware must precede the routes below.
  hono.on(['GET', 'PUT'], '*', catchUpOnViolations(instance));

  // Offer the store routes only over a store that checks signatures: in any other, anybody who can write to it could
  // add a key to a cluster's document. A local copy (`store.cluster`) has only its own cluster's objects, and does not
  // offer them either.
  if (store.unverified && store.cluster === undefined) {
    const storeRoutes = createStoreRoutes(options, instance.downloads.through(store.unverified));
    hono.on(['GET', 'PUT'], `${STORE_PATH}/*`, ({ req }) => storeRoutes(req.raw));
  }

  addOperatorRoutes(hono, instance);

  hono.notFound(({ req }) => {
    // A URL with a wrong method or phase can still have the right token.
    tracer?.hideToken(req.url);
    return rejectionResponse(NOT_FOUND);
  });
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
