/** The secrets of a new project. Those that an interrupted run has made stay. */
import { createPublicKey } from 'node:crypto';
import { InputError } from '#engine/diagnostics';
import { newToken, tokenDigest } from '#fleet/operations';
import { SECRETS } from '#fleet/project';
import { createSealingKey, createSigningKey, readSigningKey } from '#runtime/bundle';
import { writeNew } from './disk.ts';

interface PublicHalves {
  readonly publicKeys: string;
  readonly statusDigests: string;
  readonly sealingKey: string | undefined;
}

/** Writes the project's missing keys and status token, and returns their public halves. Throws `InputError`. */
export async function writeKeys(folder: string, unseals: boolean): Promise<PublicHalves> {
  const secret = (name: string, text: string): Promise<string> => writeNew(folder, `${SECRETS}/${name}`, text);

  const signingKey = await secret('signing-key.pem', await createSigningKey());
  const { publicKey: publicKeys } = await readSigningKey(signingKey).catch(() => notKey('signing-key.pem'));
  const statusDigests = tokenDigest((await secret('status-token', `${newToken()}\n`)).trim());
  const sealingKey = unseals
    ? sealingKeyOf(await secret('unsealing-key.pem', (await createSealingKey()).privateKey))
    : undefined;

  return { publicKeys, statusDigests, sealingKey };
}

/** The names that the certificate of a server at `url` must have. */
export function requiredHostsOf(url: string): readonly string[] {
  const host = new URL(url).hostname.replace(/^\[|\]$/g, '');
  // The API server expects the short name of a Service.
  return [...new Set([host, host.replace(/\.svc\..*/, '.svc'), 'localhost', '127.0.0.1'])];
}

/** An uncompressed P-256 point, with which the DER form of a public key ends. */
const POINT_BYTES = 65;

function sealingKeyOf(privateKey: string): string {
  try {
    const der = createPublicKey(privateKey).export({ type: 'spki', format: 'der' });
    return `p256:${der.subarray(-POINT_BYTES).toString('base64')}`;
  } catch {
    return notKey('unsealing-key.pem');
  }
}

function notKey(name: string): never {
  throw new InputError(`${SECRETS}/${name} is there already, and is not a key of postern: move it away`);
}
