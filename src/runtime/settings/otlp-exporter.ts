/**
 * Sends spans to a collector with OpenTelemetry's own SDK, which reads its `OTEL_*` variables from `process.env`. It is
 * a file of its own in the build, and `span-export.ts` loads it only when an endpoint is set.
 */
import { trace } from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources';
import { BasicTracerProvider, BatchSpanProcessor, type SpanExporter } from '@opentelemetry/sdk-trace-base';

/**
 * Registers the SDK, unless the process has one. Returns a function that sends the remaining spans, and rejects if that
 * fails. `onFailure` is called for each batch that is lost.
 */
export function registerExporter(onFailure: (error: Error) => void): () => Promise<void> {
  const otlp = new OTLPTraceExporter();
  const exporter: SpanExporter = {
    export: (spans, done) =>
      otlp.export(spans, (result) => {
        if (result.error) onFailure(result.error);
        done(result);
      }),
    shutdown: () => otlp.shutdown(),
  };

  // No other detector: those of the clouds would call metadata services.
  const fromVariables = detectResources({ detectors: [envDetector] });
  const provider = new BasicTracerProvider({
    resource: resourceFromAttributes({ 'service.name': 'postern' }).merge(fromVariables),
    spanProcessors: [new BatchSpanProcessor(exporter)],
  });

  trace.setGlobalTracerProvider(provider);
  return () => provider.shutdown();
}
