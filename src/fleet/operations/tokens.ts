/**
 * The secrets of clusters. They are derived from the signing key, which could make new ones anyway. So a command that
 * is repeated, or runs on another machine, gets the same secrets, and nothing else has to be kept.
 *
 * The texts that are signed, such as `token <cluster> <salt>`, and the lengths of the results must never change. A
 * command could no longer derive the secrets that clusters already have.
 */
import { createHash, randomBytes } from 'node:crypto';
import { type Signer, toBytes, toPem } from '#runtime/bundle';

/** A secret for a URL: 192 random bits. Paths of Services allow no capital letters. */
export function newToken(): string {
  return randomBytes(24).toString('hex');
}

/**
 * Returns `sha256-<hex>`, the form in which a cluster's document stores a token. The function, and the Helm template of
 * diff/files.ts, compute the same.
 */
export function tokenDigest(token: string): string {
  return `sha256-${createHash('sha256').update(token).digest('hex')}`;
}

/** Derives the token in the URLs of a cluster's webhooks. A rotation gets a new token by choosing a new `salt`. */
export async function derivedToken(signer: Signer | undefined, cluster: string, salt: string): Promise<string> {
  return (await derive(signer, `token ${cluster} ${salt}`)).subarray(0, 24).toString('hex');
}

/** The bearer token with which the command probes from outside a cluster's source ranges. */
export async function derivedProbeToken(signer: Signer | undefined, cluster: string, salt: string): Promise<string> {
  return (await derive(signer, `probe ${cluster} ${salt}`)).toString('hex');
}

/**
 * Derives the token with which the command probes the function for a joined cluster, whose own token it may not know.
 */
export async function derivedCallerToken(signer: Signer | undefined, cluster: string, salt: string): Promise<string> {
  return (await derive(signer, `caller ${cluster} ${salt}`)).subarray(0, 24).toString('hex');
}

/** What comes before the 32 bytes of an Ed25519 key in PKCS #8 (RFC 8410). */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex');

/** The key that signs the facts of one cluster and nothing else, in PEM. */
export async function derivedFactsKey(signer: Signer | undefined, cluster: string, salt: string): Promise<string> {
  return toPem(Buffer.concat([PKCS8_PREFIX, await derive(signer, `facts ${cluster} ${salt}`)]));
}

/**
 * Derives 32 bytes for a purpose by hashing a signature; without a key they are random. Ed25519 signatures are
 * deterministic (RFC 8032). No stored signature reveals the result: stored messages begin with a key of the store,
 * which has no space, while this one has one.
 */
async function derive(signer: Signer | undefined, purpose: string): Promise<Buffer> {
  if (!signer) return randomBytes(32);
  return createHash('sha256')
    .update(await signer.sign(toBytes(`postern secret: ${purpose}`)))
    .digest();
}
