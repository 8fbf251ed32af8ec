/** The store as one cluster sees it: through the function's store routes, with signed requests (`bundle/signed-request.ts`). */

import { parseJson, stringAt } from '#engine/values';
import {
  ANSWER_HEADER,
  type BundleStore,
  checkedKey,
  checkSize,
  contentDigest,
  FOLDERS,
  fromEntityTag,
  MAX_RETIRED_KEYS,
  MAX_ROUTED_BYTES,
  type PutResult,
  RETIRED_HEADER,
  type Signer,
  STORE_PATH,
  StoreError,
  type StoreErrorCode,
  signatureHeaders,
  toEntityTag,
} from '#runtime/bundle';
import { isBrokenConnection, RETRIES, retryForStatus } from '#runtime/retry';
import { retryingStore, StoreUnavailable } from './retrying.ts';

type ResponseHead = Pick<Response, 'status' | 'headers'>;

export interface RouteCall {
  readonly method: 'GET' | 'PUT';
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array<ArrayBuffer>;
  readonly signal?: AbortSignal;
  /** Gets the share of the response's body that has come, first with the headers. It throws to refuse the rest. */
  readonly onProgress?: (head: ResponseHead, part: number | undefined) => void;
}

export interface FunctionStoreOptions {
  /** The address of the function, without a slash at its end. */
  readonly url: string;
  readonly cluster: string;
  /** The cluster's keys, the preferred one first. A request that the function refuses is sent again with the next. */
  readonly signers: () => Promise<readonly Signer[]>;
  /** Calls the function. Rejects when that does not answer in time. */
  readonly fetch: (url: string, call: RouteCall) => Promise<Response>;
  /** Milliseconds since the epoch. */
  readonly now?: () => number;
}

/** What the function's refusals mean. Any other status is `unavailable`. */
const CODES: Readonly<Record<number, StoreErrorCode>> = {
  400: 'invalid',
  401: 'denied',
  403: 'denied',
  404: 'denied',
  409: 'invalid',
  413: 'too-large',
};

/**
 * Creates a store that goes through the function's store routes. It reads and writes what `CLUSTER_RIGHTS` allows, and
 * rejects with `denied` for anything else, also for a listing.
 */
export function functionStore(options: FunctionStoreOptions): BundleStore {
  const { url, cluster, signers, fetch, now = Date.now } = options;
  /** The retired routings that were read last. Only they tell the function that this cluster may read their bundles. */
  let retired: readonly string[] = [];

  const send = async (key: string, call: RouteCall): Promise<Response> => {
    const path = `${STORE_PATH}/${cluster}/${checkedKey(key)}`;
    const parts = { method: call.method, path, headers: new Headers(call.headers) };
    for (const signer of await signers()) {
      const headers = { ...call.headers, ...(await signatureHeaders(parts, signer, now())) };
      const response = await fetch(`${url}${path}`, { ...call, headers });
      if (response.status !== 404) return response;
      await response.body?.cancel();
    }
    const causes = `\`postern sync\` has not published its key yet, it was removed, or the function is older than this version`;
    throw new StoreError(
      'denied',
      `${call.method.toLowerCase()} \`${key}\`: ${url} does not accept the key of the cluster \`${cluster}\` (404): ${causes}`,
    );
  };

  const guarded = async <T>(operation: string, key: string, run: () => Promise<T>): Promise<T> => {
    try {
      return await run();
    } catch (cause) {
      if (cause instanceof StoreError) throw cause;
      const why = cause instanceof Error ? cause.message : String(cause);
      const retry = isBrokenConnection(cause) ? { schedule: RETRIES.fault } : undefined;
      throw new StoreUnavailable(`${operation} \`${key}\`: the request to the function failed; ${why}`, retry, cause);
    }
  };

  const put = (key: string, body: Uint8Array<ArrayBuffer>, condition: RouteCall['headers']): Promise<PutResult> =>
    guarded('put', key, async () => {
      checkSize(key, body.byteLength, MAX_ROUTED_BYTES);
      const content = { 'content-type': 'application/octet-stream', 'content-digest': await contentDigest(body) };
      const response = await send(key, { method: 'PUT', headers: { ...condition, ...content }, body });
      if (isAnswer(response, 412)) return { kind: 'conflict' };
      const etag = fromEntityTag(response.headers.get('etag'));
      if (isAnswer(response, 204) && etag !== undefined) return { kind: 'stored', etag };
      throw await refusal('put', key, response);
    });

  return retryingStore({
    cluster,
    get: (key, { ifNoneMatch, maxBytes, signal, onProgress } = {}) =>
      guarded('get', key, async () => {
        const headers = {
          ...(ifNoneMatch !== undefined && { 'if-none-match': toEntityTag(ifNoneMatch) }),
          ...(key.startsWith(FOLDERS.bundles) && retired.length > 0 && { [RETIRED_HEADER]: retired.join(' ') }),
        };
        const report = (head: ResponseHead, part: number | undefined): void => {
          const arrivingEtag = fromEntityTag(head.headers.get('etag'));
          if (isAnswer(head, 200) && arrivingEtag !== undefined) onProgress?.(arrivingEtag, part);
        };

        const response = await send(key, { method: 'GET', headers, onProgress: report, ...(signal && { signal }) });
        if (isAnswer(response, 204)) return { kind: 'missing' };
        if (isAnswer(response, 304)) return { kind: 'unchanged' };
        const etag = fromEntityTag(response.headers.get('etag'));
        if (!isAnswer(response, 200) || etag === undefined) throw await refusal('get', key, response);
        const bytes = new Uint8Array(await response.arrayBuffer());
        checkSize(key, bytes.byteLength, maxBytes);
        if (key.startsWith(FOLDERS.retired)) retired = [...new Set([key, ...retired])].slice(0, MAX_RETIRED_KEYS);
        return { kind: 'object', bytes, etag };
      }),
    putIfAbsent: (key, bytes) => put(key, bytes, { 'if-none-match': '*' }),
    putIfMatch: (key, bytes, etag) => put(key, bytes, { 'if-match': toEntityTag(etag) }),
    list: (prefix) => Promise.reject(new StoreError('denied', `list \`${prefix}\`: a cluster may not list the store`)),
  });
}

function isAnswer({ status, headers }: ResponseHead, expected: number): boolean {
  return status === expected && headers.has(ANSWER_HEADER);
}

async function refusal(operation: string, key: string, response: Response): Promise<StoreError> {
  const { status } = response;
  const message = await response
    .text()
    .then((text) => stringAt(parseJson(text), 'message'))
    .catch(() => '');
  const why = message.replace(/^postern: /, '') || 'something else than the function answered';
  const text = `${operation} \`${key}\`: ${why} (${status})`;
  const code = CODES[status];
  if (code) return new StoreError(code, text);

  // The function's own 503 comes after its retries of the bucket. More of them here would multiply those.
  const isExhausted = status === 503 && message.startsWith('postern: ');
  return new StoreUnavailable(
    text,
    isExhausted ? undefined : retryForStatus(status, response.headers.get('retry-after')),
  );
}
