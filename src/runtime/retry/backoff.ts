/** How long to wait after a failure: exponential backoff with jitter, and at least what the server asks for. */

/** The pause doubles from `firstMs` up to `longestMs`. */
export interface Backoff {
  readonly firstMs: number;
  readonly longestMs: number;
}

/** A pause is longer by a random share of up to this, so that clients which failed together come back apart. */
const JITTER = 0.25;

/** A wrong header must not stop a sender for long. Two minutes is the most that Cloudflare's error pages ask for. */
const LONGEST_RETRY_AFTER_MS = 120_000;

/** The pause in milliseconds after so many failures in a row. */
export function backoffMs({ firstMs, longestMs }: Backoff, failures: number, retryAfterMs = 0): number {
  const doubledMs = Math.min(firstMs * 2 ** Math.max(failures - 1, 0), longestMs);
  return Math.max(doubledMs, retryAfterMs) * (1 + JITTER * Math.random());
}

/** Milliseconds from a `Retry-After` header, which has seconds or a date (RFC 9110, 10.2.3). 0 for anything else. */
export function parseRetryAfter(header: string | null | undefined): number {
  const text = header?.trim() ?? '';
  const milliseconds = text.endsWith('GMT') ? Date.parse(text) - Date.now() : 1_000 * Number(text);
  return milliseconds > 0 ? Math.min(milliseconds, LONGEST_RETRY_AFTER_MS) : 0;
}

/** The `retryAfterMs` of an error, or else of its cause. 0 if the server asked for no pause. */
export function retryAfterOf(error: unknown): number {
  if (!(error instanceof Error)) return 0;
  return 'retryAfterMs' in error ? Number(error.retryAfterMs) : retryAfterOf(error.cause);
}
