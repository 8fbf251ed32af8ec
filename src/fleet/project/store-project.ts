/** A store that a flag names. There may be no `postern.yaml`. */
import { resolve } from 'node:path';
import { type Io, shellCommand } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { readSigningKey } from '#runtime/bundle';
import { findProject, isAddress, loadProject, type Project } from './project.ts';
import { openKeyService, remoteKeyOf } from './remote-signer.ts';

/**
 * The project of the working folder, if that has this store. Otherwise one that trusts the keys in `POSTERN_PUBLIC_KEYS` and
 * `POSTERN_SIGNING_KEY`. Throws `InputError`.
 */
export async function projectOfStore(address: string, folder: string | undefined, { env }: Io): Promise<Project> {
  const store = isAddress(address) ? address : resolve(address);
  const near = (await findProject(folder)) === undefined ? undefined : await loadProject(folder);
  if (near?.store === store) return near;
  const ownKey = await publicSigningKey(env);
  const publicKeys = [...(env['POSTERN_PUBLIC_KEYS']?.match(/[^\s,]+/g) ?? []), ...(ownKey ? [ownKey] : [])];
  if (isAddress(store) && publicKeys.length === 0)
    throw new InputError(
      `a bucket must be signed, and there is no key. For a new bucket, \`${shellCommand(['postern', 'init', 'admission', '--store', store])}\` makes one; then add \`--project admission\` (docs/deploy/step-by-step.md). If you have a key, set POSTERN_SIGNING_KEY, or POSTERN_PUBLIC_KEYS only to read`,
    );
  return { folder: resolve('.'), store, channel: 'stable', policies: [], publicKeys, signingKey: '', clusters: {} };
}

/** The public half of the signing key in the environment. That of a command must be in `POSTERN_PUBLIC_KEYS`. */
async function publicSigningKey(env: Io['env']): Promise<string | undefined> {
  const remote = remoteKeyOf('', env);
  if (remote) {
    // A reader may lack the permission for KMS, and then goes by `POSTERN_PUBLIC_KEYS`.
    const service = await openKeyService(remote, env);
    return service
      .publicKey?.()
      .catch((error: unknown) => (env['POSTERN_PUBLIC_KEYS'] ? undefined : Promise.reject(error)));
  }

  const signer = await readSigningKey(env['POSTERN_SIGNING_KEY'] ?? '').catch(() => {
    if (env['POSTERN_SIGNING_KEY']) throw new InputError('POSTERN_SIGNING_KEY is not an Ed25519 key in PEM form');
  });
  return signer?.publicKey;
}
