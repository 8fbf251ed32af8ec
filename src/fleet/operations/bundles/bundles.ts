/** Reads bundles from the store. */
import { type Bundle, BundleError, type BundleStore, bundleKey, decodeBundle, MAX_BUNDLE_BYTES } from '#runtime/bundle';

/** A decoded bundle, with its gzipped bytes as the store has them. */
export interface OpenBundle {
  readonly bundle: Bundle;
  readonly digest: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

/**
 * Fetches a bundle, checks it against its digest, and decodes it. It has no cache: `Archive.policies` has one.
 *
 * Rejects with `BundleError` if the bundle is missing or damaged, and with `StoreError` if the store fails. Callers
 * rely on that difference: `unlessLost` goes on after the first, and not after the second.
 */
export async function fetchBundle(store: BundleStore, digest: string): Promise<OpenBundle> {
  const got = await store.get(bundleKey(digest), { maxBytes: MAX_BUNDLE_BYTES });
  if (got.kind !== 'object') throw new BundleError('missing', `the store has no bundle ${digest}`);

  const bundle = await decodeBundle(got.bytes, digest).catch((error: unknown) => {
    const isDamaged = error instanceof BundleError && error.code === 'digest-mismatch';
    throw isDamaged ? new BundleError(error.code, `the bundle ${digest} is damaged`, error) : error;
  });
  return { bundle, digest, bytes: got.bytes };
}

/** Whether an error says that a bundle or a routing is missing or damaged. */
export function isLostObject(error: Error): boolean {
  return error instanceof BundleError && ['missing', 'digest-mismatch'].includes(error.code);
}
