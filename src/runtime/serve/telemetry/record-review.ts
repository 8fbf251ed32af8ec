/**
 * Reports an answered review to the metrics, the tracer, the log and the violations for the store.
 * `http/review-route.ts` calls this for each review but a probe. It does not wait for the store: the route has the
 * violations written afterwards.
 */
import { NOT_FOUND } from '#runtime/admission';
import { type AnswerDetails, type HttpError, rejectionIn } from '../decider/answer.ts';
import type { Instance } from '../instance.ts';
import type { ReviewResult, WebhookCall } from '../steps/webhook-call.ts';
import { type ReviewLogRecord, requestIn, stackOf, type TraceIds } from './log.ts';
import type { MetricResult } from './metrics.ts';
import { parseTraceParent } from './trace-parent.ts';

/** Counts and logs one review, and collects its violations. A call that was refused with 404 is left out. */
export function recordReview(instance: Instance, review: WebhookCall, answer: ReviewResult): void {
  const { clusters, expectedClusters, metrics, violations, log, logsUsers, now } = instance;
  const { cluster, phase, entry, routing, arrivedAt, waits } = review;
  const { kind, subject, matched = [], served, username } = answer;
  const rejection = rejectionIn(answer);

  // Only clusters that exist are counted and logged: anybody can make up names.
  const exists = clusters.peek(cluster)?.document || expectedClusters.includes(cluster);
  if (rejection === NOT_FOUND || !exists) return;

  const result = metricResult(answer);
  const seconds = (now() - arrivedAt) / 1000;
  if (kind === 'partial' || kind === 'undecided') metrics.undecided(cluster, phase);
  metrics.answered(cluster, phase, result, seconds);
  metrics.decided(cluster, phase, subject?.decisions ?? []);

  const record = {
    event: 'review',
    cluster,
    phase,
    ...(entry === '' ? {} : { entry }),
    ...(routing === undefined ? {} : { routing }),
    result,
    ...(served ? { revision: served.revision, digest: served.digest } : {}),
    ...(rejection ? { code: rejection.code, message: rejection.message } : {}),
    ...(answer.isOverloaded && { overloaded: answer.isOverloaded }),
    ...subject,
    ...(logsUsers && username ? { user: username } : {}),
    seconds,
  } as const;
  const line = waits.addedTo(record);
  if (line.waited) metrics.waited(cluster, line.waited);
  const ids = traceReview(instance, review, line);
  log(ids ? Object.assign(line, ids) : line);

  // A rejection is recorded as undecided, and as a denial too if it was sent as one.
  const isDenial = kind === 'refused' || (answer.kind === 'undecided' && answer.deniesWith !== undefined);
  const undecided = rejection && { undecided: rejection.message, ...(isDenial && { allowed: false }) };
  violations?.add(cluster, { matched, username, revision: served?.revision, ...subject, ...undecided });
}

/** Makes the review's span if there is a tracer, and returns the ids for its line: the span's, or else the caller's. */
function traceReview({ tracer, log }: Instance, review: WebhookCall, line: ReviewLogRecord): TraceIds | undefined {
  const parent = parseTraceParent(review.request.headers.get('traceparent'));
  try {
    const ids = tracer?.addSpan(line, review.arrivedAt, parent);
    if (ids) return ids;
  } catch (error) {
    // The host's SDK runs the host's own code. A verdict must not be lost for a span.
    log({ event: 'error', message: `a span was not made: ${stackOf(error)}` });
  }
  return parent && { trace_id: parent.traceId };
}

/** Counts and logs a call that the API server is asked to repeat (`steps/repeat-call.ts`). It is not a review yet. */
export function recordPostponed(
  { metrics, log }: Instance,
  { cluster, phase, waits, request }: WebhookCall,
  { rejection, subject }: HttpError & AnswerDetails,
): void {
  metrics.postponed(cluster, phase);

  waits.add({ snapshot: rejection.retryAfter ?? 0 });
  const parent = parseTraceParent(request.headers.get('traceparent'));
  const ids = parent && { trace_id: parent.traceId };
  log(waits.addedTo({ event: 'postponed', cluster, phase, ...requestIn(subject), ...ids } as const));
}

/**
 * Classifies an answer, for the metrics and the log's `result`.
 *
 * That result also selects the line's level (`log-level.ts`), and the metrics that alarms watch
 * (`platform-metrics.ts`).
 */
function metricResult(answer: ReviewResult): MetricResult {
  switch (answer.kind) {
    case 'allowed':
      return 'allowed';
    case 'denied':
      return 'denied';
    case 'refused':
      // A review that was shed is an overload, which alarms must see.
      return answer.rejection.code === 429 ? 'unavailable' : 'denied';
    case 'error':
      // A 429 is the function's own overload, and no fault of the request.
      return answer.rejection.code < 500 && answer.rejection.code !== 429 ? 'invalid' : 'unavailable';
    case 'partial':
    case 'undecided':
    case 'postponed':
      return 'unavailable';
  }
}
