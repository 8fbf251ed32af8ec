/**
 * Gives the host's OpenTelemetry SDK one span for each review. It uses only `@opentelemetry/api`. The Worker does not
 * contain this module.
 *
 * Keep that package at a version that the hosts' SDKs use: a later minor version ignores an SDK that was registered
 * through an earlier one, as by the Lambda layers of OpenTelemetry and AWS.
 */
import { type Attributes, context, isSpanContextValid, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { redactSpans } from './hide-token.ts';
import type { ReviewLogRecord, TraceIds } from './log.ts';
import type { TraceParent } from './trace-parent.ts';

export interface ReviewTracer {
  /** Replaces the token in the URL that the host's instrumentation has put on its spans. */
  hideToken(url?: string): void;
  /** Makes the span of an answered review, and returns its ids; `undefined` without an SDK. */
  addSpan(record: ReviewLogRecord, arrivedAt: number, parent: TraceParent | undefined): TraceIds | undefined;
}

export const OPEN_TELEMETRY: ReviewTracer = { hideToken, addSpan };

/** Where `@opentelemetry/api` 1.x keeps the SDK that any of its copies has registered. */
const REGISTRATIONS = Symbol.for('opentelemetry.js.api.1');

/** Whether the process has an SDK for traces. Without one the API does nothing, but takes microseconds for that. */
export function hasTracingSdk(): boolean {
  return Reflect.get(globalThis, REGISTRATIONS)?.trace !== undefined;
}

function hideToken(url?: string): void {
  if (hasTracingSdk()) redactSpans(url);
}

function addSpan(record: ReviewLogRecord, arrivedAt: number, parent: TraceParent | undefined): TraceIds | undefined {
  if (!hasTracingSdk()) return undefined;

  // The host's span for the request is the parent if there is one, and otherwise the API server's.
  const active = context.active();
  const isInHostSpan = trace.getSpan(active) !== undefined;
  const parentContext = parent && !isInHostSpan ? trace.setSpanContext(active, { isRemote: true, ...parent }) : active;

  // Ask for the tracer each time, because the SDK can be registered after this module was loaded. A plain number could
  // also be taken for a time of `performance.now`.
  const options = { kind: isInHostSpan ? SpanKind.INTERNAL : SpanKind.SERVER, startTime: new Date(arrivedAt) };
  const span = trace.getTracer('postern').startSpan(`admission ${record.phase}`, options, parentContext);

  if (span.isRecording()) {
    span.setAttributes(describeReview(record));
    if (record.result === 'unavailable') span.setStatus({ code: SpanStatusCode.ERROR });
  }
  span.end(new Date(arrivedAt + Math.round(record.seconds * 1000)));

  // If the SDK is switched off, the span has the ids of its parent, or invalid ones.
  const ids = span.spanContext();
  const hasOwnIds = ids.spanId !== trace.getSpanContext(parentContext)?.spanId && isSpanContextValid(ids);
  return hasOwnIds ? { trace_id: ids.traceId, span_id: ids.spanId } : undefined;
}

/** Returns a span's attributes. They leave the team's own systems, so they have no URL, message, user or object's name. */
function describeReview(record: ReviewLogRecord): Attributes {
  const { cluster, namespace, result, uid, operation, resource, revision, decisions, code, waited = {} } = record;
  const waits = Object.entries(waited).map(([cause, seconds]) => [`postern.waited.${cause}`, seconds]);

  return {
    'k8s.cluster.name': cluster,
    'k8s.namespace.name': namespace,
    'postern.result': result,
    'postern.uid': uid,
    'postern.operation': operation,
    'postern.resource': resource,
    'postern.revision': revision,
    'postern.policies': decisions && [...new Set(decisions.map(({ policy }) => policy))],
    'error.type': result === 'unavailable' ? String(code ?? 'undecided') : undefined,
    ...Object.fromEntries(waits),
  };
}
