/**
 * Writes the drafted exceptions of one file as an ExceptionList, which has their common fields once:
 *
 *   shared: { namespaces: [shop], owner: team-a, … }
 *   items: [{ name: latest-tag.shop, policies: [latest-tag], objects: […] }, …]
 *
 * An item gets each field of `shared` that it does not set itself.
 */
import { groupsOf } from '#engine/values';
import type { DraftedException } from './documents.ts';

/**
 * The fields that limit an exception. An item of the list cannot unset a shared field, so one of these is shared only
 * if all drafts have the same value.
 */
const SCOPE_FIELDS: readonly string[] = ['clusters', 'namespaces', 'objects'];
/** Each draft has these. The most frequent value is shared, and other drafts keep their own. */
const REQUIRED_FIELDS: readonly string[] = ['reason', 'owner', 'expires'];

/**
 * Builds an ExceptionList whose `shared` has the fields that the drafts have in common. It takes the annotations of the
 * first draft, because all drafts of one command have the same.
 */
export function exceptionList(drafts: readonly DraftedException[]): object {
  const shared = sharedFields(drafts);

  const sharedTexts = new Set(shared.map((entry) => JSON.stringify(entry)));
  const byWorkload = groupsOf(drafts, ({ spec }) => JSON.stringify([spec.namespaces, spec.objects])).flat();
  const items = byWorkload.map(({ metadata, spec }) => ({
    name: metadata.name,
    ...Object.fromEntries(Object.entries(spec).filter((entry) => !sharedTexts.has(JSON.stringify(entry)))),
  }));

  const annotations = drafts[0]?.metadata.annotations;
  const head = {
    apiVersion: 'postern.dev/v1',
    kind: 'ExceptionList',
    ...(annotations && { metadata: { annotations } }),
  };
  return { ...head, shared: Object.fromEntries(shared), items };
}

type SpecField = readonly [name: string, value: unknown];

/** Chooses the fields for `shared`, each with its most frequent value. */
function sharedFields(drafts: readonly DraftedException[]): readonly SpecField[] {
  const fields = drafts.flatMap(({ spec }) => Object.entries(spec));
  const shared: SpecField[] = [];

  for (const name of [...SCOPE_FIELDS, ...REQUIRED_FIELDS]) {
    const occurrences = fields.filter(([field]) => field === name);
    const byValue = groupsOf(occurrences, (field) => JSON.stringify(field));
    const [mostFrequent] = byValue.toSorted((a, b) => b.length - a.length);
    if (!mostFrequent) continue;

    if (REQUIRED_FIELDS.includes(name) || mostFrequent.length === drafts.length) shared.push(mostFrequent[0]);
  }
  return shared;
}
