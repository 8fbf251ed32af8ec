/** The function inside somebody else's Node process: a server, a Lambda function, or a service on Cloud Run. */
import { cloudWatchSink, createApp, createDecider, liveSources, withMetrics } from '#runtime/serve';
import { clusterApi } from '#runtime/serve/node/cluster-api.ts';
import { closingAfterUnreadBody } from '#runtime/serve/node/unread-body.ts';
import { OPEN_TELEMETRY } from '#runtime/serve/telemetry/review-tracer.ts';
import { type NodeEntry, readNodeSettings } from '#runtime/settings/node-settings.ts';
import { readVariableText } from '#runtime/settings/variables.ts';
import type * as Api from './api.d.ts';

const LIBRARY: NodeEntry = {
  warn: (message) => console.warn(`postern: ${message}`),
  ignored: {
    POSTERN_TLS_CLIENT_CA: 'check client certificates in your own server',
    POSTERN_THREADS: 'policies run on your event loop',
    POSTERN_UNSEALING_KEY_SECRET: 'pass the value of that secret as POSTERN_UNSEALING_KEY',
    POSTERN_REGISTRY_AUTH_SECRET: 'pass the value of that secret as POSTERN_REGISTRY_AUTH',
  },
};

export const createWebhook: typeof Api.createWebhook = async (variables) => {
  // A Lambda function calls this during its first review. If a setting is wrong, that review never reaches the app.
  OPEN_TELEMETRY.hideToken();

  const { app: options, credentials, unsealingKey, openStore } = readNodeSettings(variables, LIBRARY);
  const { limits, takesOneRequest } = options.platform;

  const decider = createDecider({
    ...limits,
    ...(unsealingKey !== undefined && { live: liveSources(clusterApi(unsealingKey), Date.now), unsealingKey }),
    credentials,
    sharesRequests: !takesOneRequest,
  });

  // Lambda wraps the lines of `console.log`, and CloudWatch can then miss the metrics in them.
  const functionName = readVariableText({ ...process.env, ...variables }, 'AWS_LAMBDA_FUNCTION_NAME');
  const metrics = functionName === '' ? undefined : cloudWatchSink(functionName, (line) => process.stdout.write(line));
  const app = createApp({ ...options, log: withMetrics(options.log, metrics), store: await openStore(), decider });

  await app.warm();
  const fetch = closingAfterUnreadBody((request, env: object | undefined) => app.fetch(request, env));
  return { fetch: async (request, env) => fetch(request, env), flush: app.flush };
};
