/**
 * A store in an S3 bucket, with the credentials and the retries of the AWS SDK.
 *
 * Where the SDK needs help: it throws for 304 and 412; its request timeout does not cover the body; it does not repeat a request
 * whose response was cut short. S3 answers `denied` for a missing key when the role may not list the bucket.
 */
import { setTimeout as pause } from 'node:timers/promises';
import {
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  type PutObjectCommandInput,
  S3Client,
  type S3ClientConfig,
  S3ServiceException,
} from '@aws-sdk/client-s3';
import { abortable, type BundleStore, checkedKey, checkSize, type PutResult, StoreError } from '#runtime/bundle';
import { proxyAgent } from '#runtime/serve/node/proxy.ts';

export interface S3Options {
  readonly bucket: string;
  /** Key prefix in the bucket, without a slash at its end. */
  readonly prefix?: string;
  /** Milliseconds for one attempt. A body gets more, by its size. */
  readonly timeoutMs?: number;
  /** More options of the SDK's client: region, endpoint, credentials. */
  readonly client?: S3ClientConfig;
  /** Waits before the retry of a write. */
  readonly sleep?: (milliseconds: number) => Promise<void>;
}

/** A transfer that is slower counts as failed. */
const SLOWEST_BYTES_PER_MS = 20;

/** R2 answers 429 to a second write of a key within a second. The retries of the SDK can all fall into that second. */
const THROTTLED_MS = 1_050;
const THROTTLED_ATTEMPTS = 8;

/** Hides a 429 from the retries of the SDK. */
class Throttled extends Error {}

function putCommand(input: PutObjectCommandInput): PutObjectCommand {
  const command = new PutObjectCommand(input);
  command.middlewareStack.add(
    (next) => (args) =>
      next(args).catch((error: unknown) => {
        throw statusOf(error) === 429 ? new Throttled('too many writes of this key (429)') : error;
      }),
    { step: 'finalizeRequest', priority: 'low' },
  );
  return command;
}

/** The store in a bucket. */
export function s3Store(options: S3Options): BundleStore {
  const { timeoutMs = 3000, sleep = pause } = options;
  const httpsAgent = proxyAgent();
  const client = new S3Client({
    maxAttempts: 3,
    followRegionRedirects: true,
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: {
      connectionTimeout: timeoutMs,
      requestTimeout: timeoutMs,
      throwOnRequestTimeout: true,
      ...(httpsAgent && { httpsAgent }),
    },
    ...options.client,
  });
  const allowedMs = (bytes: number): number => timeoutMs + Math.ceil(bytes / SLOWEST_BYTES_PER_MS);
  const place = (key: string) => ({
    Bucket: options.bucket,
    Key: options.prefix ? `${options.prefix}/${checkedKey(key)}` : checkedKey(key),
  });

  const get: BundleStore['get'] = async (key, { ifNoneMatch, maxBytes, signal } = {}) => {
    const input = { ...place(key), ...(ifNoneMatch === undefined ? {} : { IfNoneMatch: ifNoneMatch }) };
    for (let attempt = 1; ; attempt++) {
      const limit = new AbortController();
      let timer = setTimeout(() => limit.abort(), timeoutMs);
      try {
        const abortSignal = signal ? AbortSignal.any([signal, limit.signal]) : limit.signal;
        const answer = await client.send(new GetObjectCommand(input), { abortSignal });
        const { Body: body, ContentLength: length = 0, ETag: etag = '' } = answer;
        if (!body || etag === '')
          throw new StoreError('invalid', `get \`${key}\`: the response has no body or no etag`);
        if (maxBytes !== undefined && length > maxBytes && 'destroy' in body) body.destroy();
        checkSize(key, length, maxBytes);
        clearTimeout(timer);
        timer = setTimeout(() => limit.abort(), allowedMs(length));
        const bytes = await abortable(body.transformToByteArray(), abortSignal);
        checkSize(key, bytes.byteLength, maxBytes);
        if (bytes.byteLength !== length) throw new Error('the response was cut short');
        return { kind: 'object', bytes: new Uint8Array(bytes), etag };
      } catch (error) {
        if (error instanceof StoreError) throw error;
        const status = statusOf(error);
        if (status === 304) return { kind: 'unchanged' };
        if (status === 404 && nameOf(error) !== 'NoSuchBucket') return { kind: 'missing' };
        const again = status === undefined && attempt < 2 && !signal?.aborted;
        if (!again) throw failure('get', key, error);
      } finally {
        clearTimeout(timer);
      }
    }
  };

  const put = async (key: string, bytes: Uint8Array, condition: object): Promise<PutResult> => {
    const input = { ...place(key), Body: bytes, ContentType: 'application/octet-stream', ...condition };
    for (let attempt = 1; ; attempt++) {
      try {
        const requestTimeout = allowedMs(bytes.byteLength);
        const limits = { requestTimeout, abortSignal: AbortSignal.timeout(requestTimeout) };
        const { ETag: etag = '' } = await client.send(putCommand(input), limits);
        return { kind: 'stored', etag };
      } catch (error) {
        const status = statusOf(error);
        // S3 answers 404 when the object to replace is gone. For a new object, 404 means that the address is wrong.
        if (status === 412 || (status === 404 && 'IfMatch' in condition && nameOf(error) !== 'NoSuchBucket')) {
          return attempt > 1 || wasRepeated(error) ? ownWrite(key, bytes) : { kind: 'conflict' };
        }
        if (error instanceof Throttled && attempt < THROTTLED_ATTEMPTS) {
          await sleep(THROTTLED_MS * (1 + Math.random() / 4));
          continue;
        }
        // 409: another conditional write of the same key is running, and its result is not known yet.
        if (status !== 409 || attempt >= 3) throw failure('put', key, error);
        await sleep(CONFLICT_PAUSE_MS * attempt);
      }
    }
  };

  /** A repeated write can find the object of its own first attempt, when only the response was lost. */
  const ownWrite = async (key: string, bytes: Uint8Array): Promise<PutResult> => {
    const stored = await get(key);
    const same = stored.kind === 'object' && equalBytes(stored.bytes, bytes);
    return same ? { kind: 'stored', etag: stored.etag } : { kind: 'conflict' };
  };

  const listEtags = async (prefix: string): Promise<ReadonlyMap<string, string | undefined>> => {
    const root = options.prefix ? `${options.prefix}/` : '';
    const etags = new Map<string, string | undefined>();
    let token: string | undefined;
    do {
      const input = {
        Bucket: options.bucket,
        Prefix: `${root}${prefix}`,
        ...(token ? { ContinuationToken: token } : {}),
      };
      const page = await client.send(new ListObjectsV2Command(input)).catch((error: unknown) => {
        throw failure('list', prefix, error);
      });
      for (const { Key: key, ETag: etag } of page.Contents ?? []) if (key) etags.set(key.slice(root.length), etag);
      token = page.NextContinuationToken;
    } while (token);
    return etags;
  };

  return {
    get,
    list: async (prefix) => [...(await listEtags(prefix)).keys()].sort(),
    listEtags,
    putIfAbsent: (key, bytes) => put(key, bytes, { IfNoneMatch: '*' }),
    putIfMatch: (key, bytes, etag) => put(key, bytes, { IfMatch: etag }),
  };
}

