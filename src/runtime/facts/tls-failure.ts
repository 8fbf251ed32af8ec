/**
 * Whether the `code` of a Node error says that the server's certificate is not trusted, or that TLS cannot be agreed.
 * That is a lasting mistake in the setup and no outage, so no rule for outages may admit a request because of it.
 *
 * The codes are OpenSSL's, as in "X509 certificate error codes" of Node's manual, and Node's own `ERR_TLS_…` and
 * `ERR_SSL_…`.
 */
export function isTlsFailure(code: unknown): code is string {
  return typeof code === 'string' && TLS_CODE.test(code);
}

const TLS_CODE =
  /CERT|CRL|^ERR_(?:TLS|SSL)_(?!HANDSHAKE_TIMEOUT)|^UNABLE_TO_|^INVALID_(?:CA|PURPOSE)$|^PATH_LENGTH_EXCEEDED$|^HOSTNAME_MISMATCH$|^UNSPECIFIED$|^EPROTO$/;
