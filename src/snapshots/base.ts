/**
 * A large snapshot is stored as a base and a document of changes (see `runtime/facts/changes.ts`). This file decides
 * whether a writer can keep its base, and stores the next one.
 *
 * The base is a whole snapshot, under one of two keys of the store: its "slot". `write-changes.ts` chooses the slot,
 * and says when that is safe to overwrite.
 */
import { stringifyJson, timeSince } from '#engine/values';
import { type BundleStore, digestOf, factsBaseKey } from '#runtime/bundle';
import type { BaseReference } from '#runtime/facts';
import type { SectionLayout } from './document.ts';
import { type Packed, tablesIn } from './pack.ts';
import type { SealedDraft } from './secrets.ts';
import { putOver } from './stored.ts';
import type { ObjectTable } from './table.ts';

/** What a writer remembers of the base that it has stored. */
export interface StoredBase {
  readonly reference: BaseReference;
  readonly etag: string;
  /** The mirrors' own tables, not copies. Their `changed` has the keys that differ from this base. */
  readonly tables: readonly ObjectTable[];
  /** The result of `outlineOf` when the base was stored. */
  readonly outline: string;
  readonly sealed: SealedDraft['sealed'];
  /** Bytes of its JSON, and of its gzip. */
  readonly size: number;
  readonly packedSize: number;
  /** Bytes of JSON of all documents of changes that were sent for it. */
  sentChangesBytes: number;
  /** When the store was last seen to have it, in milliseconds since the epoch. */
  checkedAt: number;
}

/**
 * How long a writer trusts that the store still has its base. Another sender, or a restore of the bucket, can replace
 * it. An idle sender has a turn each minute, so it checks in each turn.
 */
const CHECK_MS = 50_000;
/** The function holds the changes beside the base, so they must stay a small part of its limit. */
const MAX_CHANGES_SHARE = 1 / 4;

/** Serializes the parts of a snapshot that a document of changes cannot express. If they change, a new base is due. */
function outlineOf({ scope, notes, otherAuthorizers, sections }: SectionLayout): string {
  return stringifyJson([scope, notes, otherAuthorizers, [...sections.keys()]]);
}

/**
 * Whether the layout can be stored as changes to `base`: only the objects in its tables may differ. The tables must be
 * the same instances, because they track the changes. Secrets are sealed as a whole, so they must be unchanged.
 */
export function isBaseOf(base: StoredBase, layout: SectionLayout, { sealed }: SealedDraft): boolean {
  const tables = tablesIn(layout);
  const hasSameTables = tables.length === base.tables.length && tables.every((table, at) => table === base.tables[at]);
  return hasSameTables && base.sealed.secrets === sealed.secrets && base.outline === outlineOf(layout);
}

/**
 * Whether storing these changes is cheaper than storing a new base, and they are small enough for the function.
 *
 * Each document repeats all changes since the base. A new base pays once the documents together have cost as much as it
 * does. With a base of 10 MB and changes of 2 kB, that is after 100 changes, and a change then costs 200 kB on average.
 */
export function isWorthSending(changes: Packed, base: StoredBase): boolean {
  return base.sentChangesBytes + changes.size <= base.size && changes.size <= base.size * MAX_CHANGES_SHARE;
}

/**
 * Whether the store still has `base`. Within `CHECK_MS` of the last check it says yes without asking. Updates
 * `base.checkedAt`. Rejects with `StoreError`.
 */
export async function isBaseStored(store: BundleStore, name: string, base: StoredBase, now: number): Promise<boolean> {
  if (timeSince(base.checkedAt, now) < CHECK_MS) return true;

  const key = factsBaseKey(name, base.reference.slot);
  const got = await store.get(key, { isUnverified: true, ifNoneMatch: base.etag });
  base.checkedAt = now;
  return got.kind === 'unchanged';
}

/** The etag of each slot; `undefined` for an empty one. */
export type SlotEtags = (string | undefined)[];

/**
 * Reads the etags of both slots. A base that still has its `known` etag is not downloaded. Rejects with `StoreError`.
 */
export async function readSlots(store: BundleStore, name: string, known: SlotEtags): Promise<SlotEtags> {
  const etags: SlotEtags = [];
  for (const slot of [0, 1] as const) {
    const ifNoneMatch = known[slot];
    const got = await store.get(factsBaseKey(name, slot), { isUnverified: true, ...(ifNoneMatch && { ifNoneMatch }) });
    if (got.kind !== 'missing') etags[slot] = got.kind === 'object' ? got.etag : ifNoneMatch;
  }
  return etags;
}

export interface NewBase {
  readonly slot: 0 | 1;
  /** The etag of the base to overwrite; `undefined` if the slot is empty. */
  readonly etag: string | undefined;
  readonly layout: SectionLayout;
  readonly sealed: SealedDraft['sealed'];
  readonly packed: Packed;
}

/** Stores a base in its slot. Resolves to `undefined` if another writer changed the slot. Rejects with `StoreError`. */
export async function storeBase(
  store: BundleStore,
  name: string,
  { slot, etag: knownEtag, layout, sealed, packed }: NewBase,
  now: number,
): Promise<StoredBase | undefined> {
  const etag = await putOver(store, factsBaseKey(name, slot), packed.bytes, knownEtag);
  if (etag === undefined) return undefined;

  return {
    reference: { slot, digest: await digestOf(packed.bytes) },
    etag,
    tables: tablesIn(layout),
    outline: outlineOf(layout),
    sealed,
    size: packed.size,
    packedSize: packed.bytes.byteLength,
    sentChangesBytes: 0,
    checkedAt: now,
  };
}
