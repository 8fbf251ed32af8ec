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
import {
  isBaseOf,
  isBaseStored,
  isWorthSending,
  readSlots,
  type SlotEtags,
  type StoredBase,
  storeBase,
} from './base.ts';
import { layOutSections, renderChanges, type SectionLayout, SNAPSHOT_VERSION, wholeText } from './document.ts';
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

/** What a writer remembers from one write to the next. */
interface WriterState {
  base: StoredBase | undefined;
  /** The etag of this writer's last snapshot. While the store has it, the bases in `slotEtags` may be overwritten. */
  headEtag: string | undefined;
  slotEtags: SlotEtags;
}

/** What one write works with. */
interface Turn {
  readonly draft: SealedDraft;
  readonly layout: SectionLayout;
  /** The time that the snapshot states. */
  readonly time: string;
  readonly target: SnapshotTarget;
  readonly limits: SnapshotLimits;
}

/** Creates a writer for one cluster. */
export function changesWriter(): ChangesWriter {
  const state: WriterState = { base: undefined, headEtag: undefined, slotEtags: [] };

  return {
    forgetBase() {
      state.base = undefined;
    },

    async write(draft, target, limits) {
      // Without a slot that is safe to write, store one whole document. That needs none, and frees both for the next
      // turn.
      const written = (await hasSafeSlot(state, target))
        ? await writeChanges(state, draft, target, limits)
        : await writeWholeSnapshot(draft, target, limits);

      state.headEtag = written?.etag;
      return written;
    },
  };
}

/** Whether the two rules allow a write to the slot that is not in use. Starts anew if another writer was at work. */
async function hasSafeSlot(state: WriterState, target: SnapshotTarget): Promise<boolean> {
  if (await isSoleWriter(state, target)) return true;

  // Rule 2: forget the base. Rule 1: the etags that are read now count only after our next snapshot.
  state.base = undefined;
  state.headEtag = undefined;
  state.slotEtags = await readSlots(target.store, target.name, state.slotEtags);

  const isEmpty = state.slotEtags[otherSlot(target)] === undefined;
  return isEmpty;
}

/** Whether the stored snapshot and its base are those that this writer stored last. */
async function isSoleWriter({ base, headEtag }: WriterState, target: SnapshotTarget): Promise<boolean> {
  const { store, name, head, now } = target;
  if (headEtag === undefined || head.etag !== headEtag) return false;

  return base === undefined || isBaseStored(store, name, base, now);
}

/** Stores a document of changes, after a new base if the last one cannot be kept. */
async function writeChanges(
  state: WriterState,
  draft: SealedDraft,
  target: SnapshotTarget,
  limits: SnapshotLimits,
): Promise<StoredHead | undefined> {
  const time = snapshotTime(commonTime(draft.contents, target.now), target);
  const turn = { draft, layout: layOutSections(draft), time, target, limits };

  const sinceLastBase = state.base && changesThatKeep(state.base, turn);
  if (state.base && sinceLastBase) return putChanges(state.base, sinceLastBase, target);

  const newBase = await renewBase(state, turn);
  return newBase && putChanges(newBase, packChanges(newBase, turn), target);
}

/** Returns the changes since `base` if they express all that differs, are cheaper than a new base, and fit the limits. */
function changesThatKeep(base: StoredBase, turn: Turn): Packed | undefined {
  if (!isBaseOf(base, turn.layout, turn.draft)) return undefined;

  const changes = packChanges(base, turn);
  return isWorthSending(changes, base) && excessOf(changes, turn.limits) === 0 ? changes : undefined;
}

function packChanges({ reference, packedSize }: StoredBase, { draft, layout, time, target, limits }: Turn): Packed {
  const usage = usageOf(tablesIn(layout), packedSize, limits);
  const sender = { ...noteOf(draft, target), ...(usage && { usage }) };

  // `time`, `facts` and `base` must come first, in this order (`runtime/facts/beginning.ts`).
  return pack(renderChanges(layout, { time, facts: SNAPSHOT_VERSION, base: reference, sender }));
}

function putChanges(base: StoredBase, changes: Packed, target: SnapshotTarget): Promise<StoredHead | undefined> {
  base.sentChangesBytes += changes.size;
  return putHead(target, changes.bytes);
}

/** Stores the tables as a new base, in the slot not in use. Resolves to `undefined` if another writer was first. */
async function renewBase(state: WriterState, turn: Turn): Promise<StoredBase | undefined> {
  const { draft, layout, time, target, limits } = turn;
  const { sealed } = draft;

  // Track changes afresh. The old base is useless without its changes, so forget it even if the upload fails.
  // A change that is also in the new base is sent twice, which does no harm.
  state.base = undefined;
  for (const { changed } of tablesIn(layout)) changed.clear();

  const head = { time, facts: SNAPSHOT_VERSION, ...sealed };
  const packed = packWithin(tablesIn(layout), limits, () => wholeText(layout, { head }));
  await refuseOversized(packed, limits, target, time);

  const slot = otherSlot(target);
  const upload = { slot, etag: state.slotEtags[slot], layout, sealed, packed };
  state.base = await storeBase(target.store, target.name, upload, target.now);
  if (state.base) state.slotEtags[slot] = state.base.etag;
  return state.base;
}

/**
 * Returns the slot that the stored snapshot does not name. Readers need the named one until the snapshot is replaced.
 */
function otherSlot({ head }: SnapshotTarget): 0 | 1 {
  return head.slot === 0 ? 1 : 0;
}
