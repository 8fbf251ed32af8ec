/** How the cache decodes bundles and snapshots, and what they weigh. `npm run bench -- runtime fleet` shows the real heap. */
import { once, stringifyJson } from '#engine/values';
import { decodeBundle, digestOf, toBytes, unpackedSize } from '#runtime/bundle';
import type { Snapshot, SnapshotChanges } from '#runtime/facts';
import type { LoadPolicies } from '#runtime/review';
import { type Engines, enginesOf } from './engines.ts';
import { decodeSnapshot } from './fact-sources.ts';
import type { Decoded, ObjectKind } from './object-cache.ts';

/** Bytes in the heap for one byte of JSON. Policies become programs, and the rest stays plain objects. */
const POLICY_EXPANSION = 8;
const DATA_EXPANSION = 2;

export function bundleKind(load: LoadPolicies): ObjectKind<Engines> {
  return {
    isEvictable: false,
    async decode(bytes, digest) {
      const { compiled } = await decodeBundle(bytes, digest);
      const heapBytes = once(() => {
        const dataLength = stringifyJson([compiled.params ?? [], compiled.exceptions ?? []]).length;
        return DATA_EXPANSION * dataLength + POLICY_EXPANSION * (unpackedSize(bytes) - dataLength);
      });
      return { value: enginesOf(compiled, load), heapBytes };
    },
  };
}

/** `unsealingKey` opens the Secrets, and is in PEM. */
export function snapshotKind(unsealingKey: string | undefined): ObjectKind<Snapshot | SnapshotChanges> {
  return {
    isEvictable: true,
    async decode(bytes, _, evictions, renew) {
      const size = unpackedSize(bytes);
      const value = await decodeSnapshot(bytes, unsealingKey);
      const heapBytes = (): number => DATA_EXPANSION * size;
      if ('base' in value) return { value, heapBytes, isAddition: true };

      // A sender stores a small snapshot anew each minute, mostly with the same objects.
      const renewed = await renew?.(value);
      if (renewed) return renewed;

      // Compacting costs more than decoding. If even the compact form keeps being evicted, it is tried less and less often.
      return Number.isInteger(Math.log2(evictions)) ? compactFormOf(value, size) : { value, heapBytes };
    },
  };
}

/** No closure here may use `whole`, or it would stay in memory. */
async function compactFormOf(whole: Snapshot, size: number): Promise<Decoded<Snapshot | SnapshotChanges>> {
  // Its library builds tables when it is loaded, which a cold start must not wait for.
  const { compactSnapshot, tablesText } = await import('#runtime/facts/compact.ts');
  const digestOfTables = (snapshot: Snapshot): Promise<string> => digestOf(toBytes(tablesText(snapshot)));

  const digest = await digestOfTables(whole);
  const { snapshot, renewed, packedBytes, unpackedLength } = compactSnapshot(whole, size);

  const formOf = (value: Snapshot): Decoded<Snapshot | SnapshotChanges> => ({
    value,
    packedBytes,
    heapBytes: () => DATA_EXPANSION * unpackedLength(),
    async renew(later) {
      return 'base' in later || (await digestOfTables(later)) !== digest ? undefined : formOf(renewed(later));
    },
  });
  return formOf(snapshot);
}
