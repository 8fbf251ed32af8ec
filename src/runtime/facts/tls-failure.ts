/**
 * Whether the `code` of a Node error says that the server's certificate is not trusted, or that TLS cannot be agreed.
 * That is a lasting mistake in the setup and no outage, so no rule for outages may admit a request because of it.
 * `api-client.ts` asks this for a cluster's API, and `images/http.ts` for a registry.
 *
 * The codes are OpenSSL's, as in "X509 certificate error codes" of Node's manual, and Node's own `ERR_TLS_…` and
 * `ERR_SSL_…`.
 */
export function isTlsFailure(code: unknown): code is string {
  return typeof code === 'string' && (TLS_CODE_PATTERN.test(code) || OTHER_TLS_CODES.includes(code));
}

/** Matches codes such as `CERT_HAS_EXPIRED`. A handshake that times out is an outage, so it is left out. */
const TLS_CODE_PATTERN = /CERT|CRL|^ERR_(?:TLS|SSL)_(?!HANDSHAKE_TIMEOUT)|^UNABLE_TO_/;
const OTHER_TLS_CODES = [
  'INVALID_CA',
  'INVALID_PURPOSE',
  'PATH_LENGTH_EXCEEDED',
  'HOSTNAME_MISMATCH',
  'UNSPECIFIED',
  'EPROTO',
];
