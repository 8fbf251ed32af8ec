/** What both hosts have: an HTTPS address, a bucket, and a log. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:https';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { s3Store } from '#runtime/store/s3.ts';
import { KEEPS_CONNECTIONS } from '../support/keeps-connections.ts';
import { startS3Double } from '../support/s3-double.ts';

/**
 * Listens on loopback. `respond` gets `{ method, path, headers, body }`, and resolves to `{ status, headers, body }`.
 */
export async function startFront(respond, givenTls) {
  const tls = givenTls ?? (await selfSigned(['127.0.0.1'], Date.now()));
  const server = createServer({ ...tls, ...KEEPS_CONNECTIONS }, async (request, response) => {
    const body = await buffer(request).catch(() => undefined);
    if (!body) return;

    const { 'transfer-encoding': _, connection: __, ...headers } = request.headers;
    const answer = await respond({ method: request.method, path: request.url, headers, body: body.length ? body : '' });
    response.writeHead(answer.status, answer.headers).end(answer.body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  return {
    url: `https://127.0.0.1:${server.address().port}`,
    certificate: tls.cert,
    close: () => server.close().closeAllConnections(),
  };
}

export async function startBucket() {
  const bucket = await startS3Double();
  const { endpoint, region, credentials } = bucket;
  return {
    /** For faults, and for the log of its requests. */
    bucket,
    /** For the test itself. It does not sign. */
    store: s3Store({ bucket: bucket.bucket, client: { endpoint, region, credentials, forcePathStyle: true } }),
    /** For the command: `store` in postern.yaml, and the environment with which it gets there. */
    storeAddress: `s3://${bucket.bucket}`,
    storeVariables: {
      AWS_ENDPOINT_URL: endpoint,
      AWS_REGION: region,
      AWS_ACCESS_KEY_ID: credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
      AWS_EC2_METADATA_DISABLED: 'true',
    },
  };
}

/** Adds each line of a process to `logs`: parsed if it is JSON, and else as `{ text }`. */
export function collectLogs({ stdout, stderr }: ChildProcess, logs: object[]): void {
  for (const stream of [stdout, stderr]) createInterface(stream).on('line', (line) => logs.push(parseLine(line)));
}

function parseLine(text: string): object {
  try {
    return JSON.parse(text);
  } catch {
    return { text };
  }
}
