/**
 * Gzip with the same output on every machine, and with a limit when unpacking.
 *
 * A JavaScript library compresses, because the output of zlib differs between builds (docs/adr/0001-bundle-bytes.md). The
 * platform decompresses. Functions never compress.
 */
import { gzipSync } from 'fflate';
import { BundleError } from './errors.ts';

/** Compresses, with a header that holds neither time nor system. */
export function gzip(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const packed = new Uint8Array(gzipSync(bytes, { level: 9, mtime: 0 }));
  packed[9] = 255; // operating system: unknown
  return packed;
}

/** Unpacks gzip, up to `maxBytes`. Rejects with `BundleError`. */
export async function gunzip(bytes: Uint8Array<ArrayBuffer>, maxBytes: number): Promise<Uint8Array<ArrayBuffer>> {
  const reader = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip')).getReader();
  const chunks: Uint8Array[] = [];
  let size = 0;
  for (;;) {
    const { done, value } = await reader.read().catch((cause: unknown) => {
      throw new BundleError('corrupt', 'the bytes are not whole gzip data', cause);
    });
    if (done) break;
    size += value.byteLength;
    if (size > maxBytes) {
      reader.cancel().catch(() => undefined);
      throw new BundleError('too-large', `more than ${maxBytes} bytes once unpacked`);
    }
    chunks.push(value);
  }
  const joined = new Uint8Array(size);
  let offset = 0;
  for (const chunk of chunks) {
    joined.set(chunk, offset);
    offset += chunk.byteLength;
  }
  return joined;
}

/** RFC 1952: the last four bytes. Decompression fails when they are wrong. */
export function unpackedSize({ buffer, byteOffset, byteLength }: Uint8Array): number {
  return byteLength < 4 ? 0 : new DataView(buffer).getUint32(byteOffset + byteLength - 4, true);
}
