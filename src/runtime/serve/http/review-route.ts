/**
 * The HTTP route that the API server calls. It turns the request into a `WebhookCall`, has `steps/review-steps.ts`
 * answer that, records the result, and builds the response.
 *
 * On a platform without `waitUntil`, nothing runs after the response. There, the response waits for the shadow's
 * comparison and for violations to be written.
 */
import type { Context, MiddlewareHandler } from 'hono';
import { parseCaller } from '#engine/webhook';
import { encodeDenial, NOT_FOUND, rejectionResponse } from '#runtime/admission';
import { orAfter } from '#runtime/facts';
import { deadlineOf } from '../deadline.ts';
import { isHttpError } from '../decider/answer.ts';
import type { Instance } from '../instance.ts';
import { hasOutdatedUrl, withoutTexts } from '../steps/outdated-url.ts';
import { reviewSteps } from '../steps/review-steps.ts';
import { type InBackground, isProbe, type ReviewResult, type WebhookCall } from '../steps/webhook-call.ts';
import { recordPostponed, recordReview } from '../telemetry/record-review.ts';
import { Waits } from '../telemetry/waits.ts';

/** The longest that a response waits for violations to be written, on a platform without `waitUntil`. */
const LONGEST_WRITE_MS = 1_000;

/** Creates the handler for `POST /v1/clusters/<cluster>/<token>/<phase>[/<entry>]`. */
export function createReviewRoute(instance: Instance): (context: Context) => Promise<Response> {
  const { clusters, downloads, platform, tracer } = instance;
  const { waitUntil } = platform;
  const answer = reviewSteps(instance);

  return async (context) => {
    tracer?.hideToken(context.req.url);

    const review = readWebhookCall(instance, context);
    const inBackground: InBackground = (work) => (waitUntil ? waitUntil(work, context) : work);

    const overdueWrites = waitUntil ? undefined : beginOverdueWrites(instance, review);
    const answering = answer(review, inBackground);
    // Keep the review running if its client goes away. On Workers it would end there, and never give back its memory.
    waitUntil?.(answering, context);
    const result = await answering;

    // Other reviews can be waiting for a download that this one has begun. On Workers, it would stop with the response.
    const downloading = platform.sharesReads ? undefined : waitUntil && downloads.settled();
    if (downloading) inBackground(downloading);

    // A 404 must be the same for all callers, or it would tell which clusters exist.
    const isUnknownCaller = isHttpError(result) && result.rejection === NOT_FOUND;
    if (!isUnknownCaller && hasOutdatedUrl(clusters.peek(review.cluster), review)) {
      instance.metrics.refused(review.cluster);
      return responseOf(instance, withoutTexts(result));
    }

    // The API server will repeat a postponed call (`steps/repeat-call.ts`), and only that repetition is a review.
    if (result.kind === 'postponed') {
      recordPostponed(instance, review, result);
      await storeViolations(instance, review, inBackground, overdueWrites);
      return responseOf(instance, result);
    }

    // Renew the cluster's state before it is due, so that later reviews do not wait for the store.
    if (waitUntil && clusters.isDueSoon(review.cluster)) inBackground(clusters.check(review.cluster));
    if (result.served && !isProbe(review)) clusters.noteReview();

    // Record first: that adds this review's violations to those that are written.
    if (!isProbe(review)) recordReview(instance, review, result);
    await storeViolations(instance, review, inBackground, overdueWrites);

    return responseOf(instance, result);
  };
}

/** Collects what the URL and the platform say about a call, and computes its deadline. It does not read the body. */
function readWebhookCall({ platform, now }: Instance, context: Context): WebhookCall {
  const { cluster = '', token = '', phase, entry } = context.req.param();
  const request = context.req.raw;
  const timeout = /[?&]timeout=([^&#]*)/.exec(request.url)?.[1];
  const arrivedAt = platform.arrivalTime?.(context) ?? now();

  return {
    cluster,
    token,
    phase: phase === 'mutate' ? 'mutate' : 'validate',
    ...parseCaller(entry),
    request,
    source: platform.sourceAddress?.(context) ?? '',
    arrivedAt,
    deadline: deadlineOf(timeout, arrivedAt, now()),
    waits: new Waits(now),
  };
}

/** Begins to write what earlier calls have left, so that it shares a round trip with this call's reads. */
function beginOverdueWrites({ violations }: Instance, review: WebhookCall): Promise<unknown> | undefined {
  return violations && Promise.all([violations.settle(review.cluster), violations.catchUp(isProbe(review))]);
}

/** Writes violations after the response. Where nothing runs then, the response waits for them, but not for long. */
async function storeViolations(
  { violations, platform, now }: Instance,
  review: WebhookCall,
  inBackground: InBackground,
  overdueWrites: Promise<unknown> | undefined,
): Promise<void> {
  const { cluster, deadline } = review;
  if (!violations) return;
  if (platform.waitUntil) return void inBackground(violations.settle(cluster));

  // Bare counts are not worth a round trip of their own. They go with the reads of the next call.
  const writes = [violations.hasRecords(cluster) && violations.settle(cluster), overdueWrites];
  await waitForWrites(Promise.all(writes), Math.min(LONGEST_WRITE_MS, deadline - now()));
}

/**
 * Middleware that writes overdue violations after the other routes, on a platform that freezes instances. With a
 * prefilter, the calls of senders can be all that an instance gets for hours.
 */
export function catchUpOnViolations({ violations, platform }: Instance): MiddlewareHandler {
  return async (_context, next) => {
    await next();
    if (!violations || platform.waitUntil) return;

    await waitForWrites(violations.catchUp(true), LONGEST_WRITE_MS);
  };
}

/**
 * Waits for writes, for at most `limitMs`. Never rejects: a verdict must not be lost for a record.
 *
 * It uses no `AbortSignal.timeout`, because that cannot be cancelled. Each would fire during a later review, and build
 * an exception with a stack trace.
 */
async function waitForWrites(writes: Promise<unknown>, limitMs: number): Promise<void> {
  await orAfter(limitMs, writes, () => undefined).catch(() => undefined);
}

function responseOf({ platform }: Instance, result: ReviewResult): Response {
  const headers = { 'content-type': 'application/json', 'cache-control': 'no-store' };
  const verdict = (body: string): Response =>
    platform.verdictResponse?.(body, headers) ?? new Response(body, { headers });
  if (!isHttpError(result)) return verdict(result.body);

  const { rejection, deniesWith } = result;
  return deniesWith ? verdict(encodeDenial(deniesWith, rejection)) : rejectionResponse(rejection);
}
