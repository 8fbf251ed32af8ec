/**
 * Stores a snapshot as one document.
 *
 * A document must begin with `time`, and then `facts`, which is its version (`runtime/facts/beginning.ts`).
 */

import type { JsonObject } from '#engine/values';
import { type SenderNote, senderNoteEntry } from '#runtime/facts';
import { layOutSections, type Pieces, type SectionLayout, SNAPSHOT_VERSION, wholeText } from './document.ts';
import { type SnapshotLimits, usageOf } from './limits.ts';
import { type Packed, packWithin, tablesIn } from './pack.ts';
import type { SealedDraft } from './secrets.ts';
import { commonTime } from './source-states.ts';
import { putHead, type StoredHead } from './stored.ts';
import { noteOf, type SnapshotTarget, snapshotTime } from './target.ts';
import { refuseOversized } from './too-large.ts';

/**
 * Stores the draft as one document, and leaves out namespaces until that fits. Resolves to `undefined` if another
 * writer was first. Rejects like `refuseOversized`.
 */
export async function writeWholeSnapshot(
  draft: SealedDraft,
  target: SnapshotTarget,
  limits: SnapshotLimits,
): Promise<StoredHead | undefined> {
  const layout = layOutSections(draft);
  const time = snapshotTime(commonTime(draft.contents, target.now), target);

  // Build the note anew in each rendering: `packWithin` may have left out a namespace, which the note must name.
  const render = (usageNote: SenderNote): Pieces => {
    const note = { ...noteOf(draft, target), ...usageNote };
    return textWithNote(layout, { time, facts: SNAPSHOT_VERSION, ...draft.sealed }, note);
  };
  const packWith = (usageNote: SenderNote): Packed => packWithin(tablesIn(layout), limits, () => render(usageNote));
  const packed = withUsage(packWith({}), layout, limits, packWith);

  await refuseOversized(packed, limits, target, time);
  return putHead(target, packed.bytes);
}

function textWithNote(layout: SectionLayout, head: JsonObject, note: SenderNote): Pieces {
  const notes = Object.keys(note).length > 0 ? senderNoteEntry(note) : {};
  return wholeText(layout, { head, notes });
}

/**
 * Returns `packed`, or packs it again with a `usage` note if it is near a limit. The size in gzip is known only after
 * packing, so it takes a second pass.
 */
function withUsage(
  packed: Packed,
  layout: SectionLayout,
  limits: SnapshotLimits,
  packWith: (usageNote: SenderNote) => Packed,
): Packed {
  const usage = usageOf(tablesIn(layout), packed.bytes.byteLength, limits);
  return usage ? packWith({ usage }) : packed;
}
