/**
 * Gzips the documents of a snapshot, and shrinks one that exceeds its limits.
 *
 * It is synchronous on purpose. Mirrors change their tables during any `await`, and a document's objects must agree
 * with its note of what was left out.
 */
import { gzipSync } from 'node:zlib';
import { shrinkTo, tableBytes } from './budget.ts';
import { type Pieces, type SectionLayout, toBuffer } from './document.ts';
import type { SnapshotLimits } from './limits.ts';
import type { ObjectTable } from './table.ts';

export interface Packed {
  /** The document in gzip. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Bytes of its JSON. */
  readonly size: number;
}

export function pack(text: Pieces): Packed {
  const json = toBuffer(text);
  return { bytes: new Uint8Array(gzipSync(json)), size: json.byteLength };
}

/** By how many bytes a document exceeds the limit for JSON or for gzip, whichever is more. 0 if it fits. */
export function excessOf({ bytes, size }: Packed, limits: SnapshotLimits): number {
  return Math.max(0, size - limits.read, bytes.byteLength - limits.packed);
}

/**
 * Gzips what `render` makes of the tables, and leaves out their largest namespaces until the result fits. It changes
 * the tables. If they become empty, it returns the result even if that is still too large.
 *
 * An excess byte of gzip stands for an unknown number of bytes of JSON. So the first round drops at least one byte of
 * JSON for each excess byte, the next two, then four, and so on.
 */
export function packWithin(tables: readonly ObjectTable[], limits: SnapshotLimits, render: () => Pieces): Packed {
  for (let factor = 1; ; factor *= 2) {
    const packed = pack(render());
    const excess = excessOf(packed, limits);
    if (excess === 0 || tableBytes(tables) === 0) return packed;
    shrinkTo(tables, tableBytes(tables) - excess * factor);
  }
}

export function tablesIn({ sections }: SectionLayout): readonly ObjectTable[] {
  return [...sections.values()].flat();
}
