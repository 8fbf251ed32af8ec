/** Pushes images and signs them as cosign does. test/cluster/policies/images.cluster.ts has the real one. */
import { generateKeyPairSync, randomUUID, sign as signBytes } from 'node:crypto';
import { sha256 } from './registry.ts';

const MANIFEST = 'application/vnd.oci.image.manifest.v1+json';
const BUNDLE = 'application/vnd.dev.sigstore.bundle.v0.3+json';
const SIGNATURE = 'https://sigstore.dev/cosign/sign/v1';
export const PROVENANCE = 'https://slsa.dev/provenance/v1';
export const DAY_MS = 86_400_000;
export const GITHUB = 'https://token.actions.githubusercontent.com';

const base64 = (bytes) => Buffer.from(bytes).toString('base64');
const hex = (bytes) => sha256(bytes).slice(7);
const EMPTY = { mediaType: 'application/vnd.oci.empty.v1+json', digest: sha256('{}'), size: 2 };
const manifestOf = (fields) =>
  JSON.stringify({ schemaVersion: 2, mediaType: MANIFEST, config: EMPTY, layers: [], ...fields });

export function newKey(namedCurve = 'P-256') {
  const pair = generateKeyPairSync('ec', { namedCurve });
  const sign = (text) => base64(signBytes(`sha${namedCurve.slice(2)}`, Buffer.from(text), pair.privateKey));
  return { ...pair, sign, pem: pair.publicKey.export({ type: 'spki', format: 'pem' }) };
}

export function push(registry, repository = `shop/${randomUUID()}`) {
  const { digest, size } = registry.put(
    repository,
    'manifests',
    manifestOf({ annotations: { id: randomUUID() } }),
    'v1',
  );
  const tagged = `${registry.host}/${repository}:v1`;
  return { registry, repository, digest, size, tagged, pinned: `${tagged}@${digest}` };
}

/** Options: `type` and `predicate` of an attestation, `annotations`, a wrong `digest` or `payloadType`, the number of `copies`, the date `filedAt` of the first (each further one is a day older), and `asReferrer` for the legacy format. */
export async function sign(image, signer, format = 'bundle', options = {}) {
  const {
    type = SIGNATURE,
    predicate = {},
    annotations,
    digest = image.digest,
    copies = 1,
    filedAt,
    payloadType = 'application/vnd.in-toto+json',
  } = options;
  const put = (...args) => image.registry.put(image.repository, ...args);
  const subject = [{ digest: { sha256: digest.slice(7) }, annotations }];
  const isPlain = format === 'legacy' && type === SIGNATURE;
  const payload = JSON.stringify(
    isPlain
      ? { critical: { image: { 'docker-manifest-digest': digest } }, optional: annotations }
      : { _type: 'https://in-toto.io/Statement/v1', subject, predicateType: type, predicate },
  );
  const sig = signer.sign(
    isPlain ? payload : `DSSEv1 ${payloadType.length} ${payloadType} ${payload.length} ${payload}`,
  );
  const dsseEnvelope = { payload: base64(payload), payloadType, signatures: [{ sig }] };
  const entry = await signer.log?.(payload, sig, isPlain);
  if (format === 'legacy') {
    const { body, integratedTime, logIndex, logID, verification } = entry ?? {};
    const logged = {
      SignedEntryTimestamp: verification?.signedEntryTimestamp,
      Payload: { body, integratedTime, logIndex, logID },
    };
    const layer = {
      ...put('blobs', isPlain ? payload : JSON.stringify(dsseEnvelope)),
      annotations: {
        'dev.cosignproject.cosign/signature': sig,
        'dev.sigstore.cosign/certificate': signer.certificate,
        'dev.sigstore.cosign/bundle': entry && JSON.stringify(logged),
        'dev.sigstore.cosign/rfc3161timestamp': await signer.stamp?.(sig),
      },
    };
    if (options.asReferrer) {
      const config = { ...EMPTY, mediaType: `application/vnd.dev.cosign.artifact.${isPlain ? 'sig' : 'att'}.v1+json` };
      put('manifests', manifestOf({ config, layers: [layer], subject: { digest: image.digest } }));
      return image;
    }
    put(
      'manifests',
      manifestOf({ layers: Array(copies).fill(layer) }),
      `${image.digest.replace(':', '-')}.${isPlain ? 'sig' : 'att'}`,
    );
    return image;
  }
  const verificationMaterial = entry
    ? { certificate: { rawBytes: signer.certificate.split('\n')[1] }, tlogEntries: [entryOf(entry)] }
    : { publicKey: { hint: 'key' } };
  const layer = {
    mediaType: BUNDLE,
    ...put('blobs', JSON.stringify({ mediaType: BUNDLE, verificationMaterial, dsseEnvelope })),
  };
  const about = { mediaType: MANIFEST, digest: image.digest, size: image.size };
  // cosign 3.0 gives attestations this annotation too.
  for (let copy = 0; copy < copies; copy++)
    put(
      'manifests',
      manifestOf({
        artifactType: BUNDLE,
        layers: [layer],
        subject: about,
        annotations: {
          copy: `${copy}`,
          'dev.sigstore.bundle.predicateType': SIGNATURE,
          'org.opencontainers.image.created': filedAt && new Date(filedAt - copy * DAY_MS).toISOString(),
        },
      }),
    );
  return image;
}

