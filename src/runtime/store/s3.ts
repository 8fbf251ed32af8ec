/**
 * A store in an S3 bucket, with the credentials of the AWS SDK.
 *
 * Where the SDK needs help: it throws for 304 and 412; its request timeout does not cover the body; its retries take
 * the next dead connection, and miss a response that was cut short. S3 answers `denied` for a missing key when the role
 * may not list the bucket.
 */
import { createHash, getFips } from 'node:crypto';
import { Agent as HttpAgent, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import {
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  type PutObjectRequest,
  S3Client,
  type S3ClientConfig,
} from '@aws-sdk/client-s3';
import { abortable, type BundleStore, checkedKey, checkSize, type PutResult, StoreError } from '#runtime/bundle';
import { readWithProgress } from '#runtime/http-client/client.ts';
import { closeIdleConnections, closeStaleConnections } from '#runtime/http-client/idle-connections.ts';
import { AGENT_OPTIONS, awsClientConfig } from './aws-client.ts';
import { retryingStore } from './retrying.ts';
import { isMissingKey, statusOf, storeErrorOf } from './s3-errors.ts';
import type { S3Call } from './s3-explanations.ts';
import { renewingCredentials } from './s3-renewal.ts';

export type Encryption = Pick<PutObjectRequest, 'ServerSideEncryption' | 'SSEKMSKeyId'>;

export interface S3Options {
  readonly bucket: string;
  /** Key prefix in the bucket, without a slash at its end. */
  readonly prefix?: string;
  /** Milliseconds for one attempt. A body gets more, by its size. */
  readonly timeoutMs?: number;
  /** More options of the SDK's client: region, endpoint, credentials. */
  readonly client?: S3ClientConfig;
  /** What each write asks for. Without it, the bucket's default holds. */
  readonly encryption?: Encryption;
  /** The path of a PEM file with further CAs. By default `AWS_CA_BUNDLE` of the process. */
  readonly caBundle?: string | undefined;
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

/**
 * Settings that the SDK would look up in files during a cold start. They do not matter here, because postern has its
 * own retries and timeouts. Those that choose the endpoint or the credentials stay with the SDK.
 */
const FIXED_SETTINGS: S3ClientConfig = {
  defaultsMode: 'legacy',
  retryMode: 'standard',
  defaultUserAgentProvider: async () => [['aws-sdk-js'], ['postern']],
};

export function s3Store(options: S3Options): BundleStore {
  const { timeoutMs = 3000 } = options;
  const shared = awsClientConfig(options.caBundle);
  const agents = {
    httpAgent: new HttpAgent(AGENT_OPTIONS),
    httpsAgent: shared.requestHandler?.httpsAgent ?? new HttpsAgent(AGENT_OPTIONS),
  };
  const client = new S3Client({
    ...shared,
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

  const withRenewal = renewingCredentials(client, timeoutMs);
  const attempt = async <T>(operation: S3Call['operation'], key: string, run: () => Promise<T>): Promise<T> => {
    for (const agent of Object.values(agents)) closeStaleConnections(agent);
    try {
      return await withRenewal(run);
    } catch (error) {
      const mayBeDisconnected = statusOf(error) === undefined && !(error instanceof StoreError);
      if (mayBeDisconnected) for (const agent of Object.values(agents)) closeIdleConnections(agent);
      throw storeErrorOf({ operation, key, bucket: options.bucket, prefix: options.prefix ?? '' }, error);
    }
  };

  const get: BundleStore['get'] = async (key, { ifNoneMatch, maxBytes, signal, onProgress } = {}) => {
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
      const report = (receivedBytes: number): void => onProgress?.(etag, receivedBytes / Math.max(1, length));
      // INVARIANT: on Node, the SDK's body is the response's stream.
      const reading = onProgress ? readWithProgress(body as IncomingMessage, report) : body.transformToByteArray();
      const bytes = await abortable<Uint8Array>(reading, abortSignal);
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
    const input = {
      ...place(key),
      Body: bytes,
      ContentType: 'application/octet-stream',
      ...checksumOf(options.bucket, bytes),
      ...options.encryption,
      ...condition,
    };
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

/**
 * Returns the checksum that a bucket with Object Lock demands. R2 and older servers know no other than MD5. A directory
 * bucket and its access points take none of that kind, and Node in FIPS mode cannot compute one.
 */
function checksumOf(bucket: string, bytes: Uint8Array): Pick<PutObjectRequest, 'ContentMD5'> {
  if (/--xa?-s3$/.test(bucket) || getFips()) return {};
  return { ContentMD5: createHash('md5').update(bytes).digest('base64') };
}
