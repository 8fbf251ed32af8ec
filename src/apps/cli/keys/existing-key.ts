/** Finds the public key of what somebody gives to `postern keys add`, and checks a key in a service. */

import { readOptionalText } from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { identifyKey, isKeyAddress, type KeyService, openKeyService, publicKeyOf } from '#fleet/project';
import { digestKeyOf, isDigestKey, isPublicKey } from '#runtime/bundle';
import { GUIDES } from './steps.ts';

export interface NewKey {
  readonly publicKey: string;
  /** Where the manual goes on for such a key. */
  readonly nextStep: string;
}

/**
 * `given` is the address of a key in AWS KMS, a public key, or a file with the public key of POSTERN_SIGNING_COMMAND.
 * Rejects with `InputError`, or with `StoreError` if KMS does not answer.
 */
export async function existingKey(given: string, { env }: Io): Promise<NewKey> {
  // Its private half need not be at hand, as for a key that was removed too early.
  if (isPublicKey(given) || isDigestKey(given))
    return {
      publicKey: given,
      nextStep: `follow ${GUIDES.removedTooEarly} from step 3, or for a new key ${GUIDES.rotation} from step 2`,
    };

  if (isKeyAddress(given)) {
    const service = await openKeyService({ address: given }, env);
    const publicKey = await checkedKey(service, (await service.publicKey?.()) ?? '');
    return { publicKey, nextStep: `follow ${GUIDES.kms} from step 3, which deploys the function` };
  }

  // The argument is not quoted, because it could be a private key.
  const inFile = keyIn(readOptionalText(given)?.trim() ?? '');
  if (!isPublicKey(inFile))
    throw new InputError(
      'give nothing to make a new key, or an existing one: an address like awskms:///alias/postern, a public key like `ed25519:…`, or a file with an Ed25519 public key in PEM or base64',
    );

  const command = env['POSTERN_SIGNING_COMMAND'];
  if (!command) throw new InputError(`set POSTERN_SIGNING_COMMAND to the command that signs with the key of ${given}`);

  const publicKey = await checkedKey(await openKeyService({ command }, env), digestKeyOf(inFile));
  return { publicKey, nextStep: `follow ${GUIDES.command} from step 4, which deploys the function` };
}

/** Reads a public key in PEM, or as its 32 bytes in base64, which is how Vault prints it. */
function keyIn(text: string): string {
  return /^[\w+/]{43}=$/.test(text)
    ? `ed25519:${Buffer.from(text, 'base64').toString('base64url')}`
    : publicKeyOf(text);
}

async function checkedKey(service: KeyService, publicKey: string): Promise<string> {
  if (await identifyKey(service, [publicKey])) return publicKey;
  throw new InputError(`${service.name} makes signatures that ${publicKey} does not verify, so nothing was changed`);
}
