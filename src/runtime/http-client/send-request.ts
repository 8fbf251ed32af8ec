/** Requests whose whole response is read at once: to API servers, to the function, and to its store routes. */
import type { IncomingMessage } from 'node:http';
import { ReplyTooLong } from '#runtime/facts';
import type { RouteCall } from '#runtime/store/function.ts';
import { type HttpRequest, headersOf, openResponse, partOf, readWhole, readWithProgress } from './client.ts';

export interface RequestOptions extends Pick<HttpRequest, 'headers' | 'certificate' | 'agent'> {
  /** The body, which makes the request a POST. */
  readonly body?: string;
  readonly timeoutMs: number;
  /** Gets the size of each part of the response as it arrives, in bytes. */
  readonly onData?: ((bytes: number) => void) | undefined;
}

export interface Reply {
  readonly status: number;
  readonly text: string;
  /** The time of the server, as its header says it. */
  readonly date: string;
  /** The header `Retry-After`. */
  readonly retryAfter?: string | undefined;
}

const MAX_REPLY_BYTES = 32 * 1024 * 1024;

/** Enough to upload the largest object on a slow line. */
const STORE_TIMEOUT_MS = 30_000;

/** Sends a request with JSON. Rejects as `openResponse` does, or with `ReplyTooLong`. */
export async function sendRequest(url: string, { onData, ...options }: RequestOptions): Promise<Reply> {
  const { headers, body } = options;
  const response = await openResponse(url, {
    ...options,
    method: body === undefined ? 'GET' : 'POST',
    headers: { ...headers, ...(body === undefined ? {} : { 'content-type': 'application/json' }) },
  });
  const bytes = await readReply(response, onData);

  const { date = '', 'retry-after': retryAfter } = response.headers;
  return { status: response.statusCode ?? 0, text: bytes.toString('utf8'), date, retryAfter };
}

/** Calls a store route like `fetch`. `certificate` is PEM; without it, the authorities that Node trusts count. */
export async function fetchTrusting(certificate: string | undefined, url: string, call: RouteCall): Promise<Response> {
  const response = await openResponse(url, { ...call, certificate, timeoutMs: STORE_TIMEOUT_MS });
  const head = { status: response.statusCode ?? 0, headers: new Headers(headersOf(response)) };

  const bytes = await readWithProgress(response, (totalBytes) => {
    checkLength(totalBytes);
    call.onProgress?.(head, partOf(response, totalBytes));
  });
  return new Response(bytes.length === 0 ? null : new Uint8Array(bytes), head);
}

function readReply(response: IncomingMessage, onData?: RequestOptions['onData']): Promise<Buffer> {
  return readWhole(response, (bytes, totalBytes) => {
    onData?.(bytes);
    checkLength(totalBytes);
  });
}

function checkLength(totalBytes: number): void {
  if (totalBytes > MAX_REPLY_BYTES) throw new ReplyTooLong('the reply is too long');
}
