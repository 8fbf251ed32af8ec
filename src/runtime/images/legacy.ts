/** Rewrites a layer of cosign's legacy format (cosign: specs/SIGNATURE_SPEC.md) as a Sigstore bundle, so that one verifier takes both. */
import { encodeBase64, type Json, type JsonObject, objectAt, stringAt } from '#engine/values';
import { toBytes } from '#runtime/bundle';
import { fromBase64 } from '#runtime/bundle/encoding.ts';
import type { Evidence } from './evidence.ts';
import { jsonOf } from './http.ts';

/** Builds a Sigstore bundle from the annotations of cosign's older format. Rejects when they are malformed. */
export async function legacyBundle({
  kind,
  layer,
  content,
}: Extract<Evidence, { layer: unknown }>): Promise<JsonObject> {
  const annotation = (name: string): string => stringAt(layer, 'annotations', `dev.sigstore.cosign/${name}`);
  const certificate = annotation('certificate').replace(/-----[A-Z ]+-----|\s/g, '');
  const logged = jsonOf(toBytes(annotation('bundle')));
  const body = jsonOf(fromBase64(stringAt(logged, 'Payload', 'body')));
  const signedTimestamp = stringAt(jsonOf(toBytes(annotation('rfc3161timestamp'))), 'SignedRFC3161Timestamp');
  const bundle = {
    mediaType: 'application/vnd.dev.sigstore.bundle+json;version=0.1',
    verificationMaterial: {
      ...(certificate
        ? { x509CertificateChain: { certificates: [{ rawBytes: certificate }] } }
        : { publicKey: { hint: '' } }),
      tlogEntries: logged ? [logEntry(logged, body)] : [],
      timestampVerificationData: { rfc3161Timestamps: signedTimestamp && !logged ? [{ signedTimestamp }] : [] },
    },
  };
  if (kind === 'att') return { ...bundle, dsseEnvelope: jsonOf(content) };
  const bits = /^sha(384|512)$/.exec(stringAt(body, 'spec', 'data', 'hash', 'algorithm'))?.[1] ?? '256';
  const digest = encodeBase64(new Uint8Array(await crypto.subtle.digest(`SHA-${bits}`, content)));
  const signature = stringAt(layer, 'annotations', 'dev.cosignproject.cosign/signature');
  return { ...bundle, messageSignature: { messageDigest: { algorithm: `SHA2_${bits}`, digest }, signature } };
}

function logEntry(logged: Json, body: Json): JsonObject {
  const payload = objectAt(logged, 'Payload') ?? {};
  const id = Uint8Array.from(stringAt(payload, 'logID').match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
  return {
    logIndex: String(payload['logIndex']),
    logId: { keyId: encodeBase64(id) },
    kindVersion: { kind: stringAt(body, 'kind'), version: stringAt(body, 'apiVersion') },
    integratedTime: String(payload['integratedTime']),
    inclusionPromise: { signedEntryTimestamp: stringAt(logged, 'SignedEntryTimestamp') },
    canonicalizedBody: stringAt(payload, 'body'),
  };
}
