/**
 * Gzip with the same output on every machine, and with a limit when unpacking.
 *
 * A JavaScript library compresses, because the output of zlib differs between builds (docs/adr/0001-bundle-bytes.md). The
 * platform decompresses. Functions compress only violations, for which the platform will do.
 */
import { gzipSync } from 'fflate';
import { deflate, inflate } from './gzip-streams.ts';

/** Compresses, with a header that holds neither time nor system. */
export function gzip(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const packed = new Uint8Array(gzipSync(bytes, { level: 9, mtime: 0 }));
  packed[9] = 255; // operating system: unknown
  return packed;
}

/** Compresses with the platform's zlib. */
export async function platformGzip(bytes: Uint8Array<ArrayBuffer>): Promise<Uint8Array<ArrayBuffer>> {
  return concat(await deflate(bytes));
}

/** Unpacks gzip, up to `maxBytes`. Rejects with `BundleError`. */
export async function gunzip(bytes: Uint8Array<ArrayBuffer>, maxBytes: number): Promise<Uint8Array<ArrayBuffer>> {
  const chunks: Uint8Array[] = [];
  await inflate(bytes, maxBytes, (chunk) => chunks.push(chunk));
  return concat(chunks);
}

function concat(chunks: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const joined = new Uint8Array(chunks.reduce((size, chunk) => size + chunk.byteLength, 0));
  let offset = 0;
  for (const chunk of chunks) {
    joined.set(chunk, offset);
    offset += chunk.byteLength;
  }
  return joined;
}

/** `gunzip` for UTF-8, without a buffer of the whole: V8 frees large buffers late. */
export async function gunzipText(bytes: Uint8Array<ArrayBuffer>, maxBytes: number): Promise<string> {
  let text = '';
  await gunzipTextInChunks(bytes, maxBytes, (chunk) => {
    text += chunk;
  });
  return text;
}

/** `gunzipText` for a caller that never needs the whole text. */
export async function gunzipTextInChunks(
  bytes: Uint8Array<ArrayBuffer>,
  maxBytes: number,
  onText: (chunk: string) => void,
): Promise<void> {
  const decoder = new TextDecoder();
  await inflate(bytes, maxBytes, (chunk) => onText(decoder.decode(chunk, { stream: true })));
  onText(decoder.decode());
}

/** RFC 1952: the last four bytes. Decompression fails when they are wrong. */
export function unpackedSize({ buffer, byteOffset, byteLength }: Uint8Array): number {
  return byteLength < 4 ? 0 : new DataView(buffer).getUint32(byteOffset + byteLength - 4, true);
}
