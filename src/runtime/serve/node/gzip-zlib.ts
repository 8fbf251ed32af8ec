/**
 * Takes the place of `bundle/gzip-streams.ts` on Lambda, so that a start need not load Node's web streams. An instance
 * there has one request at a time, so it may block.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { BundleError } from '#runtime/bundle/errors.ts';
import type * as Streams from '#runtime/bundle/gzip-streams.ts';

export const deflate: typeof Streams.deflate = async (bytes) => [gzipSync(bytes)];

export const inflate: typeof Streams.inflate = async (bytes, maxBytes, onChunk) =>
  onChunk(unpackWithin(bytes, maxBytes));

function unpackWithin(bytes: Uint8Array, maxBytes: number): Uint8Array {
  try {
    return gunzipSync(bytes, Number.isFinite(maxBytes) ? { maxOutputLength: maxBytes } : {});
  } catch (cause) {
    if (cause instanceof RangeError)
      throw new BundleError('too-large', `more than ${maxBytes} bytes once unpacked`, cause);
    throw new BundleError('corrupt', 'the bytes are not whole gzip data', cause);
  }
}
