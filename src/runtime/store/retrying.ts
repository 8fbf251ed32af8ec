/** Retries for the stores behind a network. Each of them makes single attempts, and says which failures may pass. */
import { type BundleStore, type PutResult, StoreError } from '#runtime/bundle';
import { RETRIES, type Retry, type RetryOptions, withRetries } from '#runtime/retry';

/** A failure of one attempt. Without `retry` it is final. */
export class StoreUnavailable extends StoreError {
  readonly retry: Retry | undefined;
  /** What the server asked for, also for a caller that starts again later. */
  readonly retryAfterMs: number;

  constructor(message: string, retry: Retry | undefined, cause?: unknown) {
    super('unavailable', message, cause);
    this.retry = retry;
    this.retryAfterMs = retry?.afterMs ?? 0;
  }
}

/** A store that repeats the calls of `store` after a `StoreUnavailable`. A read's signal ends its retries. */
export function retryingStore(store: BundleStore, sleep?: RetryOptions<unknown>['sleep']): BundleStore {
  const { listEtags } = store;
  const options = { afterError: retryOf, sleep };

  const get: BundleStore['get'] = (key, getOptions) => {
    const attempt = () => getOptions?.aroundAttempt?.(store.get, key, getOptions) ?? store.get(key, getOptions);
    return withRetries(attempt, { ...options, signal: getOptions?.signal });
  };

  /** If only the response to a write was lost, its retry conflicts with the object of the first attempt. */
  const findOwnWrite = async (key: string, bytes: Uint8Array): Promise<PutResult> => {
    const stored = await get(key).catch((error: unknown) => {
      // A role that may write violations need not be allowed to read them.
      if (!(error instanceof StoreError && error.code === 'denied')) throw error;
    });
    const isOwn = stored?.kind === 'object' && equalBytes(stored.bytes, bytes);
    return isOwn ? { kind: 'stored', etag: stored.etag } : { kind: 'conflict' };
  };

  const put = async (key: string, bytes: Uint8Array, attempt: () => Promise<PutResult>): Promise<PutResult> => {
    let mayBeStored = false;
    const afterError = (error: unknown): Retry | undefined => {
      const retry = retryOf(error);
      mayBeStored ||= retry?.schedule !== RETRIES.throttle;
      return retry;
    };

    const result = await withRetries(attempt, { afterError, sleep });
    return result.kind === 'conflict' && mayBeStored ? findOwnWrite(key, bytes) : result;
  };

  return {
    ...store,
    get,
    putIfAbsent: (key, bytes) => put(key, bytes, () => store.putIfAbsent(key, bytes)),
    putIfMatch: (key, bytes, etag) => put(key, bytes, () => store.putIfMatch(key, bytes, etag)),
    list: (prefix) => withRetries(() => store.list(prefix), options),
    ...(listEtags && { listEtags: (prefix) => withRetries(() => listEtags(prefix), options) }),
  };
}

function retryOf(error: unknown): Retry | undefined {
  return error instanceof StoreUnavailable ? error.retry : undefined;
}

function equalBytes(left: Uint8Array, right: Uint8Array): boolean {
  return left.byteLength === right.byteLength && left.every((byte, index) => byte === right[index]);
}
