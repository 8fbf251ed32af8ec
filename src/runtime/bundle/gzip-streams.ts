/** The platform's gzip, through web streams. The build gives Lambda `serve/node/gzip-zlib.ts` in place of this file. */
import { BundleError } from './errors.ts';

/** Compresses into chunks. It needs no `Response`, for which Node would load its whole HTTP client. */
export async function deflate(bytes: Uint8Array<ArrayBuffer>): Promise<readonly Uint8Array[]> {
  const reader = transformed(bytes, new CompressionStream('gzip'));
  const chunks: Uint8Array[] = [];
  for (let read = await reader.read(); !read.done; read = await reader.read()) chunks.push(read.value);
  return chunks;
}

function transformed(
  bytes: Uint8Array<ArrayBuffer>,
  { readable, writable }: CompressionStream | DecompressionStream,
): ReadableStreamDefaultReader<Uint8Array> {
  const writer = writable.getWriter();
  // The reader gets the same error.
  Promise.all([writer.write(bytes), writer.close()]).catch(() => undefined);
  return readable.getReader();
}

/** Unpacks gzip chunk by chunk, up to `maxBytes`. Rejects with `BundleError`. */
export async function inflate(
  bytes: Uint8Array<ArrayBuffer>,
  maxBytes: number,
  onChunk: (chunk: Uint8Array) => void,
): Promise<void> {
  const reader = transformed(bytes, new DecompressionStream('gzip'));
  let size = 0;
  for (;;) {
    const { done, value } = await reader.read().catch((cause: unknown) => {
      throw new BundleError('corrupt', 'the bytes are not whole gzip data', cause);
    });
    if (done) return;
    size += value.byteLength;
    if (size > maxBytes) {
      reader.cancel().catch(() => undefined);
      throw new BundleError('too-large', `more than ${maxBytes} bytes once unpacked`);
    }
    onChunk(value);
  }
}
