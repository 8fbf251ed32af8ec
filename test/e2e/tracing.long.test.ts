/** The spans of the built functions, each of which has its own copy of OpenTelemetry's API. */
import { resolve } from 'node:path';
import { trace } from '@opentelemetry/api';
import { BasicTracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-base';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { publish } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { startBucket } from '../hosts/common.ts';
import { functionUrlEvent } from '../hosts/lambda-events.ts';
import { build, policy } from '../support/fixtures/manifests.ts';
import { putCluster, review, TOKEN, VALIDATE } from '../support/fixtures/served.ts';
import { startOtlpListener } from '../support/otlp-listener.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { signed, startNode, startServe, TRUST } from './platforms.ts';

const TRACE_ID = '4bf92f3577b34da6a3ce929d0e0e4736';
const HEADERS = { 'content-type': 'application/json', traceparent: `00-${TRACE_ID}-00f067aa0ba902b7-01` };
const callFor = (name) => ({ method: 'POST', path: VALIDATE, headers: HEADERS, body: review({ name }) });

async function denyAllPods(store) {
  const { bundle } = await build([policy('none', 'false', { resources: ['pods'] })]);
  await publish(store, 'stable', bundle, '2026-01-01T00:00:00Z');
  await putCluster(store, 'prod', [TOKEN]);
}

describe.each([
  ['the Node server', startNode],
  ['`postern serve`', startServe],
])('%s', (_, start) => {
  it('answers, stores its last violations and stops, although its collector hangs', async () => {
    const POSTERN_STORE = temporaryFolder('store');
    const store = fileStore(POSTERN_STORE);
    await denyAllPods(store);

    // The exporter itself would wait for longer than the test may take.
    const collector = await startOtlpListener('hangs');
    const otel = {
      OTEL_EXPORTER_OTLP_ENDPOINT: collector.url,
      OTEL_EXPORTER_OTLP_TIMEOUT: '3600000',
      OTEL_BSP_SCHEDULE_DELAY: '1',
    };
    const { send, stop } = await start({ POSTERN_STORE, POSTERN_VIOLATIONS: 'true', POSTERN_THREADS: '1', ...otel });

    await send(callFor('first'));
    await expect.poll(() => collector.has(TRACE_ID, 'hex')).toBe(true);
    expect((await send(callFor('second'))).body).toContain('"allowed":false');

    expect([await stop(), (await store.list('violations/')).length]).toEqual([0, 2]);
    expect(collector.has(TOKEN)).toBe(false);
  });
});

it('the Lambda handler gives its span to an SDK that is registered after it was loaded', async () => {
  const { bucket, store, storeVariables } = await startBucket();
  onTestFinished(bucket.close);
  await denyAllPods(signed(store));

  const variables = { ...storeVariables, ...TRUST, POSTERN_BUCKET: bucket.bucket, POSTERN_LOG_LEVEL: 'error' };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  const { handler } = await import(resolve('dist/lambda/index.mjs'));
  await handler(functionUrlEvent(callFor('early')));

  const exporter = new InMemorySpanExporter();
  trace.setGlobalTracerProvider(new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }));
  await handler(functionUrlEvent(callFor('web')));

  expect(exporter.getFinishedSpans()).toMatchObject([
    { parentSpanContext: { traceId: TRACE_ID }, attributes: { 'postern.policies': ['none'] } },
  ]);
});
