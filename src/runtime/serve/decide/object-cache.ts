/**
 * Bundles and snapshots within the memory budget. The least recently used ones lose their decoded form first, and are
 * decoded again on demand. A snapshot then gets a compact form, so a fleet that fits pays nothing for that. Snapshots can lose
 * their stored bytes too, and must then be read again. Bundles never do: they outlast an outage of the store.
 */
import { unpackedSize } from '#runtime/bundle';
import { DeadlineError } from '../deadline.ts';
import { createMemoryBudget } from '../http/memory-budget.ts';
import type { MemoryShares } from './memory.ts';

type Bytes = Uint8Array<ArrayBuffer>;

export interface Decoded<T> {
  readonly value: T;
  /** Estimated bytes of its objects. */
  heapBytes(): number;
  /** Set for a compact form: its bytes outside the heap. */
  readonly packedBytes?: number;
  /** It only adds to another object, so that a review needs both. */
  readonly isAddition?: boolean;
  /** Set for a compact form: that of a later version, if it can share this one's memory. */
  readonly renew?: (later: T) => Promise<Decoded<T> | undefined>;
}

export interface ObjectKind<T> {
  /** `evictions` is how often this object has lost its decoded form. `renew` is that of the last used compact version of it. */
  decode(bytes: Bytes, id: string, evictions: number, renew: Decoded<T>['renew']): Promise<Decoded<T>>;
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

/** It stays after an eviction, until `retain` drops it. */
interface Entry {
  bytes: Bytes | undefined;
  decoded: Decoded<unknown> | undefined;
  readonly isEvictable: boolean;
  readonly decodings: number;
}

/** One review needs a bundle and a snapshot, however large they are. */
const ALWAYS_KEPT = 2;
const LONGEST_WAIT_MS = 30_000;

export function createObjectCache(shares: MemoryShares, now: () => number): ObjectCache {
  /** The least recently used first. */
  const entries = new Map<string, Entry>();
  const room = createMemoryBudget(shares.decoding, now);
  let reportMiss = (): void => undefined;

  const use = (id: string, entry = entries.get(id)): Entry | undefined => {
    entries.delete(id);
    if (entry) entries.set(id, entry);
    return entry;
  };

  /** The id of a snapshot is `<cluster> <version>`. */
  const compactVersionOf = (id: string): Decoded<unknown> | undefined => {
    const prefix = `${id.split(' ')[0]} `;
    return [...entries].findLast(([other, entry]) => other.startsWith(prefix) && isCompact(entry))?.[1].decoded;
  };

  const section = <T>({ decode, isEvictable }: ObjectKind<T>): Section<T> => {
    const decodeOnce = async (id: string, bytes: Bytes): Promise<T> => {
      // Another request may have decoded it meanwhile. INVARIANT: an id names its content.
      const { decoded: known, decodings = 0 } = entries.get(id) ?? {};
      const renew = compactVersionOf(id)?.renew as Decoded<T>['renew'];
      const decoded = known ?? ((await decode(bytes, id, decodings, renew)) as Decoded<unknown>);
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

const isCompact = ({ decoded }: Entry): boolean => decoded?.packedBytes !== undefined;
const heapBytesOf = ({ decoded }: Entry): number => decoded?.heapBytes() ?? 0;
const bufferBytesOf = ({ bytes, decoded }: Entry): number => (bytes?.byteLength ?? 0) + (decoded?.packedBytes ?? 0);

/** `all` has the least recently used entry first. */
function evict(all: readonly Entry[], shares: MemoryShares): void {
  const hasAddition = all.slice(-ALWAYS_KEPT).some(({ decoded }) => decoded?.isAddition);
  const kept = ALWAYS_KEPT + (hasAddition ? 1 : 0);
  const candidates = all.slice(0, -kept);
  if (candidates.length === 0) return;

  const free = (
    victims: readonly Entry[],
    sizeOf: (entry: Entry) => number,
    limit: number,
    loss: Partial<Entry>,
  ): void => {
    let excess = all.reduce((sum, entry) => sum + sizeOf(entry), 0) - limit;
    for (const victim of victims) {
      if (excess <= 0) return;
      const before = sizeOf(victim);
      Object.assign(victim, loss);
      excess -= before - sizeOf(victim);
    }
  };

  // Whole snapshots go first, because they come back small. One that is in use must not push out all that is small already.
  const isWhole = (entry: Entry): boolean => entry.isEvictable && !isCompact(entry) && !entry.decoded?.isAddition;
  const smallBytesOf = (entry: Entry): number => (isWhole(entry) ? 0 : heapBytesOf(entry));
  free(candidates.filter(isWhole), heapBytesOf, shares.decoded, { decoded: undefined });
  free(candidates, smallBytesOf, shares.decoded, { decoded: undefined });

  // A compact snapshot does not need its stored bytes.
  const evictable = candidates.filter(({ isEvictable }) => isEvictable);
  free(evictable.filter(isCompact), bufferBytesOf, shares.compressed, { bytes: undefined });
  free(evictable, bufferBytesOf, shares.compressed, { bytes: undefined, decoded: undefined });
}
