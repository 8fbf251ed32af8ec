/** Which signatures a function demands of its store. */
import { type BundleStore, isDigestKey, isPublicKey, signedStore } from '#runtime/bundle';
import { readVariableText, SettingError } from './variables.ts';

/** The public keys in `POSTERN_PUBLIC_KEYS`, separated by commas. Throws when one is not valid. */
export function readPublicKeys(variables: object): readonly string[] {
  const keys = readVariableText(variables, 'POSTERN_PUBLIC_KEYS')
    .split(',')
    .map((key) => key.trim())
    .filter((key) => key !== '');
  if (!keys.every((key) => isPublicKey(key) || isDigestKey(key)))
    throw new SettingError('POSTERN_PUBLIC_KEYS must hold keys like `ed25519:…`, separated by commas');
  return keys;
}

/** A bucket whose documents must be signed. Throws when no key is configured: whoever writes to a bucket must not decide alone. */
export function trustedStore(store: BundleStore, variables: object): BundleStore {
  const trusted = readPublicKeys(variables);
  if (trusted.length === 0)
    throw new SettingError(
      'POSTERN_PUBLIC_KEYS must hold the public key that signs the bundles: `publicKeys` in postern.yaml',
    );
  return signedStore(store, { trusted });
}
