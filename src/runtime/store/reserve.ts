/**
 * The reserve: the state of the store at the time of a deployment. It comes with the function, for an instance that starts while the store
 * fails. Signatures and digests are checked as those of the store.
 */
import { type BundleStore, FOLDERS, fromBase64, StoreError, type StoreErrorCode } from '#runtime/bundle';

export interface Reserve {
  /** When the store was read, RFC 3339. */
  readonly time: string;
  /** Objects by their keys, in base64. */
  readonly objects: Readonly<Record<string, string>>;
}

/** Credentials that no longer count are an outage too. */
const OUTAGES: readonly string[] = ['unavailable', 'denied'] satisfies readonly StoreErrorCode[];

/**
 * A store with a reserve. Bundles come from there, because their names are their digests. Other objects only do when the store does not
 * answer, and when the reader accepts them.
 */
export function withReserve(store: BundleStore, { time, objects }: Reserve): BundleStore {
  return {
    ...store,
    async get(key, options = {}) {
      const text = Object.hasOwn(objects, key) ? objects[key] : undefined;
      if (text === undefined) return store.get(key, options);
      if (key.startsWith(FOLDERS.bundles)) return { kind: 'object', bytes: fromBase64(text), etag: '' };

      const { signal, reserveAfterMs } = options;
      if (reserveAfterMs === undefined) return store.get(key, options);

      const patience = AbortSignal.timeout(Math.max(1, Math.floor(reserveAfterMs)));
      try {
        return await store.get(key, { ...options, signal: signal ? AbortSignal.any([signal, patience]) : patience });
      } catch (error) {
        if (!(error instanceof StoreError) || !OUTAGES.includes(error.code)) throw error;
        const reserve = { time: Date.parse(time), failure: error.message };
        return { kind: 'object', bytes: fromBase64(text), etag: '', reserve };
      }
    },
  };
}
