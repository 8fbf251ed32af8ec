/** AWS Lambda behind a function URL, API Gateway or a load balancer: bundles from the S3 bucket `POSTERN_BUCKET`. */
import { handle, type LambdaContext, type LambdaEvent } from 'hono/aws-lambda';
import { orAfter } from '#runtime/facts';
import { cloudWatchSink, createApp, createDecider, logLine, type Platform, withMetrics } from '#runtime/serve';
import { clusterApi } from '#runtime/serve/node/cluster-api.ts';
import { readSettings, trustedStore } from '#runtime/settings';
import { awsRegistryAuth } from '#runtime/settings/aws-registry-auth.ts';
import { openBucket } from '#runtime/settings/bucket.ts';
import { withUnsealingKey } from '#runtime/settings/secrets-manager.ts';
import { withReserve } from '#runtime/store/reserve.ts';
import reserve from './reserve.mjs';

/** The start waits no longer than this for the store. Lambda ends a start after 10 seconds. */
const START_MS = 3_000;

/** Lambda freezes the process after a response, so nothing runs in the background. */
const LAMBDA: Platform = {
  sharesReads: true,
  // AWS writes the TCP peer into `http` (payload 2.0) or `identity` (1.0). A load balancer's event has neither. Its
  // `X-Forwarded-For` is the caller's own text in the mode `preserve`, and the event does not say which mode is set.
  sourceAddress: ({ env }) => (env?.requestContext?.http ?? env?.requestContext?.identity)?.sourceIp,
  limits: { memoryBytes: (Number(process.env['AWS_LAMBDA_FUNCTION_MEMORY_SIZE'] ?? 512) * 2 ** 20) / 2 },
};

// Lambda wraps the lines of `console.log`. CloudWatch can then miss the metrics in them, and in the JSON log format, their fields.
const write = (line: string): void => void process.stdout.write(line);
const isJson = process.env['AWS_LAMBDA_LOG_FORMAT'] === 'JSON';
const settings = readSettings(process.env, isJson ? (record) => write(`${logLine(record, Date.now())}\n`) : undefined);
const name = process.env['AWS_LAMBDA_FUNCTION_NAME'];
const log = withMetrics(settings.log, name ? cloudWatchSink(name, write) : undefined);
const store = trustedStore(withReserve(openBucket(process.env), reserve), process.env);
const currentApp = withUnsealingKey(process.env, log, (unsealingKey) =>
  createApp({
    store,
    decider: createDecider({
      credentials: awsRegistryAuth(process.env),
      ...LAMBDA.limits,
      ...(unsealingKey !== undefined && { connectApi: clusterApi(unsealingKey), unsealingKey }),
    }),
    platform: LAMBDA,
    ...settings,
    log,
  }),
);
const app = await currentApp();

// Lambda can start instances before there are requests for them. What each request needs is loaded by this one: the policies of
// `POSTERN_CLUSTERS`, and the `Request` of Node, which takes 35 ms when it is first used.
const ready = Promise.resolve(app.fetch(new Request('http://localhost/readyz')));
await orAfter<unknown>(START_MS, ready, () => undefined);

/** Responds to one event. Events that are not HTTP requests keep the function warm. */
export async function handler(event: LambdaEvent, context?: LambdaContext): Promise<unknown> {
  return 'requestContext' in event ? handle((await currentApp()).hono)(event, context) : { statusCode: 204 };
}
