/** The object store for bundles: the few operations that postern needs, each with a condition. */
import { StoreError } from './errors.ts';

export interface GetOptions {
  /** The etag of a copy that the caller has. When it is still current, the result is `unchanged`. */
  readonly ifNoneMatch?: string;
  /** Larger objects are a `too-large` error, before all bytes are read where the store allows that. */
  readonly maxBytes?: number;
  readonly signal?: AbortSignal;
  /** Public keys whose signature is enough for this object, besides those of the store. */
  readonly trusted?: readonly string[];
  /** Returns the object as it is stored, without a check of its signature: for a caller that replaces it. */
  readonly isUnverified?: boolean;
  /** How long to wait before an object from the function's reserve will do. It also does when the store fails. */
  readonly reserveAfterMs?: number;
  /**
   * A store behind a network calls this when an object's headers have come, and after each chunk. `part` is the share
   * that has come, from 0 to 1, if the store can tell. To end the download, throw a `StoreError`.
   */
  readonly onProgress?: (etag: string, part: number | undefined) => void;
  /** A store behind a network calls this for each try, with the function that sends one request. */
  readonly aroundAttempt?: (attempt: BundleStore['get'], key: string, options: GetOptions) => Promise<GetResult>;
}

export type GetResult =
  | {
      readonly kind: 'object';
      readonly bytes: Uint8Array<ArrayBuffer>;
      /** Empty for an object from the reserve. */
      readonly etag: string;
      /** Why the object is from the reserve, and its time in milliseconds since the epoch. */
      readonly reserve?: { readonly time: number; readonly failure: string };
    }
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'missing' };

export type PutResult =
  | { readonly kind: 'stored'; readonly etag: string }
  /** The condition does not hold: the key exists (`putIfAbsent`), or it is missing or has another etag (`putIfMatch`). */
  | { readonly kind: 'conflict' };

/**
 * An object store. An etag is opaque and changes with the bytes. Methods reject with `StoreError` only. A reader sees a write
 * completely or not at all. Of several writers with the same condition, exactly one gets `stored`.
 */
export interface BundleStore {
  get(key: string, options?: GetOptions): Promise<GetResult>;
  putIfAbsent(key: string, bytes: Uint8Array<ArrayBuffer>): Promise<PutResult>;
  putIfMatch(key: string, bytes: Uint8Array<ArrayBuffer>, etag: string): Promise<PutResult>;
  /** The keys that begin with a prefix, sorted. */
  list(prefix: string): Promise<readonly string[]>;
  /** The same keys with their etags, where a listing has them. It shows every write that ended before it began. */
  readonly listEtags?: (prefix: string) => Promise<ReadonlyMap<string, string | undefined>>;
  /** The store beneath one that checks signatures. It returns documents with their signatures. */
  readonly unverified?: BundleStore;
  /** The public keys that a store which checks signatures accepts for every document. */
  readonly trusted?: readonly string[];
  /** The name of a cluster, if this store has only what that cluster may read. */
  readonly cluster?: string;
}

const KEY = /^[a-z0-9][a-z0-9._-]*(?:\/[a-z0-9][a-z0-9._-]*)*$/;

/**
 * Returns a valid key: lower-case segments between single slashes, none of which starts with a dot, 512 characters at most. Every
 * store calls this first, so that no key leaves its folder or prefix. Throws `StoreError`.
 */
export function checkedKey(key: string): string {
  if (key.length > 512 || !KEY.test(key)) throw new StoreError('invalid', `invalid key \`${key.slice(0, 80)}\``);
  return key;
}

/** Throws `StoreError` when a size is above the limit. */
export function checkSize(key: string, size: number, maxBytes: number | undefined): void {
  if (maxBytes !== undefined && size > maxBytes) {
    throw new StoreError('too-large', `\`${key}\` has ${size} bytes, more than the ${maxBytes} allowed`);
  }
}

/** Waits for work that does not watch the signal itself. Rejects with the signal's reason if that comes first. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return promise;
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    if (signal.aborted) abort();
    else signal.addEventListener('abort', abort, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
