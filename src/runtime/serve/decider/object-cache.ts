/**
 * Caches bundles and snapshots within the memory budget, both as stored bytes and decoded (see `eviction.ts`).
 *
 * The least recently used ones lose their decoded form first, and are decoded again on demand. Only then does a
 * snapshot get a compact form, so a fleet that fits pays nothing for compacting. Snapshots can lose their stored bytes
 * too, and must then be read again. Bundles never do, so that they outlast an outage of the store.
 *
 * The decider has one cache with two sections, for bundles and for snapshots. They share the budget and the ids.
 * `object-kinds.ts` says how each kind is decoded.
 */
import { unpackedSize } from '#runtime/bundle';
import { DeadlineError, pause } from '../deadline.ts';
import { createMemoryBudget } from '../http/memory-budget.ts';
import { createDecodeTurns } from './decode-turns.ts';
import { type CachedObject, evict, isCompact, makeRoomIn, type Weight } from './eviction.ts';
import type { MemoryShares } from './memory.ts';

type Bytes = Uint8Array<ArrayBuffer>;

/** A decoded object, with the memory that it takes. */
export interface DecodedObject<T> extends Weight {
  readonly value: T;
  /** Set for a compact form. Returns the compact form of a later version if that can share this one's memory. */
  readonly renew?: (later: T) => Promise<DecodedObject<T> | undefined>;
}

/** What the cache tells a kind about the object to decode. */
export interface DecodeContext<T> {
  readonly id: string;
  /** How often this object has lost its decoded form. */
  readonly evictions: number;
  /** The `renew` of this cluster's most recently used compact snapshot, if it has one. */
  readonly renew: DecodedObject<T>['renew'];
  /** Call it before decoding takes much of the heap. It evicts bulky snapshots, also the one that was used last. */
  readonly makeRoom: (heapBytes: number) => void;
  /** Call it when the decoded object grows later, with the bytes that its `heapBytes` does not count yet. */
  readonly onGrowth: (heapBytes: number) => void;
}

export interface CachedKind<T> {
  decode(bytes: Bytes, context: DecodeContext<T>): Promise<DecodedObject<T>>;
  /** Whether the stored bytes may be evicted. */
  readonly isEvictable: boolean;
}

/** The objects of one kind. */
export interface Section<T> {
  /**
   * Decodes an object and keeps it. Rejects as `decode` does, and then keeps nothing. Rejects with `DeadlineError` if
   * it cannot get its turn to decode in time.
   */
  add(id: string, bytes: Bytes): Promise<T>;
  /** The object, if it is decoded. Counts as a use. */
  peek(id: string): T | undefined;
  /** Decodes the object again; `undefined` without its bytes. */
  restore(id: string): Promise<T | undefined>;
}

export interface ObjectCache {
  /** Returns the typed access to the objects of one kind. An id must be used with only one section. */
  section<T>(kind: CachedKind<T>): Section<T>;
  /** Returns an object's stored bytes, unless they were evicted. It does not count as a use. */
  bytesOf(id: string): Bytes | undefined;
  /** Call it before something outside the cache takes much of the heap. It spares what the last review has used. */
  onGrowth(heapBytes: number): void;
  /** Forgets all objects but these. */
  retain(ids: ReadonlySet<string>): void;
  /** Sets the listener for objects that are decoded a third time or more. If that goes on, the cache thrashes. */
  onMiss(listener: () => void): void;
}

type CacheEntry = CachedObject<DecodedObject<unknown>>;

/** How long an object waits for its turn to be decoded. No API server waits longer for a review. */
const LONGEST_WAIT_MS = 30_000;

/** Returns the cluster in a snapshot's id. `clusters/read-facts.ts` makes those as `<cluster> <etag or digest>`. */
export function clusterOfId(id: string): string {
  return id.split(' ')[0] ?? '';
}

/** Creates an empty cache within these shares of memory. `now` gives milliseconds. */
export function createObjectCache(shares: MemoryShares, now: () => number, sleep = pause): ObjectCache {
  /** The least recently used first. */
  const entries = new Map<string, CacheEntry>();
  const decodingBudget = createMemoryBudget(shares.decoding, now);
  const inTurn = createDecodeTurns(sleep);
  let reportMiss = (): void => undefined;

  /** Moves an entry to the most recently used end, and returns it. With `entry`, it stores that under the id. */
  const markUsed = (id: string, entry = entries.get(id)): CacheEntry | undefined => {
    entries.delete(id);
    if (entry) entries.set(id, entry);
    return entry;
  };

  const makeRoom = (heapBytes: number): void => makeRoomIn([...entries.values()], shares, heapBytes);
  const onGrowth = (heapBytes: number): void => evict([...entries.values()], shares, heapBytes);

  /** Finds the most recently used compact snapshot of the cluster that `id` belongs to. */
  const compactVersionOf = (id: string): DecodedObject<unknown> | undefined => {
    const prefix = `${clusterOfId(id)} `;
    return [...entries].findLast(([other, entry]) => other.startsWith(prefix) && isCompact(entry))?.[1].decoded;
  };

  const section = <T>({ decode, isEvictable }: CachedKind<T>): Section<T> => {
    /** Decodes an object unless it is decoded already, stores it, and evicts others to stay within the budget. */
    const decodeOnce = async (id: string, bytes: Bytes): Promise<T> => {
      // Another request may have decoded it meanwhile. INVARIANT: an id names its content.
      const { decoded: known, decodings = 0 } = entries.get(id) ?? {};
      const renew = compactVersionOf(id)?.renew as DecodedObject<T>['renew'];
      const context = { id, evictions: decodings, renew, makeRoom, onGrowth };
      const decoded = known ?? ((await decode(bytes, context)) as DecodedObject<unknown>);

      // A second decoding is expected, since that is when a snapshot gets its compact form.
      if (!known && decodings > 1) reportMiss();

      markUsed(id, { bytes, decoded, isEvictable, decodings: decodings + (known ? 0 : 1) });
      evict([...entries.values()], shares);
      return decoded.value as T;
    };

    /** Decodes an object once the budget for concurrent decoding has room for its JSON. */
    const decodeWithinBudget = async (id: string, bytes: Bytes): Promise<T> => {
      if (entries.get(id)?.decoded) return decodeOnce(id, bytes);

      const loaded = await decodingBudget.reserve(id, unpackedSize(bytes), now() + LONGEST_WAIT_MS, () =>
        decodeOnce(id, bytes),
      );
      if (loaded === undefined) throw new DeadlineError('too much is being decoded at the same time');
      return loaded;
    };

    const load = (id: string, bytes: Bytes): Promise<T> => inTurn(id, () => decodeWithinBudget(id, bytes));

    return {
      add: load,
      peek: (id) => markUsed(id)?.decoded?.value as T | undefined,
      async restore(id) {
        const bytes = entries.get(id)?.bytes;
        return bytes && load(id, bytes);
      },
    };
  };

  return {
    section,
    onGrowth,
    bytesOf: (id) => entries.get(id)?.bytes,
    onMiss(listener) {
      reportMiss = listener;
    },
    retain(ids) {
      for (const id of entries.keys()) if (!ids.has(id)) entries.delete(id);
    },
  };
}
