/**
 * Store format 6: what a sender says about its own snapshot. It stands among the `params`, as `OVERSIZED` does, because older functions
 * refuse a whole snapshot that has an unknown section. They ignore it there, so a sender and its function can be upgraded in any order.
 */
import * as v from 'valibot';
import type { Read } from '#engine/schema';
import { type JsonObject, objectAt } from '#engine/values';

export const SENDER_NOTE_KEY = 'postern.dev/v1/Sender';

export const SENDER_NOTE = v.object({
  /** It watches the cluster, and a change reaches the store within this time. So when no newer snapshot comes, nothing has changed. */
  delayMs: v.exactOptional(v.pipe(v.number(), v.minValue(0))),
  /** It has withdrawn the snapshot, because it cannot make a newer one for this reason. */
  failure: v.exactOptional(v.string()),
});
export type SenderNote = Read<typeof SENDER_NOTE>;

/** The document of a snapshot, with this note in place of any other. */
export function withSenderNote(document: JsonObject, note: SenderNote): JsonObject {
  const entry = { metadata: { name: 'sender' }, ...note };
  return { ...document, params: { ...objectAt(document, 'params'), [SENDER_NOTE_KEY]: [entry] } };
}
