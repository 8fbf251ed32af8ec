/**
 * Bundles and snapshots within the memory budget. The least recently used ones lose their decoded form first, and are
 * decoded again on demand. Snapshots can lose their compressed bytes too, and must then be read again. Bundles never
 * do: they outlast an outage of the store.
 */
import { unpackedSize } from '#runtime/bundle';
import { DeadlineError } from '../deadline.ts';
import { createMemoryBudget } from '../http/memory-budget.ts';
import type { MemoryShares } from './memory.ts';

type Bytes = Uint8Array<ArrayBuffer>;

export interface ObjectKind<T> {
  decode(bytes: Bytes, id: string): Promise<T>;
  /** Estimated bytes in memory for one byte of JSON. */
  readonly expansion: number;
  /** Whether the compressed bytes may be evicted. */
  readonly isEvictable: boolean;
  /** Whether the object only adds to another one, so that a review needs both. */
  readonly isAddition?: (value: T) => boolean;
}

/** The objects of one kind. */
export interface Section<T> {
  /** Rejects as `decode` does, and then keeps nothing. */
  add(id: string, bytes: Bytes): Promise<T>;
  /** The object, if it is decoded. Counts as a use. */
  peek(id: string): T | undefined;
  /** Decodes the object again; `undefined` without its bytes. */
  restore(id: string): Promise<T | undefined>;
}

export interface ObjectCache {
  section<T>(kind: ObjectKind<T>): Section<T>;
  bytesOf(id: string): Bytes | undefined;
  retain(ids: ReadonlySet<string>): void;
}

interface Entry {
  readonly bytes: Bytes;
  readonly decodedBytes: number;
  readonly isEvictable: boolean;
  readonly isAddition: boolean;
  /** The decoded objects of its kind. */
  readonly values: Pick<Map<string, unknown>, 'has' | 'delete'>;
}

/** One review needs a bundle and a snapshot, however large they are. */
const ALWAYS_KEPT = 2;
const LONGEST_WAIT_MS = 30_000;

export function createObjectCache(shares: MemoryShares, now: () => number): ObjectCache {
  /** The least recently used first. */
  const entries = new Map<string, Entry>();
  const room = createMemoryBudget(shares.decoding, now);

  const use = (id: string, entry = entries.get(id)): void => {
    entries.delete(id);
    if (entry) entries.set(id, entry);
  };

  const remove = (id: string): void => {
    entries.get(id)?.values.delete(id);
    entries.delete(id);
  };

  const evict = (): void => {
    let compressed = 0;
    let decoded = 0;
    for (const [id, { bytes, values, decodedBytes }] of entries) {
      compressed += bytes.byteLength;
      if (values.has(id)) decoded += decodedBytes;
    }

    const all = [...entries];
    const hasAddition = all.slice(-ALWAYS_KEPT).some(([, { isAddition }]) => isAddition);
    const kept = ALWAYS_KEPT + (hasAddition ? 1 : 0);
    for (const [id, { bytes, values, decodedBytes, isEvictable }] of all.slice(0, -kept)) {
      const isRemoved = isEvictable && compressed > shares.compressed;
      if ((isRemoved || decoded > shares.decoded) && values.delete(id)) decoded -= decodedBytes;
      if (isRemoved && entries.delete(id)) compressed -= bytes.byteLength;
    }
  };

  const section = <T>({ decode, expansion, isEvictable, isAddition }: ObjectKind<T>): Section<T> => {
    const values = new Map<string, T>();

    const load = async (id: string, bytes: Bytes): Promise<T> => {
      const size = unpackedSize(bytes);
      const loaded = await room.reserve(id, size, now() + LONGEST_WAIT_MS, async () => {
        // Another request may have decoded it meanwhile. INVARIANT: an id names its content.
        const value = values.get(id) ?? (await decode(bytes, id));
        values.set(id, value);
        use(id, {
          bytes,
          decodedBytes: size * expansion,
          isEvictable,
          isAddition: isAddition?.(value) ?? false,
          values,
        });
        evict();
        return value;
      });
      if (loaded === undefined) throw new DeadlineError('too much is being decoded at the same time');
      return loaded;
    };

    return {
      add: load,
      peek(id) {
        use(id);
        return values.get(id);
      },
      async restore(id) {
        const entry = entries.get(id);
        return entry && load(id, entry.bytes);
      },
    };
  };

  return {
    section,
    bytesOf: (id) => entries.get(id)?.bytes,
    retain(ids) {
      for (const id of entries.keys()) if (!ids.has(id)) remove(id);
    },
  };
}
