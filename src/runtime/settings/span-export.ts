/** Lets the Node server and `postern serve` export their spans, by OpenTelemetry's standard variables. */
import { timeSince } from '#engine/values';
import { orAfter } from '#runtime/facts';
import { hasTracingSdk } from '#runtime/serve/telemetry/review-tracer.ts';
import { readVariableText } from './variables.ts';

export interface SpanExport {
  /**
   * Sends the remaining spans, for `STOP_MS` at most. Never rejects. Call it last: if the collector hangs, `onOverdue`
   * is called, which by default ends the process.
   */
  stop(): Promise<void>;
}

/** Cloud Run kills an instance ten seconds after SIGTERM, and running reviews get seven of those. */
const STOP_MS = 2_000;
/** The time for the caller to set its exit code. */
const EXIT_MS = 100;
const WARNING_PAUSE_MS = 60_000;

/**
 * Starts the export if `variables` ask for it, and the process has no SDK of its own. A value that cannot be used is
 * only a warning, because a platform may set these variables for all its workloads.
 */
export async function startSpanExport(
  variables: object,
  warn: (message: string) => void,
  onOverdue: () => void = exitSoon,
): Promise<SpanExport | undefined> {
  const endpoint = findSetting(variables, 'ENDPOINT');
  if (!endpoint || hasTracingSdk() || isSwitchedOff(variables)) return undefined;

  const problem = findProblem(endpoint, findSetting(variables, 'PROTOCOL'));
  if (problem !== undefined) return void warn(`no spans are exported: ${problem}`);

  let warnedAt = Number.NEGATIVE_INFINITY;
  const { registerExporter } = await import('./otlp-exporter.ts');
  const shutDown = registerExporter((error) => {
    if (timeSince(warnedAt, Date.now()) < WARNING_PAUSE_MS) return;

    warnedAt = Date.now();
    const reason = error.message || (error as NodeJS.ErrnoException).code;
    warn(`spans were lost, because the collector at ${endpoint.name} did not take them: ${reason}`);
  });

  return { stop: () => orAfter(STOP_MS, shutDown(), onOverdue).catch(() => undefined) };
}

/** The exporter cannot abort a request, and that would keep the process alive for ten seconds. */
function exitSoon(): void {
  setTimeout(() => process.exit(), EXIT_MS).unref();
}

interface Setting {
  readonly name: string;
  readonly value: string;
}

/** Returns the exporter's setting for traces, or else that for all signals. */
function findSetting(variables: object, suffix: string): Setting | undefined {
  return [`OTEL_EXPORTER_OTLP_TRACES_${suffix}`, `OTEL_EXPORTER_OTLP_${suffix}`]
    .map((name) => ({ name, value: readVariableText(variables, name) }))
    .find(({ value }) => value !== '');
}

function isSwitchedOff(variables: object): boolean {
  const exporters = readVariableText(variables, 'OTEL_TRACES_EXPORTER').toLowerCase() || 'otlp';
  return readVariableText(variables, 'OTEL_SDK_DISABLED').toLowerCase() === 'true' || !exporters.includes('otlp');
}

/** Says why the exporter would send spans to the wrong place. It would not say so itself. */
function findProblem(endpoint: Setting, protocol: Setting | undefined): string | undefined {
  if (protocol?.value.toLowerCase() === 'grpc')
    return `postern cannot send gRPC. Set ${protocol.name} to http/protobuf, and use the collector's port for HTTP, usually 4318`;

  const isUrl = /^https?:\/\//i.test(endpoint.value) && URL.canParse(endpoint.value);
  return isUrl ? undefined : `${endpoint.name} must be a URL, such as http://collector:4318`;
}