function entryOf({
  body,
  integratedTime,
  logIndex,
  logID,
  verification: { signedEntryTimestamp, inclusionProof: proof },
}) {
  const fromHex = (text) => base64(Buffer.from(text, 'hex'));
  return {
    logIndex,
    integratedTime,
    logId: { keyId: fromHex(logID) },
    kindVersion: { kind: 'dsse', version: '0.0.1' },
    inclusionPromise: { signedEntryTimestamp },
    inclusionProof: { ...proof, rootHash: fromHex(proof.rootHash), checkpoint: { envelope: proof.checkpoint } },
    canonicalizedBody: body,
  };
}

/** Fulcio, Rekor and a timestamp authority in this process: their trusted root, and keyless signers. */
export async function newSigstore({ usesCtLog = true } = {}) {
  const mock = await import('@sigstore/mock');
  const ctlog = await mock.initializeCTLog(newKey());
  const ca = await mock.initializeCA(newKey(), usesCtLog ? ctlog : undefined, new Date(Date.now() - 5_000));
  const tlog = await mock.initializeTLog('https://rekor.test', newKey());
  // In whole seconds, since the verifier reads a fraction only if it has three digits; and after the authority's certificates begin.
  const tsa = await mock.initializeTSA(newKey(), new Date(new Date().setMilliseconds(0) + 60_000));
  const validFor = { start: '2020-01-01T00:00:00Z' };
  const described = ({ publicKey }) => ({
    baseUrl: 'https://rekor.test',
    hashAlgorithm: 'SHA2_256',
    publicKey: { rawBytes: base64(publicKey), keyDetails: 'PKIX_ECDSA_P256_SHA_256', validFor },
    logId: { keyId: base64(Buffer.from(hex(publicKey), 'hex')) },
  });
  const root = {
    mediaType: 'application/vnd.dev.sigstore.trustedroot+json;version=0.1',
    tlogs: [described(tlog)],
    ctlogs: [described(ctlog)],
    certificateAuthorities: [{ certChain: { certificates: [{ rawBytes: base64(ca.rootCertificate) }] }, validFor }],
    timestampAuthorities: [
      {
        certChain: {
          certificates: [tsa.intCertificate, tsa.rootCertificate].map((one) => ({ rawBytes: base64(one) })),
        },
        validFor,
      },
    ],
  };
  const stamp = async (signature) => {
    const artifactHash = Buffer.from(hex(Buffer.from(signature, 'base64')), 'hex');
    const request = { artifactHash, hashAlgorithmOID: '2.16.840.1.101.3.4.2.1', nonce: 1, policyOID: '1.2.3' };
    return JSON.stringify({ SignedRFC3161Timestamp: base64(await tsa.timestamp(request)) });
  };
  /** `pem` is the signer's certificate or public key. */
  const logFor = (pem) => async (payload, signature, isPlain) => {
    const [hash, verifier] = [{ algorithm: 'sha256', value: hex(payload) }, base64(pem)];
    const spec = isPlain
      ? { data: { hash }, signature: { content: signature, publicKey: { content: verifier } } }
      : { payloadHash: hash, signatures: [{ signature, verifier }] };
    return Object.values(await tlog.log({ apiVersion: '0.0.1', kind: isPlain ? 'hashedrekord' : 'dsse', spec }))[0];
  };
  const signer = async (subjectAltName, repository) => {
    const key = newKey();
    const extensions = [
      { oid: '1.3.6.1.4.1.57264.1.8', value: GITHUB },
      { oid: '1.3.6.1.4.1.57264.1.12', value: repository },
    ];
    const issued = await ca.issueCertificate({
      publicKey: key.publicKey.export({ type: 'spki', format: 'der' }),
      subjectAltName,
      extensions,
    });
    const certificate = `-----BEGIN CERTIFICATE-----\n${base64(issued)}\n-----END CERTIFICATE-----\n`;
    return { ...key, certificate, log: logFor(certificate) };
  };
  return { root, signer, logFor, stamp };
}
