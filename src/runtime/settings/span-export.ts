/** Lets the Node server and `postern serve` export their spans, by OpenTelemetry's standard variables. */
import { STATUS_CODES } from 'node:http';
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

const PROTOCOL = 'http/protobuf';
const EXPORTERS: readonly string[] = ['otlp', 'none', ''];

/**
 * Starts the export if `variables` ask for it, and the process has no SDK of its own. A value that cannot be used is
 * only a warning, because a platform may set these variables for all its workloads. No warning quotes a value or a
 * library's message, because either can hold the collector's password.
 */
export async function startSpanExport(
  variables: object,
  warn: (message: string) => void,
  onOverdue: () => void = exitSoon,
): Promise<SpanExport | undefined> {
  if (hasTracingSdk() || readVariableText(variables, 'OTEL_SDK_DISABLED').toLowerCase() === 'true') return undefined;

  const exporters = readVariableText(variables, 'OTEL_TRACES_EXPORTER').toLowerCase() || 'otlp';
  if (!exporters.split(',').every((name) => EXPORTERS.includes(name.trim())))
    warn('OTEL_TRACES_EXPORTER names an exporter that postern does not have: use otlp or none');

  const endpoint = findSetting(variables, 'ENDPOINT');
  if (!endpoint || !exporters.includes('otlp')) return undefined;

  const protocol = findSetting(variables, 'PROTOCOL');
  const problem = findProblem(endpoint, protocol);
  if (problem !== undefined) return void warn(`no spans are exported: ${problem}`);

  if (protocol && protocol.value.toLowerCase() !== PROTOCOL)
    warn(`${protocol.name} names a protocol that postern does not have, so spans are sent as ${PROTOCOL}`);

  let warnedAt = Number.NEGATIVE_INFINITY;
  const { registerExporter } = await import('./otlp-exporter.ts');
  const shutDown = registerExporter((error) => {
    if (timeSince(warnedAt, Date.now()) < WARNING_PAUSE_MS) return;

    warnedAt = Date.now();
    warn(`spans were lost, because the collector at ${endpoint.name} did not take them: ${describeFailure(error)}`);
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

/** Names the cause by the error's code, which is an HTTP status or one of Node's, such as `ECONNREFUSED`. */
function describeFailure(error: Error): string {
  const code: unknown = Reflect.get(error, 'code');
  if (code === 'ERR_INVALID_HTTP_TOKEN' || code === 'ERR_INVALID_CHAR')
    return 'a header is invalid. Write each as name=value in OTEL_EXPORTER_OTLP_HEADERS';

  if (typeof code === 'number') return STATUS_CODES[code] ?? `status ${code}`;
  return typeof code === 'string' ? code : 'it is too slow or overloaded';
}

/** Says why the exporter would send spans to the wrong place. It would not say so itself. */
function findProblem(endpoint: Setting, protocol: Setting | undefined): string | undefined {
  if (protocol?.value.toLowerCase() === 'grpc')
    return `postern does not have that protocol. Set ${protocol.name} to ${PROTOCOL}, and use the collector's port for HTTP, usually 4318`;

  const isUrl = /^https?:\/\//i.test(endpoint.value) && URL.canParse(endpoint.value);
  return isUrl ? undefined : `${endpoint.name} must be a URL, such as http://collector:4318`;
}
