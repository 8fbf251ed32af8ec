/**
 * Signs the documents of a store that has no signatures. They are signed as they are, so the user must
 * trust what the store holds.
 */

import { InputError } from '#engine/diagnostics';
import { type BundleStore, FOLDERS, type GetResult } from '#runtime/bundle';
import type { Fleet } from '../fleet.ts';
import { throughGate } from './gate.ts';

/** How a signed document begins, as `signedStore` in `#runtime/bundle` writes it. */
const SIGNED = '{"signatures":';

/**
 * Signs each unsigned snapshot, cluster and channel, and returns their keys in the store. A document that has a
 * signature is left alone, valid or not, so it is safe to repeat. Throws `InputError`.
 */
export async function signStore(fleet: Fleet): Promise<readonly string[]> {
  const { store, project } = fleet;
  if (project.publicKeys.length === 0)
    throw new InputError('postern.yaml has no `publicKeys`; `postern init` makes a project with keys');

  const unsigned: string[] = [];
  for (const folder of [FOLDERS.facts, FOLDERS.clusters, FOLDERS.channels])
    for (const key of await store.list(folder)) if (await readUnsigned(store, key)) unsigned.push(key);

  // No key has signed these documents, so none of them shows that the function trusts this one.
  const withNewKey = { ...fleet, hasPresentSignature: async () => false };
  return throughGate(withNewKey, { way: 'sign', command: 'verify', replaces: unsigned }, async () => {
    for (const key of unsigned) {
      const got = await readUnsigned(store, key);
      // The project's store signs what is written to it, so writing the same bytes back adds the signature.
      if (!got || (await store.putIfMatch(key, got.bytes, got.etag)).kind === 'conflict')
        throw new InputError(`somebody else changed \`${key}\` at the same time; try again`);
    }
    return unsigned;
  });
}

/** Reads a document as it is stored. `undefined` if it is missing, or has a signature. */
async function readUnsigned(store: BundleStore, key: string): Promise<(GetResult & { kind: 'object' }) | undefined> {
  const got = await store.get(key, { isUnverified: true });
  if (got.kind !== 'object') return undefined;
  return new TextDecoder().decode(got.bytes.subarray(0, SIGNED.length)) === SIGNED ? undefined : got;
}
