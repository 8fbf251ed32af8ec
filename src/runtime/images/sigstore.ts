/**
 * The cryptography, by `@sigstore/verify`. That needs Node's modules, so the build makes this a file of its own, which a function imports
 * with its first image. INVARIANT: it imports only types of postern.
 */
import { bundleFromJSON } from '@sigstore/bundle';
import { ASN1Obj, crypto, dsse } from '@sigstore/core';
import { TrustedRoot } from '@sigstore/protobuf-specs';
import { type SignedEntity, type TrustMaterial, toSignedEntity, toTrustMaterial, Verifier } from '@sigstore/verify';
import type { CompiledAttestor } from '#engine/policy';

type Trust = Pick<CompiledAttestor, 'keys' | 'trustedRoot' | 'transparencyLog'>;
type Bytes = Parameters<typeof crypto.verify>[0];

/** What Fulcio has certified. */
export interface CertifiedSigner {
  readonly subject: string;
  readonly issuer: string;
  readonly sourceRepository: string;
}

export interface Signed {
  readonly payload: Uint8Array;
  /** The type of the envelope; absent for a signature of the artifact. */
  readonly payloadType?: string;
  /** Who has signed, by the certificate. Absent for a key. */
  readonly signer?: CertifiedSigner;
}

/** Fulcio: fulcio/docs/oid-info.md. */
const SOURCE_REPOSITORY = '1.3.6.1.4.1.57264.1.12';
/**
 * The hashes to try besides the library's SHA-256, by the key's curve or type. cosign 3 takes these for the curves. An
 * RSA key in a KMS can sign with either, which cosign verifies with `--signature-digest-algorithm`.
 */
const HASHES: Readonly<Record<string, readonly string[]>> = {
  secp384r1: ['sha384'],
  secp521r1: ['sha512'],
  rsa: ['sha384', 'sha512'],
};

const materials = new WeakMap<object, TrustMaterial>();

/** What a bundle proves. The caller must still compare the signer and the payload. Throws an error that says why it proves nothing. */
export function verifyBundle(json: unknown, artifact: Uint8Array | undefined, trust: Trust): Signed {
  const bundle = bundleFromJSON(json);
  const envelope = bundle.content.$case === 'dsseEnvelope' ? bundle.content.dsseEnvelope : undefined;
  const message = envelope
    ? dsse.preAuthEncoding(envelope.payloadType, envelope.payload)
    : (artifact as Bytes | undefined);
  if (!message) throw new Error('it has no statement');
  const entity = toSignedEntity(bundle, message);
  const { signature } = entity;
  const byLibrary = signature.verifySignature.bind(signature);
  signature.verifySignature = (key) => {
    const hashes = HASHES[key.asymmetricKeyDetails?.namedCurve ?? key.asymmetricKeyType ?? ''] ?? [];
    return hashes.some((hash) => crypto.verify(message, key, signature.signature, hash)) || byLibrary(key);
  };
  const material = materials.get(trust.trustedRoot) ?? toTrustMaterial(TrustedRoot.fromJSON(trust.trustedRoot));
  materials.set(trust.trustedRoot, material);
  const signed = envelope ? { payload: envelope.payload, payloadType: envelope.payloadType } : { payload: message };
  if (trust.keys.length === 0) return { ...signed, signer: verifyKeyless(entity, material, trust) };
  verifyByKey(entity, material, trust);
  return signed;
}

function verifyByKey(entity: SignedEntity, material: TrustMaterial, { keys, transparencyLog }: Trust): void {
  const publicKey = keys.map((key) => crypto.createPublicKey(key)).find((key) => entity.signature.verifySignature(key));
  if (!publicKey) throw new Error("it was not made with the attestor's key");
  if (!transparencyLog) return;
  requireLogEntry(entity);
  const verifier = new Verifier(
    { ...material, publicKey: () => ({ publicKey, validFor: () => true }) },
    { timestampThreshold: 0 },
  );
  // Otherwise the library would take the bundle's own certificate.
  verifier.verify({ ...entity, key: { $case: 'public-key', hint: '' }, timestamps: [] });
}

function verifyKeyless(entity: SignedEntity, material: TrustMaterial, { transparencyLog }: Trust): CertifiedSigner {
  if (entity.key.$case !== 'certificate') throw new Error('it was made with a key, and has no certificate');
  if (transparencyLog) requireLogEntry(entity);
  // A certificate lasts minutes, so the time of signing must be proven: by a timestamp authority, or else by the log.
  const timestamps = entity.timestamps.filter(({ $case }) => $case === 'timestamp-authority');
  const verifier = new Verifier(material, {
    tlogThreshold: Number(transparencyLog),
    ctlogThreshold: Number(transparencyLog || material.ctlogs.length > 0),
  });
  const { identity } = verifier.verify(
    transparencyLog || timestamps.length === 0 ? entity : { ...entity, timestamps, tlogEntries: [] },
  );
  const repository = identity?.oids?.find(({ oid }) => oid?.id.join('.') === SOURCE_REPOSITORY);
  return {
    subject: identity?.subjectAlternativeName ?? '',
    issuer: identity?.extensions?.issuer ?? '',
    sourceRepository: repository
      ? ASN1Obj.parseBuffer(repository.value as Parameters<typeof ASN1Obj.parseBuffer>[0]).value.toString()
      : '',
  };
}

function requireLogEntry({ tlogEntries }: SignedEntity): void {
  if (tlogEntries.length === 0)
    throw new Error('it is not in the transparency log (to accept that, set `transparencyLog: false` in the attestor)');
}
