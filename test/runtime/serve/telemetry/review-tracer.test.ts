/** The spans that OpenTelemetry's own SDK gets, and the ids in the log. */
import { context, ProxyTracerProvider, ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { BasicTracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-base';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { OPEN_TELEMETRY } from '#runtime/serve/telemetry/review-tracer.ts';
import { misconfiguredApp } from '#runtime/settings/misconfigured.ts';
import { SettingError } from '#runtime/settings/variables.ts';
import {
  MUTATE,
  outcome,
  review,
  storeWithCluster,
  TOKEN,
  testApp,
  VALIDATE,
} from '../../../support/fixtures/served.ts';

const [TRACE_ID, PARENT_ID] = ['4bf92f3577b34da6a3ce929d0e0e4736', '00f067aa0ba902b7'];
const headersOf = (flags = '01') => ({
  'content-type': 'application/json',
  traceparent: `00-${TRACE_ID}-${PARENT_ID}-${flags}`,
  tracestate: 'vendor=text',
});

const objection = (policy) => ({ policy, action: 'Deny', message: 'jane may not' });
const DENIES = () =>
  outcome({ allowed: false, status: { code: 403, message: 'no' } }, { decisions: ['a', 'b', 'a'].map(objection) });

afterEach(() => {
  trace.disable();
  context.disable();
});

/** Registers an SDK, and returns a function that lists its finished spans. */
function startSdk(...processors) {
  const exporter = new InMemorySpanExporter();
  const spanProcessors = [new SimpleSpanProcessor(exporter), ...processors];
  trace.setGlobalTracerProvider(new BasicTracerProvider({ spanProcessors }));
  return () => exporter.getFinishedSpans();
}

/** Makes a span the active one, as the instrumentation of a server does for each request. */
function startHostSpan(attributes = {}) {
  const span = trace.getTracer('host').startSpan('POST', { attributes });
  const active = trace.setSpan(ROOT_CONTEXT, span);
  context.setGlobalContextManager({ active: () => active, with: (_, work) => work(), disable() {} });
  return span;
}

async function ask({ path = VALIDATE, headers = headersOf(), ...options } = {}) {
  const { post, logs } = await testApp({ tracer: OPEN_TELEMETRY, ...options });
  const response = await post(path, review(), headers);
  return { response, logs, line: logs.find(({ event }) => event === 'review') };
}

it("a denial is a span of the API server's trace, without an error, a message, a user or a URL", async () => {
  const spans = startSdk();
  const { line } = await ask({ admit: DENIES });

  const [span] = spans();
  expect(spans()).toMatchObject([
    { name: 'admission validate', kind: SpanKind.SERVER, status: { code: SpanStatusCode.UNSET } },
  ]);
  expect(span.parentSpanContext).toEqual({ traceId: TRACE_ID, spanId: PARENT_ID, traceFlags: 1, isRemote: true });
  expect(span.attributes).toStrictEqual({
    'k8s.cluster.name': 'prod',
    'k8s.namespace.name': 'default',
    'postern.result': 'denied',
    'postern.uid': line.uid,
    'postern.operation': 'CREATE',
    'postern.resource': 'pods',
    'postern.revision': 1,
    'postern.policies': ['a', 'b'],
  });
  expect(line).toMatchObject({ trace_id: TRACE_ID, span_id: span.spanContext().spanId });
});

it("a span lasts from the review's arrival to its answer, and has its waits", async () => {
  const [spans, bucket] = [startSdk(), await storeWithCluster()];
  const get = (key) => bucket.get(key).finally(() => key.startsWith('bundles/') && tick(1.5));
  const { post, tick } = await testApp({ tracer: OPEN_TELEMETRY, store: { ...bucket, get } });
  await post(MUTATE, review());

  expect(spans()).toMatchObject([
    {
      name: 'admission mutate',
      startTime: [Date.parse('2026-01-01T00:00:00Z') / 1000, 0],
      duration: [1, 500_000_000],
      attributes: { 'postern.waited.store': 1.5 },
    },
  ]);
});

it('a review that cannot be decided is an error', async () => {
  const spans = startSdk();
  await ask({ admit: () => expect.unreachable() });

  expect(spans()).toMatchObject([{ status: { code: SpanStatusCode.ERROR }, attributes: { 'error.type': '500' } }]);
});

it('a call with a wrong token gets no span', async () => {
  const spans = startSdk();
  await ask({ path: VALIDATE.replace(TOKEN, 'wrong') });
  expect(spans()).toEqual([]);
});

it("the host's span for the request is the parent, if there is one", async () => {
  const spans = startSdk();
  const host = startHostSpan().spanContext();
  const { line } = await ask();

  expect(spans()).toMatchObject([{ kind: SpanKind.INTERNAL, parentSpanContext: { spanId: host.spanId } }]);
  expect(line.trace_id).toBe(host.traceId);
});

it.each([
  { call: 'a review', path: `${VALIDATE}?timeout=5s` },
  { call: 'a call with a wrong token', path: VALIDATE.replace(TOKEN, `${TOKEN}x`) },
  { call: 'a call with a wrong phase', path: VALIDATE.replace('validate', 'other') },
])("the token of $call is replaced in the host's span", async ({ path }) => {
  startSdk();
  const { attributes } = startHostSpan({ 'url.full': path, 'url.path': path, 'http.url': path, 'http.target': path });
  await ask({ path });

  expect(Object.values(attributes)).toEqual(Array(4).fill(expect.stringContaining('/v1/clusters/prod/REDACTED/')));
  expect(JSON.stringify(attributes)).not.toContain(TOKEN);
});

it("inside a framework, the token is also replaced in the server's span, whose path keeps its prefix", async () => {
  startSdk();
  const server = trace.getTracer('host').startSpan('POST', { attributes: { 'url.path': `/admission${VALIDATE}` } });
  startHostSpan();
  const withServer = context
    .active()
    .setValue(Symbol.for('OpenTelemetry SDK Context Key RPC_METADATA'), { span: server });
  vi.spyOn(context, 'active').mockReturnValue(withServer);
  onTestFinished(() => void vi.restoreAllMocks());
  await ask();

  expect(server.attributes['url.path']).toBe('/admission/v1/clusters/prod/REDACTED/validate');
});

it('a function with a wrong setting replaces the token too', () => {
  startSdk();
  const { attributes } = startHostSpan({ 'url.path': VALIDATE });
  const app = misconfiguredApp(new SettingError('wrong'), 'its settings', () => undefined, OPEN_TELEMETRY);

  expect(app.fetch(new Request(`https://postern.test${VALIDATE}`)).status).toBe(503);
  expect(JSON.stringify(attributes)).not.toContain(TOKEN);
});

it('without the request, a recorded token is replaced', () => {
  startSdk();
  const { attributes } = startHostSpan({ 'own.url': VALIDATE, count: 1 });
  OPEN_TELEMETRY.hideToken();

  expect(attributes).toEqual({ 'own.url': '/v1/clusters/prod/REDACTED/validate', count: 1 });
});

it("the host's span of any other path stays as it is", async () => {
  startSdk();
  const { attributes } = startHostSpan({ 'url.path': '/admission/other' });
  await ask({ path: '/other' });

  expect(attributes).toEqual({ 'url.path': '/admission/other' });
});

it.each([
  { host: 'a Worker', tracer: undefined },
  { host: 'a process without an SDK', tracer: OPEN_TELEMETRY },
  { host: 'a process whose SDK is switched off', tracer: OPEN_TELEMETRY, provider: new ProxyTracerProvider() },
])("on $host, the log has the caller's trace id, and none without a caller's", async ({ tracer, provider }) => {
  if (provider) trace.setGlobalTracerProvider(provider);
  const idsOf = ({ line: { trace_id, span_id } }) => [trace_id, span_id];

  expect(idsOf(await ask({ tracer }))).toEqual([TRACE_ID, undefined]);
  expect(idsOf(await ask({ tracer, headers: { ...headersOf(), traceparent: 'text' } }))).toEqual([
    undefined,
    undefined,
  ]);
});

it('a trace that is not sampled has no span, but the same line in the log', async () => {
  const spans = startSdk();
  const [sampled, other] = [await ask({ admit: DENIES }), await ask({ admit: DENIES, headers: headersOf('00') })];

  expect(spans()).toHaveLength(1);
  expect(other.line).toEqual({ ...sampled.line, span_id: expect.any(String) });
});

it('an SDK that throws costs no verdict', async () => {
  startSdk({ onStart: () => expect.unreachable() });
  const { response, logs, line } = await ask({ admit: DENIES });

  expect([(await response.json()).response.allowed, line.trace_id]).toEqual([false, TRACE_ID]);
  expect(logs).toContainEqual({ event: 'error', message: expect.stringContaining('a span was not made') });
});
