/**
 * Bundles and snapshots within the memory budget. The least recently used ones lose their decoded form first, and are
 * decoded again on demand. A snapshot then gets a compact form, so a fleet that fits pays nothing for that. Snapshots can lose
 * their stored bytes too, and must then be read again. Bundles never do: they outlast an outage of the store.
 */
import { unpackedSize } from '#runtime/bundle';
import { DeadlineError } from '../deadline.ts';
import { createMemoryBudget } from '../http/memory-budget.ts';
import { type Entry, evict, isCompact, makeRoomIn, type Weight } from './eviction.ts';
import type { MemoryShares } from './memory.ts';

type Bytes = Uint8Array<ArrayBuffer>;

export interface Decoded<T> extends Weight {
  readonly value: T;
  /** Set for a compact form: that of a later version, if it can share this one's memory. */
  readonly renew?: (later: T) => Promise<Decoded<T> | undefined>;
}

/** What the cache tells a kind about the object to decode. */
export interface DecodeContext<T> {
  readonly id: string;
  /** How often this object has lost its decoded form. */
  readonly evictions: number;
  /** That of the compact version of this cluster's snapshot that was used last, if there is one. */
  readonly renew: Decoded<T>['renew'];
  /** Call it before decoding takes much of the heap. It evicts bulky snapshots, also the one that was used last. */
  readonly makeRoom: (heapBytes: number) => void;
  /** Call it when the decoded object grows later, with the bytes that its `heapBytes` does not count yet. */
  readonly onGrowth: (heapBytes: number) => void;
}

export interface ObjectKind<T> {
  decode(bytes: Bytes, context: DecodeContext<T>): Promise<Decoded<T>>;
  /** Whether the stored bytes may be evicted. */
  readonly isEvictable: boolean;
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
  /** The listener is called when an object is decoded for the third time or more. If that goes on, the cache thrashes. */
  onMiss(listener: () => void): void;
}

type CacheEntry = Entry<Decoded<unknown>>;

const LONGEST_WAIT_MS = 30_000;

/** The id of a snapshot is `<cluster> <version>`. */
export function clusterOfId(id: string): string {
  return id.split(' ')[0] ?? '';
}

export function createObjectCache(shares: MemoryShares, now: () => number): ObjectCache {
  /** The least recently used first. */
  const entries = new Map<string, CacheEntry>();
  const room = createMemoryBudget(shares.decoding, now);
  let reportMiss = (): void => undefined;

  const use = (id: string, entry = entries.get(id)): CacheEntry | undefined => {
    entries.delete(id);
    if (entry) entries.set(id, entry);
    return entry;
  };

  const makeRoom = (heapBytes: number): void => makeRoomIn([...entries.values()], shares, heapBytes);
  const onGrowth = (heapBytes: number): void => evict([...entries.values()], shares, heapBytes);

  const compactVersionOf = (id: string): Decoded<unknown> | undefined => {
    const prefix = `${clusterOfId(id)} `;
    return [...entries].findLast(([other, entry]) => other.startsWith(prefix) && isCompact(entry))?.[1].decoded;
  };

  const section = <T>({ decode, isEvictable }: ObjectKind<T>): Section<T> => {
    const decodeOnce = async (id: string, bytes: Bytes): Promise<T> => {
      // Another request may have decoded it meanwhile. INVARIANT: an id names its content.
      const { decoded: known, decodings = 0 } = entries.get(id) ?? {};
      const renew = compactVersionOf(id)?.renew as Decoded<T>['renew'];
      const context = { id, evictions: decodings, renew, makeRoom, onGrowth };
      const decoded = known ?? ((await decode(bytes, context)) as Decoded<unknown>);
      if (!known && decodings > 1) reportMiss();

      use(id, { bytes, decoded, isEvictable, decodings: decodings + (known ? 0 : 1) });
      evict([...entries.values()], shares);
      return decoded.value as T;
    };

    const load = async (id: string, bytes: Bytes): Promise<T> => {
      const loaded = await room.reserve(id, unpackedSize(bytes), now() + LONGEST_WAIT_MS, () => decodeOnce(id, bytes));
      if (loaded === undefined) throw new DeadlineError('too much is being decoded at the same time');
      return loaded;
    };

    return {
      add: load,
      peek: (id) => use(id)?.decoded?.value as T | undefined,
      async restore(id) {
        const bytes = entries.get(id)?.bytes;
        return bytes && load(id, bytes);
      },
    };
  };

  return {
    section,
    bytesOf: (id) => entries.get(id)?.bytes,
    onMiss(listener) {
      reportMiss = listener;
    },
    retain(ids) {
      for (const id of entries.keys()) if (!ids.has(id)) entries.delete(id);
    },
  };
}
