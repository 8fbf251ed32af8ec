/**
 * Makes self-signed certificates (ECDSA P-256) for demonstrations, tests and a first try with a cluster. The webhook of
 * the cluster then has the certificate itself as its `caBundle`.
 */

import { createPrivateKey, createPublicKey, generateKeyPairSync, randomBytes } from 'node:crypto';
import { isIP } from 'node:net';
import { DAY_MS } from '#engine/values';

export interface Certificate {
  /** PEM. */
  readonly cert: string;
  /** PEM, PKCS #8. */
  readonly key: string;
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };

/** Ten years, for the certificate of a project: it stands in the webhook configurations of clusters. */
export const PROJECT_CERTIFICATE_DAYS = 3650;

/** A certificate for the hosts, valid from a day before `now` (milliseconds) for `days` days after it. */
export async function selfSigned(
  hosts: readonly string[],
  now: number,
  days = 365,
  { commonName, key } = newSubject(),
): Promise<Certificate> {
  // The library takes some 60 ms to load, and few commands make a certificate. It needs this polyfill first.
  await import('reflect-metadata');
  const x509 = await import('@peculiar/x509');

  const certificate = await x509.X509CertificateGenerator.createSelfSigned(
    {
      // Go compares names by their bytes, so a reissued certificate must encode its name as the first one did.
      name: new x509.Name([{ CN: [{ utf8String: commonName }] }]),
      notBefore: new Date(now - DAY_MS),
      notAfter: new Date(now + days * DAY_MS),
      keys: await importKeyPair(key),
      signingAlgorithm: ALGORITHM,
      extensions: [
        new x509.BasicConstraintsExtension(true, undefined, true),
        new x509.SubjectAlternativeNameExtension(
          hosts.map((host) => ({ type: isIP(host) ? 'ip' : 'dns', value: host }) as const),
        ),
      ],
    },
    crypto,
  );

  return { cert: `${certificate.toString('pem').trimEnd()}\n`, key };
}

async function importKeyPair(pem: string): Promise<CryptoKeyPair> {
  const privateKey = new Uint8Array(createPrivateKey(pem).export({ type: 'pkcs8', format: 'der' }));
  const publicKey = new Uint8Array(createPublicKey(pem).export({ type: 'spki', format: 'der' }));

  return {
    privateKey: await crypto.subtle.importKey('pkcs8', privateKey, ALGORITHM, false, ['sign']),
    publicKey: await crypto.subtle.importKey('spki', publicKey, ALGORITHM, true, ['verify']),
  };
}

/** A name, and a private key in PEM. */
function newSubject(): { readonly commonName: string; readonly key: string } {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    // During a renewal clients trust two certificates, and OpenSSL finds them by their names.
    commonName: `postern ${randomBytes(4).toString('hex')}`,
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}
