/** Stores a snapshot as one document. */

import { InputError } from '#engine/diagnostics';
import type { JsonObject } from '#engine/values';
import { FIRST_FORMAT } from '#runtime/bundle';
import { type SenderNote, senderNoteEntry, TOO_LARGE_MESSAGE, TOO_LARGE_SNAPSHOT } from '#runtime/facts';
import { type Layout, layoutOf, type Pieces, versionOf, wholeText } from './document.ts';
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
export async function writeWhole(
  draft: SealedDraft,
  target: SnapshotTarget,
  limits: SnapshotLimits,
): Promise<WriteResult> {
  const layout = layoutOf(draft);
  const time = snapshotTime(commonTime(draft.contents, target.now), target);

  const packWith = (more: SenderNote): Packed =>
    packWithin(tablesIn(layout), limits, () => {
      const note = { ...noteOf(draft, target), ...more };
      return textWithNote(
        layout,
        { time, facts: note.sources ? FIRST_FORMAT.sourceStates : versionOf(layout), ...draft.sealed },
        note,
      );
    });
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
  const layout = layoutOf({ ...draft, contents });
  const time = snapshotTime(
    Math.min(now, ...contents.map((content) => (content.table ? content.confirmedAt : now))),
    target,
  );
  const note = failure ? { failure: failure.message.slice(0, MAX_CAUSE) } : delayMs === undefined ? {} : { delayMs };

  const start = { time, facts: isFirstFormat ? 1 : versionOf(layout), ...draft.sealed };
  const packWith = (more: SenderNote): Packed => pack(textWithNote(layout, start, { ...note, ...more }));
  const packed = isTooLarge ? undefined : withUsage(packWith({}), layout, limits, packWith);

  // Store a marker, because users of the cluster can make a snapshot large on purpose. If nothing were stored, that
  // would count as an outage, and fail open.
  if (!packed || excessOf(packed, limits) > 0) {
    await putFacts(store, name, { time, ...TOO_LARGE_SNAPSHOT }, head.etag);
    throw new InputError(TOO_LARGE_MESSAGE);
  }
  return { head: await putHead(target, packed.bytes), contents };
}

function textWithNote(layout: Layout, head: JsonObject, note: SenderNote): Pieces {
  const notes = Object.keys(note).length > 0 ? senderNoteEntry(note) : {};
  return wholeText(layout, { head, notes });
}

/**
 * Returns `packed`, or packs it again with a `usage` note if it is near a limit. The size in gzip is known only after
 * packing, so it takes a second pass.
 */
function withUsage(
  packed: Packed,
  layout: Layout,
  limits: SnapshotLimits,
  packWith: (more: SenderNote) => Packed,
): Packed {
  const usage = usageOf(tablesIn(layout), packed.bytes.byteLength, limits);
  return usage ? packWith({ usage }) : packed;
}