/** The pause before the retry of a write that met a concurrent one. A small write to S3 takes about this long. */
const CONFLICT_PAUSE_MS = 100;

/** What errors mean to people: the name of each, or its message where the SDK gives it no name. */
const EXPLANATIONS: Readonly<Record<string, string>> = {
  NoSuchBucket: 'the bucket does not exist',
  PermanentRedirect: 'the bucket is in another region; set AWS_REGION',
  AuthorizationHeaderMalformed: 'the bucket is in another region; set AWS_REGION',
  AccessDenied: 'the credentials do not allow it',
  InvalidAccessKeyId: 'the access key does not exist',
  SignatureDoesNotMatch: 'the secret access key is wrong',
  RequestTimeTooSkewed: 'the clock of this machine is wrong',
  CredentialsProviderError:
    'there are no credentials: run `aws configure`, or put an access key (for R2 of an API token) into POSTERN_STORE_ACCESS_KEY_ID and POSTERN_STORE_SECRET_ACCESS_KEY',
  NotImplemented: 'the server lacks a feature of S3, probably conditional writes',
  TimeoutError: 'S3 takes too long',
  AbortError: 'S3 takes too long',
  'Region is missing': 'set AWS_REGION to the region of the bucket',
  'Invalid URL': 'AWS_ENDPOINT_URL is not a URL',
};

function failure(operation: string, key: string, error: unknown): StoreError {
  if (error instanceof StoreError) return error;
  const status = statusOf(error);
  const name = nameOf(error);
  const isDenied = status === 401 || status === 403 || name === 'CredentialsProviderError';
  const [message = ''] = error instanceof Error ? error.message.split('\n') : [];
  const known = [name, message].find((text) => Object.hasOwn(EXPLANATIONS, text));
  const meaning = known === undefined ? 'the request to S3 failed' : EXPLANATIONS[known];
  const why = `${meaning}${status === undefined ? '' : ` (${status} ${name})`}; ${message}`;
  return new StoreError(isDenied ? 'denied' : 'unavailable', `${operation} \`${key}\`: ${why}`, error);
}

function statusOf(error: unknown): number | undefined {
  return error instanceof S3ServiceException ? error.$metadata.httpStatusCode : undefined;
}

function wasRepeated(error: unknown): boolean {
  return error instanceof S3ServiceException && (error.$metadata.attempts ?? 1) > 1;
}

function equalBytes(left: Uint8Array, right: Uint8Array): boolean {
  return left.byteLength === right.byteLength && left.every((byte, index) => byte === right[index]);
}

function nameOf(error: unknown): string {
  return error instanceof Error ? error.name : 'failed';
}
