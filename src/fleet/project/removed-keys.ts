/** What commands make of a document that only a removed key has signed. */
import pMap from 'p-map';
import {
  type BundleStore,
  digestKeyOf,
  isChannelKey,
  isUnsigned,
  prefixesFor,
  StoreError,
  signersOf,
} from '#runtime/bundle';

/** Where the manual has the steps that change the signing key. */
export const KEY_CHANGE_GUIDE = 'docs/operate/keys.md';

const REPAIR = `If you removed its key too early, add that key again with \`postern keys add <public key>\`, and run \`postern keys resign\` (${KEY_CHANGE_GUIDE}#a-key-was-removed-too-early)`;

/** Whether only commands write a signed document. The others are from clusters, which have their own keys. */
export function isFleetDocument(key: string): boolean {
  return !prefixesFor('create').some((prefix) => key.startsWith(prefix));
}

/** Whether `leakedKeys` has a public key. One that was imported into a service has two names, and leaks under both. */
export function isLeakedKey(
  { leakedKeys = [] }: { readonly leakedKeys?: readonly string[] | undefined },
  publicKey: string,
): boolean {
  return leakedKeys.map(digestKeyOf).includes(digestKeyOf(publicKey));
}

/** Whether one of `leakedKeys` has signed a document. `bytes` are as stored, with the signatures. */
export async function isLeaked(
  key: string,
  bytes: Uint8Array<ArrayBuffer>,
  leakedKeys: readonly string[],
): Promise<boolean> {
  return leakedKeys.length > 0 && (await signersOf(key, bytes)).some((signer) => leakedKeys.includes(signer));
}

/**
 * Wraps the project's signed store for the documents that it does not trust.
 *
 * If one of `leakedKeys` has signed such a document, it may be an attacker's, and counts as missing. So a sync writes it
 * anew from Git, as for a lost bucket. It stays in the store until that one write, and the function can serve it until
 * then. For any other document, the error says how to repair the store.
 */
export function withRemovedKeys(store: BundleStore, leakedKeys: readonly string[] = []): BundleStore {
  /** `undefined` unless a leaked key has signed the document. */
  const etagIfLeaked = async (key: string): Promise<string | undefined> => {
    if (leakedKeys.length === 0) return undefined;

    const got = await store.get(key, { isUnverified: true });
    return got.kind === 'object' && (await isLeaked(key, got.bytes, leakedKeys)) ? got.etag : undefined;
  };

  const get: BundleStore['get'] = async (key, options) => {
    try {
      return await store.get(key, options);
    } catch (error) {
      if (!(error instanceof StoreError && error.code === 'untrusted')) throw error;
      if (await etagIfLeaked(key)) return { kind: 'missing' };
      throw isFleetDocument(key) ? new StoreError('untrusted', `${error.message}. ${REPAIR}`, error) : error;
    }
  };

  const putIfAbsent: BundleStore['putIfAbsent'] = async (key, bytes) => {
    const put = await store.putIfAbsent(key, bytes);
    const etag = put.kind === 'conflict' && !isUnsigned(key) ? await etagIfLeaked(key) : undefined;
    return etag ? store.putIfMatch(key, bytes, etag) : put;
  };

  // Readers expect each listed channel to exist. They skip a listed cluster that is missing.
  const list: BundleStore['list'] = async (prefix) => {
    const isHidden = async (key: string): Promise<boolean> => isChannelKey(key) && Boolean(await etagIfLeaked(key));
    const keys = await store.list(prefix);
    const hidden = await pMap(keys, isHidden, { concurrency: 8 });
    return keys.filter((_, index) => !hidden[index]);
  };

  return leakedKeys.length === 0 ? { ...store, get } : { ...store, get, putIfAbsent, list };
}
