/**
 * A store in an S3 bucket, with the credentials of the AWS SDK.
 *
 * Where the SDK needs help: it throws for 304 and 412; its request timeout does not cover the body; its retries take
 * the next dead connection, and miss a response that was cut short. S3 answers `denied` for a missing key when the role
 * may not list the bucket.
 */
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import {
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  type S3ClientConfig,
  S3ServiceException,
} from '@aws-sdk/client-s3';
import { abortable, type BundleStore, checkedKey, checkSize, type PutResult, StoreError } from '#runtime/bundle';
import { closeIdleConnections, closeStaleConnections } from '#runtime/http-client/idle-connections.ts';
import { proxyAgent } from '#runtime/http-client/proxy.ts';
import { isBrokenConnection, RETRIES, type Retry, retryForStatus } from '#runtime/retry';
import { awsProxyConfig } from './aws-proxy.ts';
import { retryingStore, StoreUnavailable } from './retrying.ts';

export interface S3Options {
  readonly bucket: string;
  /** Key prefix in the bucket, without a slash at its end. */
  readonly prefix?: string;
  /** Milliseconds for one attempt. A body gets more, by its size. */
  readonly timeoutMs?: number;
  /** More options of the SDK's client: region, endpoint, credentials. */
  readonly client?: S3ClientConfig;
  /** Waits before a retry. */
  readonly sleep?: (milliseconds: number) => Promise<void>;
}

/** A transfer that is slower counts as failed. */
const SLOWEST_BYTES_PER_MS = 20;

/**
 * A page of a listing announces no size. It gets so many times `timeoutMs`: by default 30 s, in which the slowest transfer
 * brings 600 kB. A page has at most 1,000 keys, each with about 300 bytes of XML.
 */
const PAGE_TIMEOUTS = 10;

/** As in the SDK's own agents. */
const AGENT_OPTIONS = { keepAlive: true, maxSockets: 50 };

/**
 * Settings that the SDK would look up in files during a cold start. They do not matter here, because postern has its
 * own retries and timeouts. Those that choose the endpoint or the credentials stay with the SDK.
 */
const FIXED_SETTINGS: S3ClientConfig = {
  defaultsMode: 'legacy',
  retryMode: 'standard',
  defaultUserAgentProvider: async () => [['aws-sdk-js'], ['postern']],
};

