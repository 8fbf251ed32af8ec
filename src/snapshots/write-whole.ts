/**
 * Stores a snapshot as one document, in one of two forms. `writer.ts` chooses by the store format that the readers
 * know.
 *
 * From format 8 on, the sender's note (`runtime/facts/sender-note.ts`) can say that a single source is old or
 * incomplete. Older readers can only be told that the whole snapshot is old, or too large.
 *
 * A document must begin with `time`, and then `facts`, which is its version (`runtime/facts/beginning.ts`).
 */

import { InputError } from '#engine/diagnostics';
import type { JsonObject } from '#engine/values';
import { FIRST_FORMAT } from '#runtime/bundle';
import { type SenderNote, senderNoteEntry, TOO_LARGE_MESSAGE, TOO_LARGE_SNAPSHOT } from '#runtime/facts';
import { layOutSections, type Pieces, type SectionLayout, versionOf, wholeText } from './document.ts';
import { type SnapshotLimits, usageOf } from './limits.ts';
import { excessOf, type Packed, pack, packWithin, tablesIn } from './pack.ts';
import type { SealedDraft } from './secrets.ts';
import { commonTime, inOlderForm, MAX_CAUSE } from './source-states.ts';
import { putFacts, putHead } from './stored.ts';
import { noteOf, type SnapshotTarget, snapshotTime, type WriteResult } from './target.ts';

/**
 * Stores the draft as one document, for readers that know format 8. It leaves out namespaces until the document fits,
 * and uses version 8 only if a source is old or incomplete. Rejects with `StoreError`.
 */
export async function writeWholeSnapshot(
  draft: SealedDraft,
  target: SnapshotTarget,
  limits: SnapshotLimits,
): Promise<WriteResult> {
  const layout = layOutSections(draft);
  const time = snapshotTime(commonTime(draft.contents, target.now), target);

  // Build the note anew in each rendering: `packWithin` may have left out a namespace, which the note must name.
  const render = (usageNote: SenderNote): Pieces => {
    const note = { ...noteOf(draft, target), ...usageNote };
    const version = note.sources ? FIRST_FORMAT.sourceStates : versionOf(layout);
    return textWithNote(layout, { time, facts: version, ...draft.sealed }, note);
  };
  const packWith = (usageNote: SenderNote): Packed => packWithin(tablesIn(layout), limits, () => render(usageNote));
  const { bytes } = withUsage(packWith({}), layout, limits, packWith);

  return { head: await putHead(target, bytes), contents: draft.contents };
}

/**
 * Stores the draft as one document that readers before format 8 understand too. If it does not fit, this stores a
 * marker that says so in its place, and rejects with `InputError`. Also rejects with `StoreError`.
 */
export async function writeOlder(
  draft: SealedDraft,
  target: SnapshotTarget,
  limits: SnapshotLimits,
): Promise<WriteResult> {
  const { store, name, head, now, delayMs, isFirstFormat } = target;

  // No `await` may come between this and the packing: a mirror could leave out a namespace meanwhile.
  const { contents, isTooLarge, failure } = inOlderForm(draft.contents, now);
  const layout = layOutSections({ ...draft, contents });

  // This form has one time for all sources, so take that of the oldest table.
  const confirmations = contents.filter(({ table }) => table).map(({ confirmedAt }) => confirmedAt);
  const time = snapshotTime(Math.min(now, ...confirmations), target);
  const note = olderNote(failure, delayMs);

  const firstMembers = { time, facts: isFirstFormat ? 1 : versionOf(layout), ...draft.sealed };
  const packWith = (usageNote: SenderNote): Packed =>
    pack(textWithNote(layout, firstMembers, { ...note, ...usageNote }));
  const packed = isTooLarge ? undefined : withUsage(packWith({}), layout, limits, packWith);

  // Store a marker, because users of the cluster can make a snapshot large on purpose. If nothing were stored, that
  // would count as an outage, and fail open.
  if (!packed || excessOf(packed, limits) > 0) {
    await putFacts(store, name, { time, ...TOO_LARGE_SNAPSHOT }, head.etag);
    throw new InputError(TOO_LARGE_MESSAGE);
  }
  return { head: await putHead(target, packed.bytes), contents };
}

/** Builds the note for readers before format 8. A sender that fails promises no `delayMs`. */
function olderNote(failure: Error | undefined, delayMs: number | undefined): SenderNote {
  if (failure) return { failure: failure.message.slice(0, MAX_CAUSE) };
  return delayMs === undefined ? {} : { delayMs };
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
