/**
 * Compresses the shards of a compact snapshot (`shards.ts`). The library builds tables when it is loaded, which a cold
 * start must not wait for. So the function loads this file with `import()`, and passes its codec on.
 *
 * It must import none of our own modules. esbuild wraps all that such a file imports in functions, which V8 parses
 * twice. For the engine, that makes loading the Worker about a quarter slower.
 */
import { deflateSync, inflateSync } from 'fflate';

export interface ShardCodec {
  compress(bytes: Uint8Array): Uint8Array;
  /** `size` is the bytes of the result. Without it, the library would take a far larger buffer for each call. */
  decompress(packed: Uint8Array, size: number): Uint8Array;
}

export const DEFLATE: ShardCodec = {
  compress: (bytes) => deflateSync(bytes, { level: 1 }),
  decompress: (packed, size) => inflateSync(packed, { out: new Uint8Array(size) }),
};
