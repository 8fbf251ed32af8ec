/**
 * The schema of the note in which a sender describes its own snapshot: how soon changes arrive, and which sources are
 * old or incomplete. The sender is the Pod that copies a cluster's facts into the store, and a source is one list of
 * those facts (`sources.ts`). The note came with store format 6.
 *
 * It is stored among the `params`, because readers refuse a whole snapshot that has an unknown section. They
 * ignore it there, so a sender and its function can be upgraded in any order. For the same reason, these schemas ignore
 * unknown fields.
 *
 * So a new field must be optional, and safe to ignore. If a function that overlooks it would decide wrongly, the
 * snapshot needs a new version, as `sources` did. `snapshots/source-states.ts` writes the states of the sources.
 */
import * as v from 'valibot';
import type { Read } from '#engine/schema';
import type { JsonObject } from '#engine/values';
import { NARROWING } from './narrowing.ts';

export const SENDER_NOTE_KEY = 'postern.dev/v1/Sender';

/**
 * Store format 8: a source that is old or incomplete. An object is named `<namespace>/<name>`, or by its name alone.
 */
const SOURCE_STATE = v.object({
  name: v.string(),
  /** RFC 3339. The snapshot has the state of this time, which is before its own. */
  confirmedAt: v.exactOptional(v.string()),
  /** Why it cannot be listed. Without `confirmedAt`, the snapshot has no state of the list that fails. */
  failure: v.exactOptional(v.string()),
  /** The namespaces whose objects are missing for their size, each with the largest of them. */
  leftOut: v.exactOptional(v.array(v.object({ namespace: v.string(), largest: v.string() }))),
  /** The objects that nest too deeply to be judged by. */
  tooDeep: v.exactOptional(v.array(v.string())),
  /** Store format 9: its last state was cut for earlier policies, and keeps less than the snapshot's narrowing says. */
  narrowing: v.exactOptional(NARROWING),
});
export type SourceState = Read<typeof SOURCE_STATE>;

/** How close a snapshot is to the nearest of its limits. */
const USAGE = v.object({
  percent: v.number(),
  /** The limit in words, with what raises it. */
  limit: v.string(),
  largestSource: v.string(),
});
export type SnapshotUsage = Read<typeof USAGE>;

export const SENDER_NOTE = v.object({
  /**
   * Set if the sender watches the cluster: a change then reaches the store within this time. So when no newer snapshot
   * comes, nothing has changed.
   */
  delayMs: v.exactOptional(v.pipe(v.number(), v.minValue(0))),
  /** All sources count as old, for this reason. Only a sender that cannot write `sources` says that. */
  failure: v.exactOptional(v.string()),
  sources: v.exactOptional(v.array(SOURCE_STATE)),
  /** Only when it is near a limit. */
  usage: v.exactOptional(USAGE),
});
export type SenderNote = Read<typeof SENDER_NOTE>;

/** Returns the note as a member to spread into a snapshot's `params`, whose entries need `metadata`. */
export function senderNoteEntry(note: SenderNote): JsonObject {
  return { [SENDER_NOTE_KEY]: [{ metadata: { name: 'sender' }, ...note }] };
}
