/**
 * Signatures for everything that a function reads from a store. Whoever can write to the bucket but has no signing key can stop updates,
 * and nothing else.
 *
 * Channels, cluster documents and facts are stored as one line of signatures, `{"signatures":[{"key":…,"signature":…}]}`, and then the
 * signed bytes. The signature (Ed25519) also covers the key of the object, so a document cannot take the place of another. Bundles
 * have no signature: a signed channel names their digest. Violations have none either: nothing is decided by them.
 */
import { encodeBase64, isList, isObject, own, parseJson } from '#engine/values';
import { digestOf } from './digest.ts';
import { toBytes } from './document.ts';
import { fromBase64, fromPem, toPem } from './encoding.ts';
import { StoreError } from './errors.ts';
import { isUnsigned } from './keys.ts';
import type { BundleStore } from './store.ts';

/** `ed25519:` and 32 bytes in base64url. A project's key in a service has `ed25519-sha256:` instead: see `isDigestKey`. */
export type PublicKey = string;

export interface Signer {
  readonly publicKey: PublicKey;
  sign(bytes: Uint8Array<ArrayBuffer>): Promise<Uint8Array>;
}

export interface SignedStoreOptions {
  /** Documents need the signature of one of these keys. Two during a change of the key. */
  readonly trusted: readonly PublicKey[];
  /** Signs what is written. Without it the store can only be read. A function is called only for a write. */
  readonly signer?: Signer | (() => Promise<Signer | undefined>);
}

const ED25519 = { name: 'Ed25519' };
/** RFC 8032. */
const SIGNATURE_BYTES = 64;
const PUBLIC_KEY = /^ed25519:[A-Za-z0-9_-]{43}$/;
const DIGEST_KEY = /^ed25519-sha256:[A-Za-z0-9_-]{43}$/;
/** Room for the line of signatures in addition to the limit of the caller. */
export const MAX_SIGNATURES_BYTES = 4_096;

export function isPublicKey(text: string): boolean {
  return PUBLIC_KEY.test(text);
}

/**
 * Whether a key signs the digests of documents, and not the documents themselves. AWS KMS signs at most 4,096 bytes, so
 * a key in a service is trusted in this form. A cluster's own key never has it.
 */
export function isDigestKey(text: string): boolean {
  return DIGEST_KEY.test(text);
}

/** Returns the form of a key that signs digests. `key` is a public key of either form, or only its part in base64url. */
export function digestKeyOf(key: string): PublicKey {
  return `ed25519-sha256:${base64Of(key)}`;
}

/** A store whose documents are signed. Reading an object without a valid signature rejects with `StoreError` `untrusted`. */
export function signedStore(store: BundleStore, { trusted, signer: given }: SignedStoreOptions): BundleStore {
  const sealed = async (key: string, bytes: Uint8Array<ArrayBuffer>): Promise<Uint8Array<ArrayBuffer>> => {
    if (isUnsigned(key)) return bytes;
    const signer = typeof given === 'function' ? await given() : given;
    if (!signer)
      throw new StoreError(
        'denied',
        `put \`${key}\`: the signing key is missing. Whoever ran \`postern init\` has it in .postern/signing-key.pem; put it there, or into POSTERN_SIGNING_KEY`,
      );
    const signature = encodeBase64(await signer.sign(await signedBytes(signer.publicKey, key, bytes)));
    return join(toBytes(`${JSON.stringify({ signatures: [{ key: signer.publicKey, signature }] })}\n`), bytes);
  };
  return {
    ...store,
    unverified: store,
    trusted,
    get: async (key, options = {}) => {
      if (isUnsigned(key) || options.isUnverified) return store.get(key, options);
      const { maxBytes, trusted: others = [] } = options;
      const limit = maxBytes === undefined ? {} : { maxBytes: maxBytes + MAX_SIGNATURES_BYTES };
      const got = await store.get(key, { ...options, ...limit });
      return got.kind === 'object'
        ? { ...got, bytes: await verifiedDocument(key, got.bytes, [...trusted, ...others]) }
        : got;
    },
    putIfAbsent: async (key, bytes) => store.putIfAbsent(key, await sealed(key, bytes)),
    putIfMatch: async (key, bytes, etag) => store.putIfMatch(key, await sealed(key, bytes), etag),
  };
}

