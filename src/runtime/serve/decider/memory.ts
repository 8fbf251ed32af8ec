/**
 * Divides an instance's memory budget between request bodies and the caches. The budget should be half of the
 * platform's limit: code and garbage need the rest.
 *
 * Each share is enforced where it is used: `bodies` in `steps/body-memory.ts`, `images` by the image verifier, and
 * the others in `object-cache.ts`.
 */

export const DEFAULT_MEMORY_BYTES = 768 * 1024 * 1024;

/** All in bytes. */
export interface MemoryShares {
  /** Request bodies under way. Each is in memory up to three times: as bytes, as a string, and as objects. */
  readonly bodies: number;
  /** Bundles and snapshots as they are stored, and the shards of compact snapshots. */
  readonly compressed: number;
  /** The JSON text of the bundles and snapshots that are being decoded. */
  readonly decoding: number;
  /** Decoded bundles and snapshots, as objects on the heap. */
  readonly decoded: number;
  /** Verdicts about images, and tokens of registries. */
  readonly images: number;
}

/** Splits a budget into its shares. Together they take 6.75 eighths of it. */
export function sharesOf(memoryBytes = DEFAULT_MEMORY_BYTES): MemoryShares {
  const eighth = memoryBytes / 8;
  return { bodies: eighth, compressed: 2.5 * eighth, decoding: eighth / 2, decoded: 2.5 * eighth, images: eighth / 4 };
}
