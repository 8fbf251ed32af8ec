/**
 * Reads request bodies without holding more than a limit in memory: a review as text (`steps/review-body.ts`), and an
 * upload as bytes (`store-routes/routes.ts`).
 */

import { type Rejection, reject } from '#runtime/admission';
import { abortable } from '#runtime/bundle';

/**
 * A body that is too large is still read and dropped, if its declared length is at most this. A client that is still
 * writing would not see the response.
 */
const MAX_DRAINED_BYTES = 64 * 1024 * 1024;

/** The members of `Request` that a review may use. On Lambda it has no others (`lambda/events.ts`). */
export interface ReviewHttpRequest extends Pick<Request, 'method' | 'url' | 'body' | 'text'> {
  readonly headers: Pick<Headers, 'get'>;
}

/** A body that is too large. `head` has its first characters, from which the caller takes the `uid` for a denial. */
export interface LargeBody {
  readonly kind: 'large body';
  readonly head: string;
  readonly rejection: Rejection;
}

/** A body that has not come in time, with its first characters. */
export interface LateBody {
  readonly kind: 'late body';
  readonly head: string;
}

/** The answer to a caller that has gone. Nobody reads it, but the log and the metrics count it as that caller's fault. */
export const BROKEN_BODY: Rejection = reject(400, 'the caller did not send the whole body');

/** The characters that are kept of a body that is too large, so that its denial can name the review. */
const HEAD_LENGTH = 1_000;

/**
 * Reads a review's body as text. Returns a 415 for another type than JSON, `BROKEN_BODY` if the caller gives up, a
 * `LargeBody` beyond `maxBytes`, and a `LateBody` at the signal. Rejects only if the body was read before. With a signal,
 * `onHead` gets the first characters as they come.
 */
export async function readBody(
  request: ReviewHttpRequest,
  maxBytes: number,
  signal?: AbortSignal,
  onHead?: (head: string) => void,
): Promise<string | Rejection | LargeBody | LateBody> {
  const type = request.headers.get('content-type') ?? '';
  if (!/^application\/json *(;|$)/i.test(type)) return reject(415, 'the content type must be application/json');

  try {
    return await readText(request, maxBytes, signal, onHead);
  } catch (error) {
    if (isUsedBodyError(error)) throw error;
    return BROKEN_BODY;
  }
}

async function readText(
  request: ReviewHttpRequest,
  maxBytes: number,
  signal: AbortSignal | undefined,
  onHead: ((head: string) => void) | undefined,
): Promise<string | LargeBody | LateBody> {
  const tooLarge = (text: string): LargeBody => {
    const rejection = reject(413, `the review has more than the ${maxBytes} bytes allowed`);
    return { kind: 'large body', head: text.slice(0, HEAD_LENGTH), rejection };
  };

  // The usual case: a known length within the limit.
  const declaredBytes = Number(request.headers.get('content-length') ?? Number.NaN);
  if (declaredBytes <= maxBytes && !signal) {
    // INVARIANT: every platform's HTTP parser ends a body where its content-length says.
    const text = await request.text();
    return text.length > maxBytes ? tooLarge(text) : text;
  }
  if (declaredBytes > MAX_DRAINED_BYTES) return tooLarge('');
  if (!request.body) return '';

  // The length is unknown (`NaN`) or too large, or the time is limited, so read in chunks. Of a body that is too large,
  // keep only the beginning. Then drain the rest if the length is known, and otherwise stop reading.
  const decoder = new TextDecoder();
  const reader = request.body.getReader();
  let text = '';
  let size = 0;
  const isTooLarge = (): boolean => size > maxBytes || declaredBytes > maxBytes;

  for (;;) {
    const chunk = await abortable(reader.read(), signal).catch((error: unknown) => {
      if (!signal?.aborted) throw error;
    });
    if (!chunk) {
      discardRest(reader).catch(() => undefined);
      return isTooLarge() ? tooLarge(text) : { kind: 'late body', head: text.slice(0, HEAD_LENGTH) };
    }

    const { done, value } = chunk;
    if (done) return isTooLarge() ? tooLarge(text) : text + decoder.decode();

    size += value.byteLength;
    const isInHead = text.length < HEAD_LENGTH;
    if (!isTooLarge() || isInHead) {
      text += decoder.decode(value, { stream: true });
      if (isInHead) onHead?.(text.slice(0, HEAD_LENGTH));
    } else if (Number.isNaN(declaredBytes) || size > MAX_DRAINED_BYTES) {
      reader.cancel().catch(() => undefined);
      return tooLarge(text);
    }
  }
}

/**
 * Drops the rest of a late body as it comes. On Node, to cancel the stream would close the connection that the response
 * needs, and to leave it unread would hide the end of the body, and of the connection, from the server.
 */
async function discardRest(reader: ReadableStreamDefaultReader<Uint8Array>): Promise<void> {
  for (let size = 0; size <= MAX_DRAINED_BYTES; ) {
    const { done, value } = await reader.read();
    if (done) return;
    size += value.byteLength;
  }
  await reader.cancel();
}

/** The answer if a user's own server has read the body before it called the library. */
export const USED_BODY: Rejection = reject(
  500,
  'the request body was already read: mount the webhook before body parsers such as express.json()',
);

/** Whether reading failed because the body was read before. That error has no code, and each runtime its own words. */
export function isUsedBodyError(error: unknown): boolean {
  return error instanceof TypeError && /Body is unusable|already (been )?used|\blocked\b/.test(error.message);
}

/** Reads a body as bytes. Returns `undefined` as soon as it is known to have more than `maxBytes`. */
export async function readBodyBytes(request: Request, maxBytes: number): Promise<Uint8Array<ArrayBuffer> | undefined> {
  if (Number(request.headers.get('content-length')) > maxBytes) return undefined;

  const reader = request.body?.getReader();
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  let size = 0;
  for (;;) {
    const chunk = await reader?.read();
    if (!chunk || chunk.done) return new Uint8Array(await new Blob(chunks).arrayBuffer());

    size += chunk.value.byteLength;
    if (size > maxBytes) return void reader?.cancel().catch(() => undefined);
    chunks.push(chunk.value);
  }
}

/** Whether a JSON text opens more than `most` objects and arrays. Brackets in strings count too. */
export function hasMoreContainers(text: string, most: number): boolean {
  if (text.length <= most) return false;
  const opening = /[[{]/g;
  let count = 0;
  while (count <= most && opening.test(text)) count += 1;
  return count > most;
}
