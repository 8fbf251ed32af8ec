/**
 * Stores the snapshots of one cluster, each in the oldest form that serves:
 *
 * | the snapshot | its readers know format 8 | they do not |
 * |---|---|---|
 * | is small, current and whole | one document of version 2 or 3 | the same |
 * | has a source that is old or incomplete | one document of version 8 | `inOlderForm` |
 * | is large | a base and its changes, if it comes from mirrors | one document |
 *
 * The readers are the function and its local copies, which can be of an older release than this writer. "Format" is the
 * store format that they know, and "version" is the snapshot's own member `facts`.
 */
import { MAX_BUNDLE_BYTES } from '#runtime/bundle';
import { shrinkTo, tableBytes } from './budget.ts';
import type { SnapshotDraft } from './document.ts';
import { draftSealer } from './secrets.ts';
import { inOlderForm, sourceStates } from './source-states.ts';
import type { SnapshotTarget, WriteResult } from './target.ts';
import { changesWriter } from './write-changes.ts';
import { writeOlder, writeWholeSnapshot } from './write-whole.ts';

/** From this many bytes of JSON on, a snapshot is large. Below, the calls for a base cost more than sending it all. */
const LARGE_BYTES = 512 * 1024;

/**
 * Stores a snapshot. Rejects with `StoreError`, and with `InputError` if it has stored that the snapshot is too large.
 */
export type WriteSnapshot = (draft: SnapshotDraft, target: SnapshotTarget) => Promise<WriteResult>;

/**
 * Creates the function that stores snapshots. It remembers its base and its sealed Secrets, so keep one for each
 * cluster.
 */
export function snapshotWriter(): WriteSnapshot {
  const changes = changesWriter();
  const sealDraft = draftSealer();

  return async (draft, target) => {
    const tables = draft.contents.flatMap(({ table }) => table ?? []);
    const isLarge = tableBytes(tables) >= LARGE_BYTES;
    const suitsAllReaders = !isLarge && sourceStates(draft.contents, target.now).length === 0;

    // Asking the readers can cost a call of the function. Without their answer, `writeOlder` is used, which all read.
    const readers = suitsAllReaders || target.isFirstFormat ? undefined : await target.readers();
    const limits = { ...target.limits, read: readers?.maxBytes ?? MAX_BUNDLE_BYTES };
    if (readers?.knowFormat8) shrinkTo(tables, limits.read);

    // Reduce to the older form before sealing. A last state which that form drops must not supply the sealed text: the
    // other Secrets in it would pass for current.
    const { contents } = readers?.knowFormat8 ? draft : inOlderForm(draft.contents, target.now);
    const sealed = await sealDraft({ ...draft, contents }, target.sealingKey);

    if (readers?.knowFormat8 && isLarge && target.mayHaveBase) return changes.write(sealed, target, limits);

    // A whole document needs no list of changes. Without that list the base is of no use, so forget both.
    changes.forgetBase();
    for (const { changed } of tables) changed.clear();
    return readers?.knowFormat8 ? writeWholeSnapshot(sealed, target, limits) : writeOlder(sealed, target, limits);
  };
}
