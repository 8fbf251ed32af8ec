/**
 * The server behind workerd's R2 binding. It has the objects of an S3 double, so commands reach them by R2's S3 API.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import type { S3Double } from '../support/s3-double.ts';

/** From R2's list of error codes. */
const INTERNAL_ERROR = { status: 500, v4code: 10001, message: 'We encountered an internal error. Please try again.' };
const NO_SUCH_KEY = { status: 404, v4code: 10007, message: 'The specified key does not exist.' };
const PRECONDITION_FAILED = { status: 412, v4code: 10031, message: 'A precondition did not hold.' };
const TOO_MANY_WRITES = { status: 429, v4code: 10058, message: 'Reduce your request rate for the same object.' };

/** `fails(method, key)` is awaited before each call. If it gives true, the call ends with R2's internal error. */
export async function startR2(bucket: S3Double, fails) {
  const metadataOf = (name: string) => {
    const stored = bucket.objects.get(name);
    return stored && { name, size: stored.bytes.length, etag: JSON.parse(stored.etag) };
  };

  const operations = {
    get({ object: key, onlyIf }) {
      const metadata = metadataOf(key);
      if (!metadata) return { error: NO_SUCH_KEY };
      if (!holds(onlyIf, metadata.etag)) return { error: PRECONDITION_FAILED, metadata };
      return { metadata, bytes: bucket.objects.get(key).bytes };
    },

    put({ object: key, onlyIf }, bytes) {
      const stored = bucket.objects.get(key);
      if (bucket.limitsWrites && stored && bucket.now() - stored.time < 1000) return { error: TOO_MANY_WRITES };
      if (!holds(onlyIf, metadataOf(key)?.etag)) return { error: PRECONDITION_FAILED };

      const etag = `"${createHash('md5').update(bytes).digest('hex')}"`;
      bucket.objects.set(key, { bytes, etag, time: bucket.now() });
      return { metadata: metadataOf(key) };
    },

    list({ prefix = '' }) {
      const keys = [...bucket.objects.keys()].filter((key) => key.startsWith(prefix));
      return { metadata: { objects: keys.sort().map(metadataOf) } };
    },
  };

  const server = createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    const body = await buffer(request).catch(() => undefined);
    if (!body) return;

    // A read has its arguments in a header. A write has them ahead of the object's bytes, and so has each response.
    const size = Number(request.headers['cf-r2-metadata-size'] ?? 0);
    const call = JSON.parse(request.headers['cf-r2-request'] ?? body.subarray(0, size));
    const key = call.object ?? call.prefix;
    const { error, metadata, bytes } = (await fails(call.method, key))
      ? { error: INTERNAL_ERROR }
      : operations[call.method](call, body.subarray(size));

    response.statusCode = error?.status ?? 200;
    bucket.log.push(`${call.method.toUpperCase()} ${key} ${response.statusCode}`);
    if (error) response.setHeader('cf-r2-error', JSON.stringify({ version: 1, ...error }));
    if (!metadata) return response.end();

    const head = Buffer.from(JSON.stringify(metadata));
    response.setHeader('cf-r2-metadata-size', head.length).end(bytes ? Buffer.concat([head, bytes]) : head);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { port: server.address().port, close: () => server.close().closeAllConnections() };
}

/** Whether the condition of a call holds. A missing object has no etag. */
function holds({ etagMatches, etagDoesNotMatch } = {}, etag = undefined): boolean {
  const matches = ({ type, value }) => etag !== undefined && (type === 'wildcard' || value === etag);
  return (etagMatches?.some(matches) ?? true) && !etagDoesNotMatch?.some(matches);
}
