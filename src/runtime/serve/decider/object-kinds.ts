/**
 * Tells `object-cache.ts` how to decode bundles and snapshots, and estimates the memory that they take.
 * `npm run bench -- runtime fleet` shows the real heap, against which to check the estimates.
 *
 * A snapshot is first decoded whole. After an eviction it can get a compact form, which keeps most objects compressed
 * (`facts/compact.ts`).
 */
import { once, stringifyJson } from '#engine/values';
import type { LoadPolicies } from '#runtime/admission';
import { decodeBundle, digestOf, toBytes, unpackedSize } from '#runtime/bundle';
import type { Snapshot, SnapshotChanges } from '#runtime/facts';
import { type CompactTables, openTables, packTables, tableTexts } from '#runtime/facts/compact.ts';
import { type Engines, enginesOf } from './engines.ts';
import { decodeSnapshot, parseAtOnce, parseInPieces } from './fact-sources.ts';
import { type CachedKind, clusterOfId, type DecodedObject } from './object-cache.ts';

/** Bytes in the heap for one byte of JSON. Policies become programs, and the rest stays plain objects. */
const POLICY_EXPANSION = 8;
const DATA_EXPANSION = 2;

/** Tells the cache how to decode a bundle into its engines. A bundle's id is its digest, which is verified. */
export function bundleKind(load: LoadPolicies): CachedKind<Engines> {
  return {
    isEvictable: false,
    async decode(bytes, { id: digest }) {
      const { compiled } = await decodeBundle(bytes, digest);
      const heapBytes = once(() => {
        const dataLength = stringifyJson([compiled.params ?? [], compiled.exceptions ?? []]).length;
        return DATA_EXPANSION * dataLength + POLICY_EXPANSION * (unpackedSize(bytes) - dataLength);
      });
      return { value: enginesOf(compiled, load), heapBytes };
    },
  };
}

type SnapshotOrChanges = Snapshot | SnapshotChanges;

/** Bytes of JSON. The text of a larger snapshot can take a good part of a Worker's heap. */
const LARGE_BYTES = 3_000_000;

/** Tells the cache how to decode snapshots, and when to compact them. `unsealingKey`, in PEM, opens the Secrets. */
export function snapshotKind(unsealingKey: string | undefined): CachedKind<SnapshotOrChanges> {
  /** The clusters whose reviews keep most of a snapshot decoded in any case. Compacting theirs would only cost time. */
  const uncompactedClusters = new Set<string>();

  return {
    isEvictable: true,
    async decode(bytes, { id, evictions, renew, makeRoom, onGrowth }) {
      const size = unpackedSize(bytes);
      const cluster = clusterOfId(id);

      // Compact after 1, 2, 4, 8, … evictions. Compacting costs more than decoding, so if even the compact form keeps
      // being evicted, it is tried less and less often.
      const isToCompact = Number.isInteger(Math.log2(evictions)) && !uncompactedClusters.has(cluster);
      const isLarge = size > LARGE_BYTES;
      if (isLarge) makeRoom(DATA_EXPANSION * size);

      const value = await decodeSnapshot(bytes, unsealingKey, isLarge || isToCompact ? parseInPieces : parseAtOnce);
      const heapBytes = fixedSize(DATA_EXPANSION * size);

      // A document of changes is never compacted.
      if ('base' in value) return { value, heapBytes, isAddition: true };

      // Reuse the last compact form if possible: a sender stores a small snapshot each minute, mostly unchanged.
      const renewed = await renew?.(value);
      if (renewed) return renewed;
      if (!isToCompact) return { value, heapBytes };

      // Imported late, so that a cold start does not wait for the compression library.
      const { DEFLATE } = await import('#runtime/facts/shard-codec.ts');
      const tables = openTables(
        packTables(value, size, DEFLATE),
        DEFLATE,
        growthWatcher({ cluster, size, uncompactedClusters, onGrowth }),
      );
      if (tables.unpackedLength() > size / 2) uncompactedClusters.add(cluster);
      return compactForm(tables, tables.snapshotOf(value), await digestOfTables(value));
    },
  };
}

// The closures that outlive `decode` are made below. Made inside it, they could keep the whole snapshot in memory.

function fixedSize(bytes: number): () => number {
  return () => bytes;
}

/** What `growthWatcher` needs of `snapshotKind`. It must not include the snapshot itself. */
interface Growth {
  readonly cluster: string;
  /** Bytes of the snapshot's JSON. */
  readonly size: number;
  readonly uncompactedClusters: Set<string>;
  readonly onGrowth: (heapBytes: number) => void;
}

/**
 * Returns the callback for a compact snapshot that is about to unpack `length` characters of JSON. It makes room in the
 * cache, and stops compacting the cluster's snapshots if that is more than half of this one.
 */
function growthWatcher({ cluster, size, uncompactedClusters, onGrowth }: Growth): (length: number) => void {
  return (length) => {
    if (length > size / 2) uncompactedClusters.add(cluster);
    onGrowth(DATA_EXPANSION * length);
  };
}

/** Builds the cache's form of a compact snapshot. A later snapshot whose tables have the same `digest` shares them. */
function compactForm(tables: CompactTables, value: Snapshot, digest: string): DecodedObject<SnapshotOrChanges> {
  return {
    value,
    packedBytes: tables.packedBytes,
    heapBytes: () => DATA_EXPANSION * tables.unpackedLength() + tables.indexBytes(),
    async renew(later) {
      if ('base' in later || (await digestOfTables(later)) !== digest) return undefined;
      return compactForm(tables, tables.snapshotOf(later), digest);
    },
  };
}

/** Characters of JSON. Each digest is a call to another thread, so small texts are joined. */
const DIGEST_LENGTH = 256_000;

/** Hashes the large parts of a snapshot, without holding all of their text at once. */
async function digestOfTables(snapshot: Snapshot): Promise<string> {
  // Each digest covers the one before.
  let text = '';
  for (const piece of tableTexts(snapshot)) {
    text += piece;
    if (text.length > DIGEST_LENGTH) text = await digestOf(toBytes(text));
  }
  return digestOf(toBytes(text));
}
