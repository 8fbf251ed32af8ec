/**
 * Remembers which bundles were published as files, so that no advice replaces one with the project's sources. That is a
 * note for each digest, so it follows the bundle through promotions and rollbacks. It cannot be a field of the channel,
 * because older functions refuse a field that they do not know.
 */
import * as v from 'valibot';
import type { BundleStore } from '#runtime/bundle';
import { readNote } from './notes.ts';

const BUNDLE_ORIGIN = v.object({ isFile: v.boolean() });

const readOrigin = (store: BundleStore, digest: string) => readNote(store, `files/${digest}`, BUNDLE_ORIGIN);

/** Whether a bundle was last published as a file, and not from sources. Rejects with `StoreError`. */
export async function wasPublishedAsFile(store: BundleStore, digest: string): Promise<boolean> {
  return (await readOrigin(store, digest)).value?.isFile === true;
}

/** Notes how a bundle is published. Sources write a note only to correct one. Rejects with `StoreError`. */
export async function noteBundleOrigin(store: BundleStore, digest: string, isFile: boolean): Promise<void> {
  const note = await readOrigin(store, digest);
  if ((note.value?.isFile ?? false) !== isFile) await note.replace({ isFile });
}