/** The store in a bucket. */
export function s3Store(options: S3Options): BundleStore {
  const { timeoutMs = 3000 } = options;
  const agents = { httpAgent: new HttpAgent(AGENT_OPTIONS), httpsAgent: proxyAgent() ?? new HttpsAgent(AGENT_OPTIONS) };
  const client = new S3Client({
    ...awsProxyConfig(),
    ...FIXED_SETTINGS,
    maxAttempts: 1,
    followRegionRedirects: true,
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: {
      connectionTimeout: timeoutMs,
      requestTimeout: timeoutMs,
      throwOnRequestTimeout: true,
      ...agents,
    },
    ...options.client,
  });
  const allowedMs = (bytes: number): number => timeoutMs + Math.ceil(bytes / SLOWEST_BYTES_PER_MS);
  const place = (key: string) => ({
    Bucket: options.bucket,
    Key: options.prefix ? `${options.prefix}/${checkedKey(key)}` : checkedKey(key),
  });

  const attempt = async <T>(operation: string, key: string, run: () => Promise<T>): Promise<T> => {
    for (const agent of Object.values(agents)) closeStaleConnections(agent);
    try {
      return await run();
    } catch (error) {
      if (statusOf(error) === undefined) for (const agent of Object.values(agents)) closeIdleConnections(agent);
      throw failure(operation, key, error);
    }
  };

  const get: BundleStore['get'] = async (key, { ifNoneMatch, maxBytes, signal } = {}) => {
    const input = { ...place(key), ...(ifNoneMatch === undefined ? {} : { IfNoneMatch: ifNoneMatch }) };
    const limit = new AbortController();
    const abortSignal = signal ? AbortSignal.any([signal, limit.signal]) : limit.signal;
    let timer = setTimeout(() => limit.abort(), timeoutMs);
    try {
      const answer = await client.send(new GetObjectCommand(input), { abortSignal });
      const { Body: body, ContentLength: length = 0, ETag: etag = '' } = answer;
      if (!body || etag === '') throw new StoreError('invalid', `get \`${key}\`: the response has no body or no etag`);
      if (maxBytes !== undefined && length > maxBytes && 'destroy' in body) body.destroy();
      checkSize(key, length, maxBytes);

      clearTimeout(timer);
      timer = setTimeout(() => limit.abort(), allowedMs(length));
      const bytes = await abortable(body.transformToByteArray(), abortSignal);
      checkSize(key, bytes.byteLength, maxBytes);
      if (bytes.byteLength !== length) throw new Error('the response was cut short');
      return { kind: 'object', bytes: new Uint8Array(bytes), etag };
    } catch (error) {
      if (statusOf(error) === 304) return { kind: 'unchanged' };
      if (isMissingKey(error)) return { kind: 'missing' };
      throw error;
    } finally {
      clearTimeout(timer);
    }
  };

  const put = async (key: string, bytes: Uint8Array, condition: object): Promise<PutResult> => {
    const input = { ...place(key), Body: bytes, ContentType: 'application/octet-stream', ...condition };
    const requestTimeout = allowedMs(bytes.byteLength);
    const limits = { requestTimeout, abortSignal: AbortSignal.timeout(requestTimeout) };
    try {
      const { ETag: etag = '' } = await client.send(new PutObjectCommand(input), limits);
      return { kind: 'stored', etag };
    } catch (error) {
      // S3 answers 404 when the object to replace is gone. For a new object, 404 means that the address is wrong.
      if (statusOf(error) === 412 || ('IfMatch' in condition && isMissingKey(error))) return { kind: 'conflict' };
      throw error;
    }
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
      const abortSignal = AbortSignal.timeout(PAGE_TIMEOUTS * timeoutMs);
      const page = await client.send(new ListObjectsV2Command(input), { abortSignal });
      for (const { Key: key, ETag: etag } of page.Contents ?? []) if (key) etags.set(key.slice(root.length), etag);
      token = page.NextContinuationToken;
    } while (token);
    return etags;
  };

  const singleAttempts: BundleStore = {
    get: (key, getOptions) => attempt('get', key, () => get(key, getOptions)),
    list: (prefix) => attempt('list', prefix, async () => [...(await listEtags(prefix)).keys()].sort()),
    listEtags: (prefix) => attempt('list', prefix, () => listEtags(prefix)),
    putIfAbsent: (key, bytes) => attempt('put', key, () => put(key, bytes, { IfNoneMatch: '*' })),
    putIfMatch: (key, bytes, etag) => attempt('put', key, () => put(key, bytes, { IfMatch: etag })),
  };
  return retryingStore(singleAttempts, options.sleep);
}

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

  const text = `${operation} \`${key}\`: ${why}`;
  if (isDenied && !hasCorrectedClock(error)) return new StoreError('denied', text, error);
  return new StoreUnavailable(text, retryFor(error), error);
}

function retryFor(error: unknown): Retry | undefined {
  if (!(error instanceof S3ServiceException)) {
    // The SDK names a reset `TimeoutError` too.
    const isSilence = ['AbortError', 'TimeoutError'].includes(nameOf(error)) && !isBrokenConnection(error);
    return { schedule: isSilence ? RETRIES.silence : RETRIES.fault };
  }

  // 409: another conditional write of the key is under way. `RequestTimeout` is a 400, for an upload that stalled.
  const status = statusOf(error) ?? 0;
  if (status === 409 || error.name === 'RequestTimeout' || hasCorrectedClock(error)) return { schedule: RETRIES.fault };
  return retryForStatus(status, error.$response?.headers['retry-after']);
}

/** The SDK has learnt the server's time from a refusal, and signs the next request with it. */
function hasCorrectedClock(error: unknown): boolean {
  return error instanceof S3ServiceException && 'clockSkewCorrected' in error.$metadata;
}

function isMissingKey(error: unknown): boolean {
  return statusOf(error) === 404 && nameOf(error) !== 'NoSuchBucket';
}

function statusOf(error: unknown): number | undefined {
  return error instanceof S3ServiceException ? error.$metadata.httpStatusCode : undefined;
}

function nameOf(error: unknown): string {
  return error instanceof Error ? error.name : 'failed';
}
