/** Explains why a call to the function has failed. */

/** The codes of Node's TLS errors for a certificate whose authority is unknown. */
const TRUST_CODES: readonly unknown[] = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_SIGNATURE_FAILURE',
];

/** The fix for a certificate of the function that this machine or an API server does not trust. */
export const CERTIFICATE_FIX =
  'set `certificate` in postern.yaml to the file of its authority, and let the function present the whole chain';

/** Whether an error of Node says that the authority of the function's certificate is unknown. */
export function isUntrustedCertificate(error: unknown): boolean {
  return error instanceof Error && TRUST_CODES.includes((error as NodeJS.ErrnoException).code);
}

/**
 * Explains the text of an answer that Cloudflare gave in place of the Worker, with the fix. It is `undefined` for any
 * other text. Cloudflare sends the code as plain text, or in a page.
 */
export function explainPlatformError(text: string): string | undefined {
  if (!/\b(error(?: code)?:?\s*|cf-error-code">|"error_code":\s*)1103\b/i.test(text)) return undefined;
  return "Cloudflare's error 1103, which stops all Workers of an account. One cause is a spending limit: check Billing > Spend Management in Cloudflare's dashboard. If no limit is reached, look there for a notice about the account, or ask Cloudflare's support";
}

/** Returns the message of a failed call to the function, with the fix if its certificate is not trusted. */
export function describeCallFailure(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return isUntrustedCertificate(error) ? `${message}: ${CERTIFICATE_FIX}` : message;
}
