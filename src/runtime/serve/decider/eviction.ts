/**
 * Chooses what `object-cache.ts` drops when it exceeds its shares of the memory budget (`memory.ts`).
 *
 * A cached bundle or snapshot has up to two forms: its stored, gzipped bytes, and a decoded form. A snapshot's decoded
 * form is either whole, or compact: mostly compressed, and unpacked on demand (`facts/compact.ts`). Objects on the heap
 * count against `shares.decoded`. Stored bytes and the compressed parts count against `shares.compressed`.
 *
 * The functions here set an entry's forms to `undefined` in place. They never remove an entry.
 */
import type { MemoryShares } from './memory.ts';

/** The memory that a decoded form takes. */
export interface Weight {
  /** Estimated bytes of its objects. */
  heapBytes(): number;
  /** Set for a compact form: its bytes outside the heap. */
  readonly packedBytes?: number;
  /** Set for a document of changes. It only adds to its base, so a review needs both. */
  readonly isAddition?: boolean;
}

/** An object of the cache. It stays after an eviction, until `retain` drops it. */
export interface CachedObject<Form extends Weight = Weight> {
  /** The gzipped bytes from the store; `undefined` once they are evicted. */
  bytes: Uint8Array<ArrayBuffer> | undefined;
  decoded: Form | undefined;
  /** Whether `bytes` may be dropped: true for a snapshot, and false for a bundle. */
  readonly isEvictable: boolean;
  /** How often it has been decoded. */
  readonly decodings: number;
}

/** How many of the last used entries are spared. One review needs a bundle and a snapshot, however large they are. */
const ALWAYS_KEPT = 2;
/** A compact snapshot that keeps more than this part of the heap's share decoded counts as bulky. */
const BULKY_SHARE = 1 / 20;

export const isCompact = ({ decoded }: CachedObject): boolean => decoded?.packedBytes !== undefined;
const heapBytesOf = ({ decoded }: CachedObject): number => decoded?.heapBytes() ?? 0;
const bufferBytesOf = ({ bytes, decoded }: CachedObject): number =>
  (bytes?.byteLength ?? 0) + (decoded?.packedBytes ?? 0);

/** Whether an entry is a snapshot that takes much of the heap: a whole one, or a compact one with much unpacked. */
function isBulky(entry: CachedObject, shares: MemoryShares): boolean {
  if (!entry.isEvictable || entry.decoded?.isAddition) return false;
  return !isCompact(entry) || heapBytesOf(entry) > BULKY_SHARE * shares.decoded;
}

/**
 * Evicts until the entries fit into their shares, but spares what the last review has used. `entries` has the least
 * recently used entry first. `growth` is the bytes of heap that one of them is about to take in addition.
 */
export function evict(entries: readonly CachedObject[], shares: MemoryShares, growth = 0): void {
  // A review that reads a document of changes needs its base too, so one more entry is spared.
  const hasAddition = entries.slice(-ALWAYS_KEPT).some(({ decoded }) => decoded?.isAddition);
  const candidates = entries.slice(0, -(ALWAYS_KEPT + (hasAddition ? 1 : 0)));

  // Drop bulky snapshots first, because they can be decoded again in their compact form.
  dropBulky(entries, candidates, shares, growth);

  // Then drop other decoded forms. A bulky snapshot that is in use must not push out all that is small already, so it
  // does not count here.
  const smallBytesOf = (entry: CachedObject): number => (isBulky(entry, shares) ? 0 : heapBytesOf(entry));
  freeUntil({ entries, sizeOf: smallBytesOf, limit: shares.decoded }, candidates, dropDecoded);

  // Last, free memory outside the heap. Compact snapshots go first, since they still work without their stored bytes. A
  // snapshot that loses both forms must be read again.
  const buffers = { entries, sizeOf: bufferBytesOf, limit: shares.compressed };
  const snapshots = candidates.filter(({ isEvictable }) => isEvictable);
  freeUntil(buffers, snapshots.filter(isCompact), dropBytes);
  freeUntil(buffers, snapshots, dropAll);
}

/** Drops bulky snapshots until `heapBytes` more fit. It spares none, because two large ones can exhaust a Worker. */
export function makeRoomIn(entries: readonly CachedObject[], shares: MemoryShares, heapBytes: number): void {
  dropBulky(entries, entries, shares, heapBytes);
}

/** Drops the decoded forms of bulky `candidates`, in order, until the heap's share has `room` bytes free. */
function dropBulky(
  entries: readonly CachedObject[],
  candidates: readonly CachedObject[],
  shares: MemoryShares,
  room: number,
): void {
  const bulky = candidates.filter((entry) => isBulky(entry, shares));
  freeUntil({ entries, sizeOf: heapBytesOf, limit: shares.decoded - room }, bulky, dropDecoded);
}

/** The sizes of `entries` together may have `limit` bytes. */
interface Budget {
  readonly entries: readonly CachedObject[];
  readonly sizeOf: (entry: CachedObject) => number;
  readonly limit: number;
}

/** Applies `drop` to one victim after the other, until the budget holds. */
function freeUntil(
  { entries, sizeOf, limit }: Budget,
  victims: readonly CachedObject[],
  drop: (entry: CachedObject) => void,
): void {
  let excess = entries.reduce((sum, entry) => sum + sizeOf(entry), 0) - limit;
  for (const victim of victims) {
    if (excess <= 0) return;
    const before = sizeOf(victim);
    drop(victim);
    excess -= before - sizeOf(victim);
  }
}

function dropDecoded(entry: CachedObject): void {
  entry.decoded = undefined;
}

function dropBytes(entry: CachedObject): void {
  entry.bytes = undefined;
}

function dropAll(entry: CachedObject): void {
  dropDecoded(entry);
  dropBytes(entry);
}
