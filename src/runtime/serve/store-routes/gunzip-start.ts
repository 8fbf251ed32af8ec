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
  const decoder = new TextDecoder();
  let text = '';
  let size = 0;

  for await (const chunk of unpackInSteps(bytes)) {
    size += chunk.byteLength;
    if (maxBytes !== undefined && size > maxBytes)
      throw new BundleError('too-large', `more than ${maxBytes} bytes once unpacked`);

    if (text.length < length) text += decoder.decode(chunk, { stream: true });
    if (maxBytes === undefined && text.length >= length) break;
  }
  return text.slice(0, length);
}

/**
 * Yields the unpacked bytes. It writes the next step only after a turn of the event loop without output, so on Workers
 * the stream never holds more than one step's. That also gives reviews their turns. fflate's inflater would need no
 * such wait, but does not verify the checksum.
 */
async function* unpackInSteps(bytes: Uint8Array<ArrayBuffer>): AsyncGenerator<Uint8Array> {
  const { readable, writable } = new DecompressionStream('gzip');
  const [reader, writer] = [readable.getReader(), writable.getWriter()];
  let rest = bytes;
  // The reader gets each error of the writer too.
  const writeStep = (): void => {
    writer.write(rest.subarray(0, STEP_BYTES)).catch(() => undefined);
    rest = rest.subarray(STEP_BYTES);
    if (rest.length === 0) writer.close().catch(() => undefined);
  };

  writeStep();
  try {
    for (;;) {
      const reading = reader.read();
      while (rest.length > 0 && !(await endsInThisTurn(reading))) writeStep();

      const { done, value } = await reading;
      if (done) return;
      yield value;
    }
  } catch (cause) {
    throw new BundleError('corrupt', 'the bytes are not whole gzip data', cause);
  } finally {
    reader.cancel().catch(() => undefined);
  }
}

function endsInThisTurn(promise: Promise<unknown>): Promise<boolean> {
  return Promise.race([promise.then(() => true), new Promise<boolean>((resolve) => setTimeout(resolve, 0, false))]);
}
