/**
 * Stores a snapshot as the changes since its base, and a new base when that is due.
 *
 * A base is in one of two slots, and the stored changes name theirs. They must never lose it, even with two writers.
 * The slot that they do not name may not be free: the other writer may have filled it, and be about to name it.
 *
 * Each write is a compare-and-swap by etag, and a writer follows two rules:
 *
 * 1. It overwrites only a base that it saw **before** it last replaced the snapshot. Whoever was about to name that
 *    base has the snapshot's earlier etag, so their write will fail.
 * 2. Once another writer has replaced the snapshot, it never names its own earlier base again. By the first rule, the
 *    other writer may now overwrite that.
 *
 * For example, the stored changes name slot 0, and this writer did not store them:
 *
 * - If slot 1 is empty, it stores a base there, and then changes that name it.
 * - If slot 1 is filled, it notes both etags and stores one whole document. In its next turn it may use a slot.
 *
 * "Head" here means the document under the snapshot's own key (`StoredHead`), and not the store's `head.json`.
 */
import { FIRST_FORMAT } from '#runtime/bundle';
import {
  isBaseOf,
  isBaseStored,
  isWorthSending,
  readSlots,
  type SlotEtags,
  type StoredBase,
  storeBase,
} from './base.ts';
import { layOutSections, renderChanges, type SectionLayout, versionOf, wholeText } from './document.ts';
import { type SnapshotLimits, usageOf } from './limits.ts';
import { excessOf, type Packed, pack, packWithin, tablesIn } from './pack.ts';
import type { SealedDraft } from './secrets.ts';
import { commonTime } from './source-states.ts';
import { putHead, type StoredHead } from './stored.ts';
import { noteOf, type SnapshotTarget, snapshotTime } from './target.ts';
import { refuseOversized } from './too-large.ts';
import { writeWholeSnapshot } from './write-whole.ts';

export interface ChangesWriter {
  /** Stores the draft. Resolves to `undefined` if another writer was first. Rejects like `refuseOversized`. */
  write(draft: SealedDraft, target: SnapshotTarget, limits: SnapshotLimits): Promise<StoredHead | undefined>;
  /**
   * Makes the next write start from a new base. Whoever clears a table's `changed` must call this, because that set is
   * all that says how the table differs from the base.
   */
  forgetBase(): void;
}

/** Creates a writer for one cluster. It remembers its base and the etags of both slots from one write to the next. */
export function changesWriter(): ChangesWriter {
  let base: StoredBase | undefined;
  /** The etag of this writer's last snapshot. While the store has it, the bases in `slotEtags` may be overwritten. */
  let headEtag: string | undefined;
  let slotEtags: SlotEtags = [];

  /** Stores the tables as a new base, in the slot not in use. Resolves to `undefined` if another writer was first. */
  const renewBase = async (
    { sealed }: SealedDraft,
    layout: SectionLayout,
    time: string,
    target: SnapshotTarget,
    limits: SnapshotLimits,
  ): Promise<StoredBase | undefined> => {
    const { store, name, now } = target;

    // Track changes afresh. The old base is useless without its changes, so forget it even if the upload fails.
    // A change that is also in the new base is sent twice, which does no harm.
    base = undefined;
    for (const { changed } of tablesIn(layout)) changed.clear();

    const firstMembers = { time, facts: versionOf(layout), ...sealed };
    const packed = packWithin(tablesIn(layout), limits, () => wholeText(layout, { head: firstMembers }));
    await refuseOversized(packed, limits, target, time);

    const slot = otherSlot(target);
    base = await storeBase(store, name, { slot, etag: slotEtags[slot], layout, sealed, packed }, now);
    if (base) slotEtags[slot] = base.etag;
    return base;
  };

  /** Stores a document of changes, after a new base if the last one cannot be kept. */
  const writeChanges: ChangesWriter['write'] = async (draft, target, limits) => {
    const layout = layOutSections(draft);
    const time = snapshotTime(commonTime(draft.contents, target.now), target);

    const changesSince = ({ reference, packedSize }: StoredBase): Packed => {
      const usage = usageOf(tablesIn(layout), packedSize, limits);
      const sender = { ...noteOf(draft, target), ...(usage && { usage }) };

      // `time`, `facts` and `base` must come first, in this order (`runtime/facts/beginning.ts`).
      return pack(renderChanges(layout, { time, facts: FIRST_FORMAT.sourceStates, base: reference, sender }));
    };

    // Keep the base if the changes can express all that differs, are cheaper than a new base, and fit the limits.
    const lastBase = base;
    const changesSinceLast = lastBase && isBaseOf(lastBase, layout, draft) ? changesSince(lastBase) : undefined;
    const keepsBase =
      lastBase &&
      changesSinceLast &&
      isWorthSending(changesSinceLast, lastBase) &&
      excessOf(changesSinceLast, limits) === 0;

    const usedBase = keepsBase ? lastBase : await renewBase(draft, layout, time, target, limits);
    if (!usedBase) return undefined;

    const changes = keepsBase ? changesSinceLast : changesSince(usedBase);
    usedBase.sentChangesBytes += changes.size;
    return putHead(target, changes.bytes);
  };

  return {
    forgetBase() {
      base = undefined;
    },

    async write(draft, target, limits) {
      const { store, name, head, now } = target;
      // If the snapshot or its base is not the one that this writer stored, forget the base, and look at both slots.
      const isOwnHead = headEtag !== undefined && head.etag === headEtag;
      const isSoleWriter = isOwnHead && (!base || (await isBaseStored(store, name, base, now)));
      if (!isSoleWriter) {
        base = undefined;
        headEtag = undefined;
        slotEtags = await readSlots(store, name, slotEtags);
      }

      // Without a slot that is safe to write, store one whole document. That needs none, and frees both for the next
      // turn.
      const hasFreeSlot = isSoleWriter || slotEtags[otherSlot(target)] === undefined;
      const written = await (hasFreeSlot ? writeChanges : writeWholeSnapshot)(draft, target, limits);
      headEtag = written?.etag;
      return written;
    },
  };
}

/**
 * Returns the slot that the stored snapshot does not name. Readers need the named one until the snapshot is replaced.
 */
function otherSlot({ head }: SnapshotTarget): 0 | 1 {
  return head.slot === 0 ? 1 : 0;
}
