/** The built Lambda handler in this process, behind a stand-in for its function URL. */
import { randomUUID } from 'node:crypto';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { listen } from '#runtime/serve/node';
import { memoryStore } from '#runtime/store/memory.ts';
import { LOOPBACK, type LocalFunction, type LocalOptions } from './local-function.ts';
import { s3Api } from './s3-api.ts';

type Handler = (event: object) => Promise<{
  readonly statusCode: number;
  readonly headers?: Record<string, string>;
  readonly body?: string;
  readonly isBase64Encoded?: boolean;
}>;

export async function startLambda({ root, port, variables, answerRoot }: LocalOptions): Promise<LocalFunction> {
  const store = memoryStore();
  const s3 = await listen(s3Api(store), { host: LOOPBACK, port: 0 });

  try {
    replaceEnvironment(s3.url, variables);
    const { handler } = await import(pathToFileURL(join(root, 'dist/lambda/index.mjs')).href);
    const fetch = async (request: Request): Promise<Response> => {
      if (!answerRoot || new URL(request.url).pathname !== '/') return invoke(handler, request);

      const { status, text } = answerRoot(request);
      return new Response(text, { status });
    };
    const server = await listen({ fetch }, { host: LOOPBACK, port });
    return { name: 'the Lambda handler', url: server.url, store, stop: () => server.stop().then(() => s3.stop(0)) };
  } catch (error) {
    await s3.stop(0);
    throw error;
  }
}

/** The handler must see nothing of the user's AWS account or deployment. */
function replaceEnvironment(endpoint: string, variables: LocalOptions['variables']): void {
  for (const name of Object.keys(process.env)) if (/^(AWS|POSTERN)_/.test(name)) delete process.env[name];

  Object.assign(process.env, variables, {
    POSTERN_BUCKET: 'postern-bundles',
    POSTERN_S3_PATH_STYLE: 'true',
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: 'local',
    AWS_ACCESS_KEY_ID: 'local',
    AWS_SECRET_ACCESS_KEY: randomUUID(),
    AWS_CONFIG_FILE: devNull,
    AWS_SHARED_CREDENTIALS_FILE: devNull,
    AWS_EC2_METADATA_DISABLED: 'true',
  });
}

/** A function URL gives its handler events in the payload format 2.0 of API Gateway. */
async function invoke(handler: Handler, request: Request): Promise<Response> {
  const { host, pathname, search } = new URL(request.url);
  const {
    statusCode,
    headers = {},
    body,
    isBase64Encoded,
  } = await handler({
    version: '2.0',
    rawPath: pathname,
    rawQueryString: search.slice(1),
    headers: Object.fromEntries(request.headers),
    requestContext: {
      domainName: host,
      timeEpoch: Date.now(),
      http: { method: request.method, path: pathname, sourceIp: LOOPBACK },
    },
    body: Buffer.from(await request.arrayBuffer()).toString('base64'),
    isBase64Encoded: true,
  });

  const bytes = body ? Buffer.from(body, isBase64Encoded ? 'base64' : 'utf8') : null;
  return new Response(bytes, { status: statusCode, headers });
}