/** The bytes of a document after a check of its signatures. Rejects with `StoreError` `untrusted`. */
export async function verifiedDocument(
  key: string,
  bytes: Uint8Array<ArrayBuffer>,
  trusted: readonly PublicKey[],
): Promise<Uint8Array<ArrayBuffer>> {
  const end = bytes.indexOf(0x0a);
  const document = bytes.slice(end + 1);
  for (const { publicKey, signature } of signaturesIn(bytes.subarray(0, Math.max(end, 0)))) {
    if (!trusted.includes(publicKey)) continue;
    if (await isSignedBy(publicKey, signature, await signedBytes(publicKey, key, document))) return document;
  }
  throw new StoreError('untrusted', `\`${key}\` has no signature of a trusted key`);
}

/** The public keys that have signed a stored document, whether or not anybody trusts them. */
export async function signersOf(key: string, bytes: Uint8Array<ArrayBuffer>): Promise<readonly PublicKey[]> {
  const named = signaturesIn(bytes.subarray(0, Math.max(bytes.indexOf(0x0a), 0))).map(({ publicKey }) => publicKey);

  const signers: PublicKey[] = [];
  for (const publicKey of new Set(named.filter((name) => isPublicKey(name) || isDigestKey(name))))
    if (await verifiedDocument(key, bytes, [publicKey]).catch(() => undefined)) signers.push(publicKey);
  return signers;
}

export async function isSignedBy(
  publicKey: PublicKey,
  signature: Uint8Array<ArrayBuffer>,
  bytes: Uint8Array<ArrayBuffer>,
): Promise<boolean> {
  // workerd throws for a signature of another length.
  if (signature.byteLength !== SIGNATURE_BYTES) return false;
  const verifier = await crypto.subtle.importKey('raw', rawKey(publicKey), ED25519, false, ['verify']);
  return crypto.subtle.verify(ED25519, verifier, signature, bytes);
}

/** Whether a stored document begins with a line of signatures. It does not check them. */
export function isSigned(bytes: Uint8Array): boolean {
  return signaturesIn(bytes.subarray(0, Math.max(bytes.indexOf(0x0a), 0))).length > 0;
}

function signaturesIn(line: Uint8Array): readonly { publicKey: PublicKey; signature: Uint8Array<ArrayBuffer> }[] {
  try {
    const header = parseJson(new TextDecoder().decode(line));
    const signatures = isObject(header) ? own(header, 'signatures') : undefined;
    return (isList(signatures) ? signatures : []).flatMap((entry) => {
      const { key, signature } = isObject(entry) ? entry : {};
      return typeof key === 'string' && typeof signature === 'string'
        ? [{ publicKey: key, signature: fromBase64(signature) }]
        : [];
    });
  } catch {
    return [];
  }
}

/**
 * Returns what a key signs for a document. The name of the trusted key selects the form, and the document never does.
 * The text with the digest has no line break, so it cannot be taken for the other form.
 */
async function signedBytes(publicKey: PublicKey, key: string, document: Uint8Array): Promise<Uint8Array<ArrayBuffer>> {
  const whole = join(toBytes(`${key}\n`), document);
  return isDigestKey(publicKey) ? toBytes(`postern document: ${await digestOf(whole)}`) : whole;
}

function join(first: Uint8Array, second: Uint8Array): Uint8Array<ArrayBuffer> {
  const joined = new Uint8Array(first.length + second.length);
  joined.set(first);
  joined.set(second, first.length);
  return joined;
}

/** A new signing key as PEM (PKCS #8). */
export async function createSigningKey(): Promise<string> {
  const { privateKey } = (await crypto.subtle.generateKey(ED25519, true, ['sign', 'verify'])) as CryptoKeyPair;
  return toPem(new Uint8Array(await crypto.subtle.exportKey('pkcs8', privateKey)));
}

/** The signer of a PEM text, as `createSigningKey` or `openssl genpkey -algorithm ed25519` write it. Rejects for anything else. */
export async function readSigningKey(pem: string): Promise<Signer> {
  const key = await crypto.subtle.importKey('pkcs8', fromPem(pem), ED25519, true, ['sign']);
  const { x = '' } = (await crypto.subtle.exportKey('jwk', key)) as JsonWebKey;
  return {
    publicKey: `ed25519:${x}`,
    sign: async (bytes) => new Uint8Array(await crypto.subtle.sign(ED25519, key, bytes)),
  };
}

function rawKey(publicKey: PublicKey): Uint8Array<ArrayBuffer> {
  return fromBase64(base64Of(publicKey).replaceAll('-', '+').replaceAll('_', '/'));
}

function base64Of(publicKey: PublicKey): string {
  return publicKey.slice(publicKey.indexOf(':') + 1);
}
