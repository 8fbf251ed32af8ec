/** Machines and functions of a world that sign with, and trust, other keys than its first. */
import { createArchive } from '#fleet/operations/bundles/archive.ts';
import { withRemovedKeys } from '#fleet/project/removed-keys.ts';
import { createSigningKey, readSigningKey, signedStore, signersOf, withHead } from '#runtime/bundle';

export const newSigner = async () => readSigningKey(await createSigningKey());

/** A command's fleet with this `signer`, and these lists in postern.yaml. `bucket` can replace the world's. */
export function fleetWith(world, { signer, publicKeys, leakedKeys, bucket = world.bucket }, changes = {}) {
  const store = withRemovedKeys(signedStore(withHead(bucket, world.now), { trusted: publicKeys, signer }), leakedKeys);
  const hasPresentSignature = async (key) => {
    const { bytes } = await bucket.get(key);
    return !bytes || (await signersOf(key, bytes)).includes(signer.publicKey);
  };
  const project = { ...world.project, publicKeys, leakedKeys };
  return world.fleet({ project, store, archive: createArchive(store), signer, hasPresentSignature, ...changes });
}

/** Replaces the function by a new instance that trusts these keys. */
export function deploy(world, trusted, bucket = world.bucket) {
  world.app = world.startFunction({ store: signedStore(bucket, { trusted }) });
}
