/**
 * Unpacks a cluster's upload in small steps, for `check-document.ts`. On Workers, `DecompressionStream` unpacks each
 * write at once, whether or not somebody reads. So one write of 4 MB could take 4 GB of memory there.
 */
import { BundleError } from '#runtime/bundle';

const STEP_BYTES = 8 * 1024;
/** What one step can unpack to: deflate's highest ratio is 1032 to 1. */
export const MAX_STEP_OUTPUT = STEP_BYTES * 1032;

/**
 * Returns the first `length` characters of gzipped UTF-8. With `maxBytes` it also unpacks the rest without keeping it,
 * to check that it is intact and within that size. Rejects with `BundleError`.
 */
export async function gunzipStart(bytes: Uint8Array<ArrayBuffer>, length: number, maxBytes?: number): Promise<string> {
  const { readable, writable } = new DecompressionStream('gzip');
  const reader = readable.getReader();
  const writer = writable.getWriter();
  const decoder = new TextDecoder();
  let text = '';
  /** The bytes that were unpacked so far. */
  let size = 0;
  let hasStopped = false;

  /** Resolves after a turn of the event loop in which the loop below has read nothing more. */
  const readerIsIdle = async (): Promise<void> => {
    let before: number;
    do {
      before = size;
      await new Promise((resolve) => setTimeout(resolve));
    } while (size !== before);
  };

  /**
   * Writes the input in steps. Each waits until the reader has taken the output of the one before, or has stopped. That
   * also gives reviews their turns.
   */
  const feed = async (): Promise<void> => {
    for (let start = 0; start < bytes.byteLength; start += STEP_BYTES) {
      if (start > 0) await readerIsIdle();
      if (hasStopped) return;
      await writer.write(bytes.subarray(start, start + STEP_BYTES));
    }
    await writer.close();
  };

  // Feed without waiting. An error can be ignored here, because the reader gets the same one.
  feed().catch(() => undefined);

  try {
    while (maxBytes !== undefined || text.length < length) {
      const { done, value } = await reader.read().catch((cause: unknown) => {
        throw new BundleError('corrupt', 'the bytes are not whole gzip data', cause);
      });
      if (done) break;

      size += value.byteLength;
      if (maxBytes !== undefined && size > maxBytes)
        throw new BundleError('too-large', `more than ${maxBytes} bytes once unpacked`);
      if (text.length < length) text += decoder.decode(value, { stream: true });
    }
    return text.slice(0, length);
  } finally {
    hasStopped = true;
    reader.cancel().catch(() => undefined);
  }
}
