/** Removes a cluster's token from the spans in which the host's instrumentation has recorded a review's URL. */
import { type Attributes, context, createContextKey, type Span, trace } from '@opentelemetry/api';

const TOKEN_IN_PATH = /(\/v1\/clusters\/[^/]*\/)[^/?]+/;

/**
 * Where OpenTelemetry's HTTP instrumentation keeps the server's span (`getRPCMetadata` of `@opentelemetry/core`). Inside
 * a framework such as Express, the active span is that of a middleware.
 */
const RPC_METADATA = createContextKey('OpenTelemetry SDK Context Key RPC_METADATA');

/** Redacts the active span and the server's span. Without the request's `url`, only recorded values can be redacted. */
export function redactSpans(url = ''): void {
  const serverSpan: Span | undefined = Object(context.active().getValue(RPC_METADATA)).span;

  for (const span of new Set([trace.getActiveSpan(), serverSpan]))
    span?.setAttributes({ ...urlAttributes(url), ...redactedAttributes(span) });
}

/** The semantic conventions have a present and an older name for each. */
function urlAttributes(url: string): Attributes {
  if (!TOKEN_IN_PATH.test(url)) return {};

  const { href, pathname } = new URL(redact(url));
  return { 'url.full': href, 'url.path': pathname, 'http.url': href, 'http.target': pathname };
}

/** The API cannot read a span's attributes. OpenTelemetry's SDK has them in a field, and dd-trace does not. */
function redactedAttributes(span: Span): Attributes {
  const recorded = Object.entries(Object(Reflect.get(span, 'attributes')));
  return Object.fromEntries(
    recorded.flatMap(([name, value]) =>
      typeof value === 'string' && TOKEN_IN_PATH.test(value) ? [[name, redact(value)]] : [],
    ),
  );
}

function redact(text: string): string {
  return text.replace(TOKEN_IN_PATH, '$1REDACTED');
}
