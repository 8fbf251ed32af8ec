/**
 * A store behind a REST API that takes bearer tokens: Google Cloud Storage or Azure Blob Storage.
 *
 * The vendors' libraries do the login, but not these three requests: their current storage libraries need Node 22, and
 * postern's deadlines, retries and proxy would have to be fitted into each.
 */
import { abortable, type BundleStore, checkedKey, checkSize, type GetResult, type PutResult } from '#runtime/bundle';
import { retryingStore } from '../retrying.ts';
import { loginError, responseError, type StoreCall, transferError } from './errors.ts';
import type { StoreProtocol } from './protocol.ts';
import { createTokenCache, type Login } from './token-cache.ts';
import { type RestRequest, type RestResponse, type TransferLimits, transfer } from './transfer.ts';

export interface RestStoreOptions {
  readonly protocol: StoreProtocol;
  readonly login: Login;
  /** Key prefix in the bucket, without a slash at its end. */
  readonly prefix: string;
  /** Milliseconds for one attempt. A body gets more, by its size. */
  readonly timeoutMs?: number;
  /** Waits before a retry. */
  readonly sleep?: (milliseconds: number) => Promise<void>;
}

interface Attempt<Result> extends StoreCall {
  readonly request: RestRequest;
  readonly maxBytes?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: TransferLimits['onProgress'];
  /** `undefined` for a response that is a failure. */
  readonly read: (response: RestResponse) => Result | undefined;
}

/** The services' own errors have a few hundred bytes. */
const MAX_ERROR_BYTES = 2 ** 20;

export function restStore(options: RestStoreOptions): BundleStore {
  const { protocol } = options;
  const root = options.prefix === '' ? '' : `${options.prefix}/`;
  const attempt = createAttempts(options);

  const isEtag = (text = ''): boolean => protocol.etagPattern.test(text);
  const checkedEtag = (etag: string): string => {
    if (!isEtag(etag)) throw new Error('the response has no etag');
    return etag;
  };

  const get: BundleStore['get'] = async (key, { ifNoneMatch, maxBytes, signal, onProgress } = {}) => {
    const request = protocol.getRequest(root + checkedKey(key), isEtag(ifNoneMatch) ? ifNoneMatch : undefined);

    const read = (response: RestResponse): GetResult | undefined => {
      if (response.status === 304) return { kind: 'unchanged' };
      if (response.status !== 200)
        return protocol.parseFailure(response).kind === 'missing-object' ? { kind: 'missing' } : undefined;

      const etag = checkedEtag(protocol.etagOfGet(response));
      if (etag === ifNoneMatch) return { kind: 'unchanged' };
      return { kind: 'object', bytes: new Uint8Array(response.body), etag };
    };
    const report: TransferLimits['onProgress'] = (head, part) => {
      if (head.status === 200) onProgress?.(checkedEtag(protocol.etagOfGet(head)), part);
    };
    return attempt({ operation: 'get', key, request, maxBytes, signal, onProgress: report, read });
  };

  const put = async (key: string, bytes: Uint8Array, ifMatch?: string): Promise<PutResult> => {
    const request = protocol.putRequest(root + checkedKey(key), bytes, ifMatch);
    const isReplacement = ifMatch !== undefined;
    // The service would take the empty etag of a reserve's object for no condition.
    if (isReplacement && !isEtag(ifMatch)) return { kind: 'conflict' };

    const read = (response: RestResponse): PutResult | undefined => {
      if (response.status < 300) return { kind: 'stored', etag: checkedEtag(protocol.etagOfPut(response)) };

      const { kind } = protocol.parseFailure(response);
      return kind === 'conflict' || (isReplacement && kind === 'missing-object') ? { kind: 'conflict' } : undefined;
    };
    return attempt({ operation: 'put', key, request, read });
  };

  const listEtags = async (prefix: string): Promise<ReadonlyMap<string, string>> => {
    const read = (response: RestResponse) => (response.status === 200 ? protocol.parseListing(response) : undefined);
    const etags = new Map<string, string>();

    let cursor = '';
    do {
      const request = protocol.listRequest(root + prefix, cursor);
      const page = await attempt({ operation: 'list', key: prefix, request, read });
      // The cloud's console makes a folder as an empty object whose name ends with a slash.
      for (const { name, etag } of page.objects) if (!name.endsWith('/')) etags.set(name.slice(root.length), etag);
      cursor = page.cursor;
    } while (cursor !== '');

    return etags;
  };

  const list = async (prefix: string): Promise<string[]> => [...(await listEtags(prefix)).keys()].sort();
  return retryingStore({ get, putIfAbsent: put, putIfMatch: put, list, listEtags }, options.sleep);
}

/** Returns a function that signs in, sends one request and reads its response. It rejects only with `StoreError`. */
function createAttempts({ protocol, login, timeoutMs = 3_000 }: RestStoreOptions) {
  const tokens = createTokenCache(login);

  return async <Result>(attempt: Attempt<Result>): Promise<Result> => {
    const { request, maxBytes, signal, onProgress, read, ...call } = attempt;
    const limitSize = (status: number, bytes: number): void => {
      if (status === 200) checkSize(call.key, bytes, maxBytes);
      if (status >= 400 && bytes > MAX_ERROR_BYTES) throw new Error(`the response ${status} is too long`);
    };

    try {
      const signingIn = tokens.get().catch((cause: unknown) => Promise.reject(loginError(protocol, call, cause)));
      const headers = { ...request.headers, authorization: `Bearer ${await abortable(signingIn, signal)}` };

      const response = await transfer({ ...request, headers }, { timeoutMs, signal, onProgress, checkSize: limitSize });
      if (response.status === 401) tokens.clear();
      if (response.status === 403) tokens.doubt();

      const result = read(response);
      if (result === undefined) throw responseError(protocol, call, response);
      return result;
    } catch (cause) {
      throw transferError(protocol, call, cause);
    }
  };
}
