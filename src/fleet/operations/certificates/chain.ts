/** The certificates of the function: those in a file, and those that it presents. */
import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate } from 'node:tls';
import { InputError } from '#engine/diagnostics';
import { connectTls } from '#runtime/http-client/proxy.ts';

const TIMEOUT_MS = 10_000;

/** The certificates of a PEM text, in its order. Throws `InputError` for one that is damaged. */
export function certificatesIn(pem: string): readonly X509Certificate[] {
  return (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((block) => {
    try {
      return new X509Certificate(block);
    } catch {
      throw new InputError('a certificate is damaged: restore the file that `certificate` in postern.yaml names');
    }
  });
}

/** The names and IP addresses that a certificate is for. */
export function certificateHostsOf({ subjectAltName = '' }: X509Certificate): readonly string[] {
  return [...subjectAltName.matchAll(/(?:DNS|IP Address):([^,]+)/g)].map(([, host = '']) => host);
}

/** Returns a URL's host name, without the brackets of an IPv6 address. */
export function hostOf(url: URL): string {
  return url.hostname.replace(/^\[|\]$/g, '');
}

/**
 * Connects to a server, and returns the chain that a client verifies: the server's certificate, its issuers, and last
 * the trusted one. `trusted` is in PEM; without it the public authorities are used. Rejects with the error of Node's
 * TLS, whose `code` says why.
 */
export async function presentedChain(url: URL, trusted: string | undefined): Promise<readonly X509Certificate[]> {
  const host = hostOf(url);
  const options = {
    host,
    port: Number(url.port || 443),
    // TLS allows no IP address as the server's name (RFC 6066).
    servername: /^[\d.]+$|:/.test(host) ? '' : host,
    timeout: TIMEOUT_MS,
  };
  const socket = await connectTls({ ...options, ...(trusted !== undefined && { ca: trusted }) });
  return new Promise((resolve, reject) => {
    socket.on('secureConnect', () => {
      resolve(withIssuers(socket.getPeerCertificate(true)));
      socket.end();
    });
    socket.on('timeout', () => socket.destroy(new Error(`no answer within ${TIMEOUT_MS / 1000} s`)));
    socket.on('error', reject);
  });
}

function withIssuers(leaf: DetailedPeerCertificate): readonly X509Certificate[] {
  const chain = new Set<DetailedPeerCertificate>();
  let certificate = leaf;
  // A self-signed certificate is its own issuer, and the last one of another chain may have none.
  while (certificate && !chain.has(certificate)) {
    chain.add(certificate);
    certificate = certificate.issuerCertificate;
  }
  return [...chain].map(({ raw }) => new X509Certificate(raw));
}
