/** Stores the snapshots of one cluster: a large one from mirrors as a base and its changes, and any other as one document. */
import { MAX_BUNDLE_BYTES } from '#runtime/bundle';
import { shrinkTo, tableBytes } from './budget.ts';
import type { SnapshotDraft } from './document.ts';
import { draftSealer } from './secrets.ts';
import type { StoredHead } from './stored.ts';
import type { SnapshotTarget } from './target.ts';
import { changesWriter } from './write-changes.ts';
import { writeWholeSnapshot } from './write-whole.ts';

/** From this many bytes of JSON on, a snapshot is large. Below, the calls for a base cost more than sending it all. */
const LARGE_BYTES = 512 * 1024;

/**
 * Stores a snapshot, and resolves to its head, or to `undefined` if another writer was first. Rejects with `StoreError`,
 * and with `InputError` if it has stored that the snapshot is too large.
 */
export type WriteSnapshot = (draft: SnapshotDraft, target: SnapshotTarget) => Promise<StoredHead | undefined>;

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

    // Asking can cost a call of the function, and each function reads a snapshot that is not large.
    const maxReadBytes = isLarge ? await target.maxReadBytes() : undefined;
    const limits = { ...target.limits, read: maxReadBytes ?? MAX_BUNDLE_BYTES };
    shrinkTo(tables, limits.read);

    const sealed = await sealDraft(draft, target.sealingKey);
    if (isLarge && target.mayHaveBase) return changes.write(sealed, target, limits);

    // A whole document needs no list of changes. Without that list the base is of no use, so forget both.
    changes.forgetBase();
    for (const { changed } of tables) changed.clear();
    return writeWholeSnapshot(sealed, target, limits);
  };
}
