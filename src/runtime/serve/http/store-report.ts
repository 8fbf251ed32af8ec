/** What `/formats` says about the function's store, so that a command can tell whether its writes arrive. */
import { timeSince } from '#engine/values';
import { type BundleStore, readHeadId } from '#runtime/bundle';

export interface StoreReport {
  /** The public keys whose signatures the function accepts. Absent if it checks none. */
  readonly keys?: readonly string[] | undefined;
  /** The id in the store's `head.json`, or empty if it has none. Absent if it was not asked for, or is not known. */
  readonly head?: string | undefined;
}

/** The route needs no token, so its callers together cause only one read in this time. */
const REREAD_MS = 1_000;
const READ_TIMEOUT_MS = 3_000;

/** Returns a function that makes the report. It reads the store only for `withHead`, and never rejects. */
export function createStoreReport(store: BundleStore, now: () => number): (withHead: boolean) => Promise<StoreReport> {
  const keys = store.trusted;
  // On Workers, requests must not share a promise. So one that arrives during a read gets no id.
  let lastRead: { readonly startedAt: number; id?: string | undefined } | undefined;

  return async (withHead) => {
    if (!withHead) return { keys };
    if (lastRead && timeSince(lastRead.startedAt, now()) < REREAD_MS) return { keys, head: lastRead.id };

    const read: typeof lastRead = { startedAt: now() };
    lastRead = read;
    read.id = await readHeadId(store, AbortSignal.timeout(READ_TIMEOUT_MS)).catch(() => undefined);
    return { keys, head: read.id };
  };
}
