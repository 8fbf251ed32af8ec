/**
 * The head: one small object that changes BEFORE any channel or cluster document does. While it stays the same, one read tells a function
 * that all its documents are current. A writer that crashes after the head has only caused some reads.
 *
 * It has no signature. Whoever can write it can hold updates back, as with any other object of the bucket.
 */

import { timeSince } from '#engine/values';
import { retryAfterOf, withRetries } from '#runtime/retry';
import { toBytes } from './document.ts';
import { StoreError } from './errors.ts';
import { FOLDERS, HEAD_KEY } from './keys.ts';
import type { BundleStore, PutResult } from './store.ts';

/** Documents may change for so long after the head has. */
export const HEAD_SETTLE_MS = 60_000;
/** One change of the head announces the writes that begin within this time. */
const REUSE_MS = 10_000;
/** A head has about 60 bytes. */
const MAX_HEAD_BYTES = 1_024;
/** R2 takes one write a second to a key. */
const HEAD_RETRIES = { retries: 2, firstMs: 1_000, longestMs: 1_000 };

/** A store that changes the head before it writes a channel or a cluster document. If it cannot, the document is not written. */
export function withHead(store: BundleStore, now: () => number): BundleStore {
  let last: { readonly at: number; readonly done: Promise<void> } | undefined;

  /** Resolves to a time after which the head has changed. */
  const announce = async (): Promise<number> => {
    if (!last || timeSince(last.at, now()) > REUSE_MS) last = { at: now(), done: changeHead(store) };
    const { at, done } = last;
    await done.catch((error: unknown) => {
      last = undefined;
      throw error;
    });
    return at;
  };

  const write = async (key: string, put: () => Promise<PutResult>): Promise<PutResult> => {
    if (!key.startsWith(FOLDERS.channels) && !key.startsWith(FOLDERS.clusters)) return put();
    const at = await announce();
    try {
      return await put();
    } finally {
      // The write was slow, or the machine slept: functions may rely on the head again.
      if (timeSince(at, now()) > HEAD_SETTLE_MS / 2) await announce();
    }
  };

  return {
    ...store,
    putIfAbsent: (key, bytes) => write(key, () => store.putIfAbsent(key, bytes)),
    putIfMatch: (key, bytes, etag) => write(key, () => store.putIfMatch(key, bytes, etag)),
  };
}

/** Reads the id that the last writer gave the head. Empty if the store has no head, or a damaged one. Rejects with `StoreError`. */
export async function readHeadId(store: Pick<BundleStore, 'get'>, signal?: AbortSignal): Promise<string> {
  const got = await store.get(HEAD_KEY, { maxBytes: MAX_HEAD_BYTES, ...(signal && { signal }) });
  const text = got.kind === 'object' ? new TextDecoder().decode(got.bytes) : '';
  return /"id":"([\da-f-]{36})"/.exec(text)?.[1] ?? '';
}

/** A change by another writer is as good as our own. Rejects with `StoreError`. */
async function changeHead(store: BundleStore): Promise<void> {
  const readEtag = async (): Promise<string | undefined> => {
    const got = await store.get(HEAD_KEY);
    return got.kind === 'object' ? got.etag : undefined;
  };
  const etag = await readEtag();
  const bytes = toBytes(`${JSON.stringify({ head: 1, id: crypto.randomUUID() })}\n`);

  const write = async (): Promise<void> => {
    const put = await (etag === undefined
      ? store.putIfAbsent(HEAD_KEY, bytes)
      : store.putIfMatch(HEAD_KEY, bytes, etag));
    if (put.kind === 'stored' || (await readEtag()) !== etag) return;
    throw new StoreError('unavailable', `put \`${HEAD_KEY}\`: another write is under way`);
  };

  await withRetries(write, {
    afterError(error) {
      const isTransient = error instanceof StoreError && error.code === 'unavailable';
      return isTransient ? { schedule: HEAD_RETRIES, afterMs: retryAfterOf(error) } : undefined;
    },
  });
}
