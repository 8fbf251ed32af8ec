/** Reads bundles from the store. */
import type { Bundle, BundleStore } from '#runtime/bundle';
import { BundleError, bundleKey, decodeBundle, MAX_BUNDLE_BYTES } from '#runtime/bundle';

export interface OpenBundle {
  readonly bundle: Bundle;
  readonly digest: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

/** The bundle of a digest. Rejects with `StoreError` or `BundleError`. */
export async function fetchBundle(store: BundleStore, digest: string): Promise<OpenBundle> {
  const got = await store.get(bundleKey(digest), { maxBytes: MAX_BUNDLE_BYTES });
  if (got.kind !== 'object') throw new BundleError('missing', `the store has no bundle ${digest}`);
  return { bundle: await decodeBundle(got.bytes, digest), digest, bytes: got.bytes };
}
