/** AWS Lambda behind a function URL, API Gateway or a load balancer: bundles from the S3 bucket `POSTERN_BUCKET`. */
import { orAfter } from '#runtime/facts';
import {
  type App,
  cloudWatchSink,
  createApp,
  createDecider,
  type Log,
  liveSources,
  logLine,
  type Platform,
  withMetrics,
} from '#runtime/serve';
import { arrivalOf, type Start, timeLeftMs } from '#runtime/serve/lambda/arrival.ts';
import { isHttpEvent, plainResponse, refuseBareReview, respondToEvent } from '#runtime/serve/lambda/events.ts';
import { clusterApi } from '#runtime/serve/node/cluster-api.ts';
import { OPEN_TELEMETRY } from '#runtime/serve/telemetry/review-tracer.ts';
import { misconfiguredApp, readSettings, trustedStore } from '#runtime/settings';
import { awsRegistryAuth } from '#runtime/settings/aws-registry-auth.ts';
import { openBucket } from '#runtime/settings/bucket.ts';
import { readLambdaPlatform } from '#runtime/settings/node-platform.ts';
import { withUnsealingKey } from '#runtime/settings/secrets-manager.ts';
import { withReserve } from '#runtime/store/reserve.ts';
import { reserve } from './reserve.ts';

/**
 * How long the start waits for the secret and the store together. On demand a review is waiting, whose deadline is not
 * known yet. The reads go on, and that review gives them what time it can.
 */
const START_MS = process.env['AWS_LAMBDA_INITIALIZATION_TYPE'] === 'on-demand' ? 1_000 : 5_000;

/** This handler knows how long its start took, and needs no real `Response`. */
const LAMBDA: Platform = {
  ...readLambdaPlatform(process.env),
  arrivalTime: ({ env }) => env.arrivedAt,
  verdictResponse: plainResponse,
};

// Lambda wraps the lines of `console.log`. CloudWatch can then miss the metrics in them, and in the JSON log format,
// their fields.
const write = (line: string): void => void process.stdout.write(line);
const isJson = process.env['AWS_LAMBDA_LOG_FORMAT'] === 'JSON';
const writeRecord: Log = (record) => write(`${logLine(record, Date.now())}\n`);
const name = process.env['AWS_LAMBDA_FUNCTION_NAME'];
const metrics = name ? cloudWatchSink(name, write) : undefined;

/** Returns a getter of the app, which waits at most `waitMs` for the unsealing key. */
function configure(): (waitMs?: number) => Promise<Pick<App, 'fetch' | 'warm'>> {
  try {
    const settings = readSettings(process.env, isJson ? writeRecord : undefined);
    const log = withMetrics(settings.log, metrics);
    const store = trustedStore(withReserve(openBucket(process.env), reserve), process.env);

    return withUnsealingKey(process.env, log, (unsealingKey) => {
      const decider = createDecider({
        credentials: awsRegistryAuth(process.env),
        ...LAMBDA.limits,
        ...(unsealingKey !== undefined && { live: liveSources(clusterApi(unsealingKey), Date.now), unsealingKey }),
      });
      return createApp({ store, decider, platform: LAMBDA, tracer: OPEN_TELEMETRY, ...settings, log });
    });
  } catch (error) {
    const log = withMetrics(writeRecord, metrics);
    const app = misconfiguredApp(error, '`provider.environment` in serverless.yml', log, OPEN_TELEMETRY);
    return async () => app;
  }
}

const currentApp = configure();

// Lambda can start instances before there are requests for them, so the start reads the policies of `POSTERN_CLUSTERS`.
const warming = currentApp().then((app) => app.warm());
await orAfter(START_MS, warming, () => undefined);

/** Until the first event. */
let start: Start | undefined = { beganAt: Date.now() - Math.round(process.uptime() * 1000), endedAt: Date.now() };

/** Responds to one event. Events that are not HTTP requests keep the function warm. */
export async function handler(event: unknown): Promise<unknown> {
  if (!isHttpEvent(event)) {
    refuseBareReview(event);
    return { statusCode: 204 };
  }

  const arrivedAt = arrivalOf(event, Date.now(), start);
  start = undefined;

  const app = await currentApp(timeLeftMs(event, arrivedAt, Date.now()) / 2);
  return respondToEvent(app, event, arrivedAt);
}
