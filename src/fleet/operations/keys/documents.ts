/** Finds the signed documents of a store, and the keys that have signed them. */

import pMap from 'p-map';
import { FOLDERS, isChannelKey, isUnsigned, signersOf, waitKey } from '#runtime/bundle';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';

export interface SignedDocument {
  /** Its key in the store. */
  readonly path: string;
  /** The public keys with a valid signature, trusted or not. */
  readonly signers: readonly string[];
}

/** Each folder of the store, unless it is never signed. So a new kind of document is included by default. */
const SIGNED_FOLDERS = Object.values(FOLDERS).filter((folder) => !isUnsigned(folder));

/** The function writes up to 4,096 markers there, and has no key to sign them. */
const WAIT_MARKERS = waitKey('');

export function isRevision(path: string): boolean {
  return path.startsWith(FOLDERS.channels) && !isChannelKey(path);
}

/**
 * Reads each document in the signed folders. The copies of revisions come last, and only `withRevisions`, because a
 * channel can have thousands. Rejects with `StoreError`.
 */
export async function readSignedDocuments(
  { store, progress }: Fleet,
  withRevisions: boolean,
): Promise<readonly SignedDocument[]> {
  // The project's store hides what a leaked key has signed.
  const raw = store.unverified ?? store;
  const listed = (await pMap(SIGNED_FOLDERS, (folder) => raw.list(folder), IN_PARALLEL)).flat();
  const current = listed.filter((path) => !isRevision(path) && !path.startsWith(WAIT_MARKERS));
  const paths = withRevisions ? [...current, ...listed.filter(isRevision)] : current;

  const read = async (path: string, index: number): Promise<readonly SignedDocument[]> => {
    progress(`reading signatures: ${index + 1} of ${paths.length}`);
    const got = await store.get(path, { isUnverified: true });
    return got.kind === 'object' ? [{ path, signers: await signersOf(path, got.bytes) }] : [];
  };
  return (await pMap(paths, read, IN_PARALLEL)).flat();
}
