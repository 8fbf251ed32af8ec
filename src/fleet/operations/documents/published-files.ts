/**
 * Remembers which bundles a channel got as files, so that no advice replaces one with the project's sources. That is a
 * note for each channel and digest, so it still holds after a rollback. It cannot be a field of the channel, because
 * a new field there needs a new store format.
 */
import * as v from 'valibot';
import type { BundleStore } from '#runtime/bundle';
import { readNote } from './notes.ts';

const BUNDLE_ORIGIN = v.object({ isFile: v.boolean() });

const readOrigin = (store: BundleStore, name: string) => readNote(store, `files/${name}`, BUNDLE_ORIGIN);

/** Whether a channel last got a bundle as a file, and not from sources. Rejects with `StoreError`. */
export async function wasPublishedAsFile(store: BundleStore, channel: string, digest: string): Promise<boolean> {
  // Release 0.13 wrote one note for all channels.
  const origin = (await readOrigin(store, `${channel}/${digest}`)).value ?? (await readOrigin(store, digest)).value;
  return origin?.isFile === true;
}

/** Notes how a channel gets a bundle. Sources write a note only to correct one. Rejects with `StoreError`. */
export async function noteBundleOrigin(
  store: BundleStore,
  channel: string,
  digest: string,
  isFile: boolean,
): Promise<void> {
  if ((await wasPublishedAsFile(store, channel, digest)) === isFile) return;
  await (await readOrigin(store, `${channel}/${digest}`)).replace({ isFile });
}
