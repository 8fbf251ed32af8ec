/**
 * Reads the header `traceparent` of W3C Trace Context, by which a review's line in the log and its span join the API
 * server's trace.
 *
 * An API server without tracing passes on the headers of any user. So only ids of the exact form are taken, and
 * `tracestate` and `baggage` are never read.
 */

/** The caller's span, with ids in lower-case hex. */
export interface TraceParent {
  readonly traceId: string;
  readonly spanId: string;
  /** Bit 0 says that the caller has sampled the trace. Only a tracer's sampler may depend on that. */
  readonly traceFlags: number;
}

/** Version, trace, span and flags. Ids of only zeros and the version `ff` are invalid. */
const TRACEPARENT = /^(?!ff)([\da-f]{2})-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-([\da-f]{2})(-.*)?$/;

/** Returns the caller's span; `undefined` for a missing or invalid header. */
export function parseTraceParent(header: string | null): TraceParent | undefined {
  const match = header === null ? null : TRACEPARENT.exec(header);
  if (!match) return undefined;

  // Only a later version may have further fields.
  const [, version, traceId = '', spanId = '', flags = '', furtherFields] = match;
  if (version === '00' && furtherFields !== undefined) return undefined;

  return { traceId, spanId, traceFlags: Number.parseInt(flags, 16) };
}
