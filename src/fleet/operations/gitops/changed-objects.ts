/** Compares the accounts, roles and Pods that a cluster should have with those of its last export. */
import { referenceOf, referenceText } from '#cluster-client';
import { type JsonObject, stringAt } from '#engine/values';
import type { ObjectWrite } from '../installation/own-denials.ts';
import { DIGEST_ANNOTATION, indexObjects } from '../objects/objects.ts';
import { type Exported, FACTS, sharedObjectsIn } from './folder.ts';

/**
 * Lists the `wanted` objects that are new or changed, each with its exported version. They must have the annotation
 * `DIGEST_ANNOTATION`. Parsing is slow in a large fleet, so only documents with another digest are parsed.
 */
export function listChangedObjects(wanted: readonly JsonObject[], { files }: Exported): readonly ObjectWrite[] {
  const documents = (files[FACTS] ?? '').split(/^---\r?\n/m);
  const isTextOf = (text: string, object: JsonObject): boolean =>
    text.includes(stringAt(object, 'metadata', 'annotations', DIGEST_ANNOTATION));

  const changed = wanted.filter((object) => !documents.some((text) => isTextOf(text, object)));
  const outdated = documents.filter((text) => !wanted.some((object) => isTextOf(text, object)));
  const exported = indexObjects(outdated.flatMap((text) => sharedObjectsIn(text)));

  return changed.map((object) => ({ object, oldObject: exported.get(referenceText(referenceOf(object))) }));
}

/** Takes some changes out of the `wanted` objects: a changed object keeps its old version, and a new one is left out. */
export function holdBackWrites(wanted: readonly JsonObject[], writes: readonly ObjectWrite[]): readonly JsonObject[] {
  const heldBack = new Map(writes.map((write) => [referenceText(referenceOf(write.object)), write]));

  return wanted.flatMap<JsonObject>((object) => {
    const write = heldBack.get(referenceText(referenceOf(object)));
    return write ? (write.oldObject ?? []) : object;
  });
}
