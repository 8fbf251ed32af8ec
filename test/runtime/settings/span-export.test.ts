import { trace } from '@opentelemetry/api';
import { BasicTracerProvider } from '@opentelemetry/sdk-trace-base';
import { afterEach, expect, it, vi } from 'vitest';
import { startSpanExport } from '#runtime/settings/span-export.ts';
import { startOtlpListener } from '../../support/otlp-listener.ts';

const [ENDPOINT, PROTOCOL] = ['OTEL_EXPORTER_OTLP_ENDPOINT', 'OTEL_EXPORTER_OTLP_PROTOCOL'];

afterEach(() => {
  trace.disable();
  vi.unstubAllEnvs();
});

/** Starts the export, makes two spans, and stops. Returns whether there was an export, and the warnings. */
async function exportWith(variables) {
  // Only a stop or a full batch sends spans.
  vi.stubEnv('OTEL_BSP_SCHEDULE_DELAY', '3600000');
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  const warnings = [];
  const spans = await startSpanExport(
    variables,
    (message) => warnings.push(message),
    () => undefined,
  );

  for (const name of ['first', 'second']) trace.getTracer('test').startSpan(name).end();
  await spans?.stop();
  return { isOn: spans !== undefined, warnings };
}

it.each([
  {
    by: 'the endpoint for all signals',
    variables: (url) => ({ [ENDPOINT]: url }),
    path: '/v1/traces',
    service: 'postern',
  },
  {
    by: 'the settings for traces',
    variables: (url) => ({
      OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `${url}/own`,
      OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: 'http/protobuf',
      [PROTOCOL]: 'grpc',
      OTEL_TRACES_EXPORTER: 'otlp',
      OTEL_SERVICE_NAME: 'admission',
    }),
    path: '/own',
    service: 'admission',
  },
])('spans are sent by $by', async ({ variables, path, service }) => {
  const { url, posts, has } = await startOtlpListener();
  expect(await exportWith({ ...variables(url), OTEL_EXPORTER_OTLP_HEADERS: 'key=secret' })).toEqual({
    isOn: true,
    warnings: [],
  });

  await expect.poll(() => posts).toMatchObject([{ path, headers: { key: 'secret' } }]);
  expect([has('first'), has(service)]).toEqual([true, true]);
});

it.each([
  { setting: 'no endpoint', variables: { [ENDPOINT]: '' }, warnings: [] },
  { setting: 'a disabled SDK', variables: { OTEL_SDK_DISABLED: 'True' }, warnings: [] },
  { setting: 'no exporter', variables: { OTEL_TRACES_EXPORTER: 'none' }, warnings: [] },
  {
    setting: 'another exporter',
    variables: { OTEL_TRACES_EXPORTER: 'console' },
    warnings: ['OTEL_TRACES_EXPORTER names'],
  },
  { setting: 'gRPC', variables: { [PROTOCOL]: 'grpc' }, warnings: [`Set ${PROTOCOL} to http/protobuf`] },
  { setting: 'an endpoint without a scheme', variables: { [ENDPOINT]: 'localhost:4318' }, warnings: ['must be a URL'] },
  { setting: 'an endpoint without a host', variables: { [ENDPOINT]: 'http://' }, warnings: ['must be a URL'] },
])('nothing is sent with $setting', async ({ variables, warnings }) => {
  const { url } = await startOtlpListener();
  expect(await exportWith({ [ENDPOINT]: url, ...variables })).toEqual({
    isOn: false,
    warnings: warnings.map((text) => expect.stringContaining(text)),
  });
});

it.each([
  { name: PROTOCOL, value: 'http/json' },
  { name: 'OTEL_TRACES_EXPORTER', value: 'zipkin, otlp' },
])('with $name=$value, spans are sent, and a warning names the variable alone', async ({ name, value }) => {
  const { url, has } = await startOtlpListener();
  const { warnings } = await exportWith({ [ENDPOINT]: url, [name]: value });

  expect(warnings).toEqual([expect.stringContaining(name)]);
  expect(warnings[0]).not.toMatch(/json|zipkin/);
  await expect.poll(() => has('first')).toBe(true);
});

it('a header with a colon costs the spans, and its password stays out of the warning', async () => {
  const { url } = await startOtlpListener();
  const { warnings } = await exportWith({
    [ENDPOINT]: url,
    OTEL_EXPORTER_OTLP_HEADERS: 'Authorization: Basic c2VjcmV0=a',
  });

  await expect.poll(() => warnings).toEqual([expect.stringContaining('name=value')]);
  expect(warnings[0]).not.toContain('c2VjcmV0');
});

it('an SDK that the process has already is left alone', async () => {
  trace.setGlobalTracerProvider(new BasicTracerProvider());
  expect(await exportWith({ [ENDPOINT]: (await startOtlpListener()).url })).toEqual({ isOn: false, warnings: [] });
});

it('a collector that refuses batches causes one warning', async () => {
  const { url, posts } = await startOtlpListener(401);
  const { warnings } = await exportWith({ [ENDPOINT]: url, OTEL_BSP_MAX_EXPORT_BATCH_SIZE: '1' });

  await expect.poll(() => posts.length).toBe(2);
  await expect
    .poll(() => warnings)
    .toEqual([`spans were lost, because the collector at ${ENDPOINT} did not take them: Unauthorized`]);
});
