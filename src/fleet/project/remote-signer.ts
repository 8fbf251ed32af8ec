/**
 * A signing key that stays in a service. All that postern asks of the service is the Ed25519 signature of a short text,
 * and it checks each answer.
 */
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { isDigestKey, isSignedBy, type Signer, toBytes } from '#runtime/bundle';
import type { KeyService } from './key-service.ts';
import { KEY_CHANGE_GUIDE } from './removed-keys.ts';
import { signingCommand } from './signing-command.ts';

export type RemoteKey = { readonly address: string } | { readonly command: string };

/** No document and no secret has this text, so its signature gives nothing away. */
const KEY_CHECK = toBytes('postern key check');

/** A key is checked once in a run. A failure is not kept, so that a long-running command recovers. */
const checkedSigners = new WeakMap<Io['env'], Map<string, Signer>>();

/** Whether a `signingKey` is an address like `awskms:///alias/postern`, and not a file. */
export function isKeyAddress(text: string): boolean {
  return /^[a-z0-9]+:\/\//.test(text);
}

/**
 * Finds the service that signs; `undefined` for a key in PEM. POSTERN_SIGNING_KEY comes first, so that a second key can
 * sign in an outage. A command comes only from the environment, because a pull request can change postern.yaml.
 */
export function remoteKeyOf(signingKey: string, env: Io['env']): RemoteKey | undefined {
  const { POSTERN_SIGNING_KEY: given, POSTERN_SIGNING_COMMAND: command } = env;
  if (!given && command) return { command };

  const address = given ? given.trim() : signingKey;
  return isKeyAddress(address) ? { address } : undefined;
}

/** Throws `InputError` for an address that is not of AWS KMS. */
export async function openKeyService(key: RemoteKey, env: Io['env']): Promise<KeyService> {
  return 'command' in key ? signingCommand(key.command, env) : (await import('./aws-kms.ts')).awsKms(key.address);
}

/**
 * Returns the signer of a service, after a check that it is deterministic, and has one of `publicKeys`. Rejects with
 * `InputError`, or with `StoreError` `unavailable`.
 */
export async function openRemoteSigner(key: RemoteKey, publicKeys: readonly string[], env: Io['env']): Promise<Signer> {
  const signers = checkedSigners.get(env) ?? new Map<string, Signer>();
  checkedSigners.set(env, signers);
  const id = JSON.stringify([key, publicKeys]);
  const known = signers.get(id);
  if (known) return known;

  const service = await openKeyService(key, env);
  const publicKey = await identifyKey(service, publicKeys);
  if (publicKey === undefined) throw await unknownKeyError(key, service);

  const signer = verifyingSigner(service, publicKey);
  signers.set(id, signer);
  return signer;
}

/**
 * Lets the service sign a fixed text, and returns the one of `publicKeys` that verifies it. That also shows that this
 * machine may sign. Throws `InputError` if a second signature differs.
 */
export async function identifyKey(service: KeyService, publicKeys: readonly string[]): Promise<string | undefined> {
  const signature = new Uint8Array(await service.sign(KEY_CHECK));
  if (Buffer.compare(signature, await service.sign(KEY_CHECK)) !== 0)
    throw new InputError(
      `${service.name} is not deterministic: it gives two signatures for one text, so the clusters' tokens would change with each sync. Use an Ed25519 key that signs as RFC 8032 says`,
    );

  for (const publicKey of publicKeys.filter(isDigestKey))
    if (await isSignedBy(publicKey, signature, KEY_CHECK)) return publicKey;
  return undefined;
}

/** Verifies each signature, because an alias can move to another key at any time. */
function verifyingSigner(service: KeyService, publicKey: string): Signer {
  return {
    publicKey,
    async sign(bytes) {
      const signature = new Uint8Array(await service.sign(bytes));
      if (await isSignedBy(publicKey, signature, bytes)) return signature;
      throw new InputError(
        `${service.name} has made a signature that ${publicKey} does not verify, so that was not used. Check that it is still the same key`,
      );
    },
  };
}

async function unknownKeyError(key: RemoteKey, service: KeyService): Promise<InputError> {
  const publicKey = await service.publicKey?.().catch(() => undefined);
  const argument = 'address' in key ? key.address : '<file of its public key>';
  return new InputError(
    `${service.name}${publicKey ? ` (${publicKey})` : ''} is not one of \`publicKeys\` in postern.yaml. If it is a new key, run \`postern keys add ${argument}\`, and deploy the function (${KEY_CHANGE_GUIDE})`,
  );
}
