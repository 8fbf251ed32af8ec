/**
 * Store format 8: the snapshot of a large cluster is a base, and one document with all changes since that base.
 *
 * ```
 * {"time": …, "facts": 8, "base": {"slot": 0, "digest": "sha256-…"}, "sender": {…},
 *  "changes": {"namespaces": {"put": […], "deleted": ["old"]}}}
 * ```
 *
 * This document is stored under the snapshot's key. The base is an ordinary snapshot in one of two slots. The sender
 * fills the other slot before it names that one, so a sender that dies in between leaves a pair that fits.
 *
 * This file reads such a document, and combines it with its base. `serve/clusters/read-facts.ts` loads both.
 */
import * as v from 'valibot';
import { type Read, readBy } from '#engine/schema';
import { isObject, type Json, type JsonObject, stringAt } from '#engine/values';
import { FactError } from './fact-source.ts';
import { rbacWithChanges } from './rbac.ts';
import { NAMESPACES_SECTION, objectKey, overlay, type SectionChanges } from './sections.ts';
import { SENDER_NOTE, type SenderNote } from './sender-note.ts';
import { readObjectList, type Snapshot } from './snapshot.ts';

const BASE = v.strictObject({ slot: v.picklist([0, 1]), digest: v.string() });
/** Names a base: its slot in the store, and the digest by which a reader checks that the slot still has it. */
export type BaseReference = Read<typeof BASE>;

/** `snapshots/write-changes.ts` writes this. Released functions refuse an unknown member, except inside `sender`. */
const CHANGES = v.strictObject({
  time: v.pipe(v.string(), v.isoTimestamp()),
  facts: v.literal(8),
  base: BASE,
  sender: SENDER_NOTE,
  changes: v.record(v.string(), v.strictObject({ put: v.array(v.unknown()), deleted: v.array(v.string()) })),
});

/** A document of changes after it was read. `snapshotWithChanges` combines it with its base. */
export interface SnapshotChanges {
  /** Milliseconds since the epoch. */
  readonly time: number;
  readonly base: BaseReference;
  readonly sender: SenderNote;
  /** All that has changed since the base, not since the last upload, by the name of its section (`sections.ts`). */
  readonly sections: ReadonlyMap<string, SectionChanges>;
  /** As in a `Snapshot`, and `undefined` for a namespace that is deleted. */
  readonly created: ReadonlyMap<string, number | undefined>;
}

/** Whether a parsed document has changes, and is not a whole snapshot. It does not check the rest. */
export function isChangesDocument(document: Json): boolean {
  return isObject(document) && 'base' in document;
}

/** Checks a parsed document of changes, and indexes it by section and key. Throws `FactError` if it is malformed. */
export function readChanges(document: Json): SnapshotChanges {
  const read = readBy(CHANGES, document);
  if ('faults' in read) throw new FactError('unavailable', `invalid facts: ${read.faults[0]?.message}`);
  const { time, base, sender, changes } = read.value;

  const sections = new Map<string, SectionChanges>();
  for (const [section, { put, deleted }] of Object.entries(changes)) {
    const objects = readObjectList(put as Json, `changes["${section}"].put`);
    const byKey = new Map<string, JsonObject | undefined>(deleted.map((key) => [key, undefined]));
    for (const object of objects) byKey.set(objectKey(object), object);
    sections.set(section, { objects, byKey });
  }

  const created = new Map<string, number | undefined>();
  for (const [name, object] of sections.get(NAMESPACES_SECTION)?.byKey ?? [])
    created.set(name, object && Date.parse(stringAt(object, 'metadata', 'creationTimestamp')));

  return { time: Date.parse(time), base, sender, sections, created };
}

/** The snapshot that a base and its changes make together. It takes constant time, so each review can call it. */
export function snapshotWithChanges(base: Snapshot, { time, sender, sections, created }: SnapshotChanges): Snapshot {
  const namespaces = sections.get(NAMESPACES_SECTION)?.byKey;
  return {
    ...base,
    time,
    sender,
    changes: sections,
    ...(base.namespaces && namespaces && { namespaces: overlay(base.namespaces, namespaces) }),
    ...(base.created && { created: overlay(base.created, created) }),
    ...(base.rbac && { rbac: rbacWithChanges(base.rbac, sections) }),
  };
}
