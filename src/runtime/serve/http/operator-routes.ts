/**
 * The routes for operators and their tools. They take no part in a review.
 *
 * - `/healthz` answers 200 while the process runs, and `/readyz` once each cluster of `POSTERN_CLUSTERS` has a bundle.
 * - `/status` (JSON) and `/metrics` (Prometheus) show this instance's state.
 * - `/formats` tells commands which store format and Kubernetes version this build knows, and which keys and
 *   store it uses.
 */

import type { Context, Hono } from 'hono';
import { NEWEST_VERSION } from '#engine/kubernetes';
import { jsonResponse, NOT_FOUND, rejectionResponse } from '#runtime/admission';
import { DOCUMENT_FORMAT } from '#runtime/bundle';
import { mainServing } from '../clusters/state.ts';
import type { Instance } from '../instance.ts';
import { gaugesOf, statusDocument } from '../telemetry/status-report.ts';
import { createStoreReport } from './store-report.ts';
import { createTokenCheck, NO_TOKENS } from './token.ts';

/** Adds the routes to `hono`. `/status` and `/metrics` need a status token, and answer 404 without one. */
export function addOperatorRoutes(hono: Hono, instance: Instance): void {
  const { clusters, metrics, platform, now, statusTokens = [] } = instance;
  const startedAt = now();
  const isAccepted = createTokenCheck();
  const storeReport = createStoreReport(instance.store, now);

  /** Wraps a handler, so that it answers 404 unless the request has a status token as its bearer token. */
  const withStatusToken = (respond: () => Response) => async (context: Context) => {
    const token = /^Bearer (.+)$/.exec(context.req.raw.headers.get('authorization') ?? '')?.[1] ?? '';
    return (await isAccepted(token, [...statusTokens, ...NO_TOKENS])) ? respond() : rejectionResponse(NOT_FOUND);
  };

  const statusResponse = (): Response => jsonResponse(statusDocument(clusters.known(), startedAt, now()));

  const metricsResponse = (): Response => {
    const headers = { 'content-type': 'text/plain; version=0.0.4' };
    return new Response(metrics.text(gaugesOf(clusters.known(), now())), { headers });
  };

  // Cloud Run reserves some paths that end with `z`, and does not pass them on.
  hono.on('GET', ['/healthz', '/health'], () => new Response('ok\n'));
  hono.on('GET', ['/readyz', '/ready'], () => readinessResponse(instance));
  hono.get('/status', withStatusToken(statusResponse));
  hono.get('/metrics', withStatusToken(metricsResponse));

  // Commands and senders of any release ask this before they write a newer format, so fields may only be added. It
  // needs no token. A function that reads only format 1 answers 404 here.
  hono.get('/formats', async (context) =>
    jsonResponse({
      documents: DOCUMENT_FORMAT,
      kubernetes: NEWEST_VERSION,
      maxFactsBytes: platform.limits?.maxFactsBytes,
      ...(!platform.sourceAddress?.(context) && { sourceAddress: false }),
      ...(await storeReport(context.req.query('head') !== undefined)),
    }),
  );
}

/** Checks the store for each cluster of `POSTERN_CLUSTERS` that has no bundle yet. Never rejects. */
export async function loadExpectedClusters(instance: Instance): Promise<void> {
  await Promise.all(clustersWithoutBundle(instance).map(instance.clusters.check));
}

async function readinessResponse(instance: Instance): Promise<Response> {
  await loadExpectedClusters(instance);

  const missing = clustersWithoutBundle(instance).length;
  if (missing === 0) return new Response('ok\n');

  const message = `${missing} of ${instance.expectedClusters.length} clusters have no bundle; the log says why\n`;
  return new Response(message, { status: 503 });
}

function clustersWithoutBundle({ clusters, expectedClusters }: Instance): readonly string[] {
  return expectedClusters.filter((name) => !mainServing(clusters.peek(name)));
}
