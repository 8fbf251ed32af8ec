/** A store in a Cloudflare R2 bucket, through the Worker's binding. */

import { abortable, type BundleStore, checkedKey, checkSize, type GetOptions, StoreError } from '#runtime/bundle';
import { type Retry, retryForStatus } from '#runtime/retry';
import { retryingStore, StoreUnavailable } from './retrying.ts';

/** The part of Cloudflare's `R2Bucket` that postern uses. */
export interface R2BucketLike {
  get(key: string, options?: { onlyIf?: R2Condition }): Promise<R2ObjectLike | null>;
  put(key: string, value: Uint8Array, options?: { onlyIf?: R2Condition }): Promise<{ readonly etag: string } | null>;
  list(options: { prefix: string; cursor?: string }): Promise<R2PageLike>;
}

/** The cursor leads to the next page. */
interface R2PageLike {
  readonly objects: readonly { readonly key: string; readonly etag: string }[];
  readonly cursor?: string;
}

interface R2Condition {
  etagMatches?: string;
  etagDoesNotMatch?: string;
}

/** Without a body, the condition did not hold. */
interface R2ObjectLike {
  readonly etag: string;
  readonly size: number;
  arrayBuffer?(): Promise<ArrayBuffer>;
  readonly body?: ByteStream | undefined;
  /** The store Worker has this in place of `body`. */
  openBody?(): Promise<ByteStream | undefined>;
}

type R2BodyLike = R2ObjectLike & Required<Pick<R2ObjectLike, 'arrayBuffer'>>;

/** The part of `ReadableStream` that postern uses. A user's program can have Cloudflare's type for it, or Node's. */
interface ByteStream {
  getReader(): {
    read(): Promise<{ readonly done: boolean; readonly value?: Uint8Array | undefined }>;
    cancel(): Promise<void>;
  };
}

/** The store in a bucket; `undefined` when the Worker has no such binding. R2 is strongly consistent: the next read sees a write. */
export function r2Store(bound: R2BucketLike | undefined, sleep?: (milliseconds: number) => Promise<void>): BundleStore {
  const bucket = bound ?? UNBOUND;
  const put = (key: string, bytes: Uint8Array<ArrayBuffer>, onlyIf: R2Condition) =>
    guarded('put', key, async () => {
      const object = await bucket.put(checkedKey(key), bytes, { onlyIf });
      return object ? { kind: 'stored' as const, etag: object.etag } : { kind: 'conflict' as const };
    });

  const listEtags = (prefix: string): Promise<ReadonlyMap<string, string>> =>
    guarded('list', prefix, async () => {
      const etags = new Map<string, string>();
      let cursor: string | undefined;
      do {
        const page = await bucket.list({ prefix, ...(cursor ? { cursor } : {}) });
        for (const { key, etag } of page.objects) etags.set(key, etag);
        cursor = page.cursor;
      } while (cursor);
      return etags;
    });

  const singleAttempts: BundleStore = {
    get: (key, options = {}) =>
      guarded('get', key, async () => {
        const condition =
          options.ifNoneMatch === undefined ? {} : { onlyIf: { etagDoesNotMatch: options.ifNoneMatch } };
        const object = await abortable(bucket.get(checkedKey(key), condition), options.signal);
        if (!object) return { kind: 'missing' };

        try {
          if (!hasBody(object)) return { kind: 'unchanged' };
          checkSize(key, object.size, options.maxBytes);
          return { kind: 'object', bytes: await readObject(object, options), etag: object.etag };
        } finally {
          release(object);
        }
      }),
    putIfAbsent: (key, bytes) => put(key, bytes, { etagDoesNotMatch: '*' }),
    putIfMatch: (key, bytes, etag) => put(key, bytes, { etagMatches: etag }),
    list: async (prefix) => [...(await listEtags(prefix)).keys()],
    listEtags,
  };
  return retryingStore(singleAttempts, sleep);
}

function hasBody(object: R2ObjectLike): object is R2BodyLike {
  return object.arrayBuffer !== undefined;
}

/** Reads an object's body. With `onProgress`, it reads in chunks if the binding has a stream. */
async function readObject(object: R2BodyLike, { onProgress, signal }: GetOptions): Promise<Uint8Array<ArrayBuffer>> {
  const { etag, size } = object;
  let reader: ReturnType<ByteStream['getReader']> | undefined;

  try {
    // Report before the store Worker is asked for its stream, because that begins to send at once.
    reader = onProgress && object.body?.getReader();
    onProgress?.(etag, reader || object.openBody ? 0 : undefined);
    if (onProgress && object.openBody) reader = (await abortable(object.openBody(), signal))?.getReader();
    if (!reader) return new Uint8Array(await abortable(object.arrayBuffer(), signal));

    const bytes = new Uint8Array(size);
    for (let received = 0; ; ) {
      const { value: chunk } = await abortable(reader.read(), signal);
      if (!chunk && received === size) return bytes;
      if (!chunk) throw new Error('the response was cut short');

      bytes.set(chunk, received);
      received += chunk.byteLength;
      onProgress?.(etag, received / size);
    }
  } finally {
    reader?.cancel().catch(() => undefined);
  }
}

function noBinding(operation: string, key: string): never {
  const why = 'the Worker has no R2 bucket with the binding `BUNDLES`: add it to wrangler.toml, and deploy again';
  throw new StoreError('denied', `${operation} \`${key}\`: ${why}`);
}

const UNBOUND: R2BucketLike = {
  get: (key) => noBinding('get', key),
  put: (key) => noBinding('put', key),
  list: ({ prefix }) => noBinding('list', prefix),
};

async function guarded<T>(operation: string, key: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (cause) {
    if (cause instanceof StoreError) throw cause;
    const message = cause instanceof Error ? cause.message : String(cause);
    // R2 ends its messages with its error code.
    const [suffix = '', code] = / \((\d+)\)$/.exec(message) ?? [];
    const text = `${operation} \`${key}\`: the request to R2 failed${suffix}; ${message}`;
    throw new StoreUnavailable(text, retryFor(Number(code ?? 0)), cause);
  }
}

/**
 * The HTTP status of the errors that can pass, by their code (https://developers.cloudflare.com/r2/api/error-codes/).
 * An error without a code did not come from R2 itself, such as "Network connection lost."
 */
const TRANSIENT_STATUSES: Readonly<Record<number, number>> = { 0: 502, 10001: 500, 10043: 503, 10058: 429 };

function retryFor(code: number): Retry | undefined {
  const status = TRANSIENT_STATUSES[code];
  return status === undefined ? undefined : retryForStatus(status);
}

/** What the store Worker returns holds a reference into that Worker. The runtime warns of one that is not disposed. */
function release(object: R2ObjectLike): void {
  // INVARIANT: workerd and Node have this symbol, though the types of ES2023 do not.
  const dispose: unknown = Reflect.get(object, Reflect.get(Symbol, 'dispose'));
  if (typeof dispose === 'function') dispose.call(object);
}
