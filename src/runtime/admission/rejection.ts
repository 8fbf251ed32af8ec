/**
 * Responses that are not verdicts: the caller's fault (4xx), or not being able to decide (5xx). The body is a `Status`.
 *
 * The API server shows the message of a 500 to its user. For 503 and 504 it has texts of its own. It repeats a call
 * that was answered with 429 or 5xx and `Retry-After`, within the time of the webhook.
 */
import type { Status } from '#engine/kubernetes';

export interface Rejection {
  readonly kind: 'rejection';
  readonly code: 400 | 401 | 403 | 404 | 409 | 413 | 415 | 429 | 500 | 503 | 504;
  readonly message: string;
  /** Seconds after which the call may succeed. */
  readonly retryAfter?: number;
}

const REASONS: Readonly<Record<Rejection['code'], string>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  409: 'Conflict',
  413: 'RequestEntityTooLarge',
  415: 'UnsupportedMediaType',
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'ServiceUnavailable',
  504: 'Timeout',
};

/** A rejection. The message is for the people who run the cluster; it must hold no secrets. */
export function reject(code: Rejection['code'], message: string, retryAfter?: number): Rejection {
  return { kind: 'rejection', code, message, ...(retryAfter === undefined ? {} : { retryAfter }) };
}

/** Unknown paths, unknown clusters and wrong tokens all get this one response. */
export const NOT_FOUND = reject(404, 'not found');

/** The `Status` of a rejection. */
export function statusOfRejection({ code, message }: Rejection): Status {
  return { metadata: {}, status: 'Failure', message: `postern: ${message}`, reason: REASONS[code], code };
}

export function rejectionResponse(rejection: Rejection): Response {
  const { code, retryAfter } = rejection;
  const status = { kind: 'Status', apiVersion: 'v1', ...statusOfRejection(rejection) };
  return jsonResponse(status, code, retryAfter === undefined ? {} : { 'retry-after': String(retryAfter) });
}

/** A JSON response that caches must not keep. */
export function jsonResponse(body: unknown, code = 200, headers: Readonly<Record<string, string>> = {}): Response {
  return new Response(JSON.stringify(body), {
    status: code,
    headers: { 'content-type': 'application/json', 'cache-control': 'no-store', ...headers },
  });
}
