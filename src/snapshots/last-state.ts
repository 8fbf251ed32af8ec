/**
 * Reads the last state of a list back from the stored snapshot, for `merge.ts`. A writer that cannot list some objects
 * stores those again with their earlier time, so that reviews see them as old, and not as absent.
 *
 * This is the inverse of `document.ts` and `source-states.ts`. What they store of a part (one entry of the scope, see
 * `lists.ts`) must be restored here, or the next snapshot loses it.
 */
import { labelsOf, parseSelectorText, selectorMatches } from '#engine/kubernetes';
import { type JsonObject, stringAt } from '#engine/values';
import {
  type FactsScope,
  fromNameList,
  holdsLookup,
  holdsScope,
  objectKey,
  objectsSection,
  type ParamScope,
  paramsSection,
  rbacSection,
  type Snapshot,
  selectWithChanges,
  stateOfSource,
  UNSERVED_KINDS,
} from '#runtime/facts';
import type { Content } from './contents.ts';
import type { ScopeEntry } from './lists.ts';
import { isOfSecrets, ObjectTable } from './table.ts';

/** What is known of one part without listing it now: its objects, and when they were last confirmed. */
export type LastState = Omit<Content, 'part' | 'error'>;

/**
 * Rebuilds the table of one part from the stored snapshot, with the time at which it was last confirmed. Returns
 * `undefined` if the snapshot was not made for this entry of `scope`.
 *
 * Sealed Secrets cannot be opened here. Their table is empty, and `sealed` carries the stored text instead.
 */
export function lastStateOf({ part }: Content, scope: FactsScope, stored: Snapshot): LastState | undefined {
  const { subject, source } = part;
  if (!stored.scope) return undefined;

  const needed = scopeOfSubject(subject, scope);

  // Ask only whether the snapshot was made for these objects. How much it kept of each is compared below.
  if (!holdsScope({ ...stored.scope, narrowing: {} }, needed)) return undefined;

  const sealedText = isOfSecrets(part) ? stored.sealedSecrets : undefined;
  const objects = sealedText === undefined ? storedObjectsOf(subject, stored) : [];
  if (!objects) return undefined;

  // A new policy can ask for more annotations than were kept. The other policies must not lose the last state for that,
  // so it is used all the same, and marked with the `narrowing` that it was stored with.
  const { confirmedAt, leftOut = [], narrowing = stored.scope.narrowing } = stateOfSource(stored.sender, source) ?? {};
  const isNarrower = narrowing && !holdsScope({ ...needed, narrowing }, needed);

  const table = new ObjectTable(part);
  for (const { namespace, largest } of leftOut) table.leftOut.set(namespace, largest);
  for (const object of objects) table.putKept(objectKey(object), object);

  const unserved = fromNameList(stored.params.get(UNSERVED_KINDS)) ?? [];
  const isUnserved = subject.kind === 'params' && unserved.includes(paramType(subject.param));
  return {
    table,
    confirmedAt: confirmedAt ? Date.parse(confirmedAt) : (stored.time ?? 0),
    ...(isUnserved && { isUnserved }),
    ...(isNarrower && { narrowing }),
    ...(sealedText !== undefined && { sealed: { text: sealedText, scope: stored.scope } }),
  };
}

/**
 * Builds a scope with only this one entry. It has the given scope's narrowing, which says what is kept of the objects
 * (see `runtime/facts/narrowing.ts`).
 */
export function scopeOfSubject(subject: ScopeEntry, { namespaces, narrowing }: FactsScope): FactsScope {
  return {
    namespaces: subject.kind === 'namespaces' && namespaces,
    access: subject.kind === 'rbac',
    params: subject.kind === 'params' ? [subject.param] : [],
    ...(subject.kind === 'lookup' && { lookups: [subject.lookup] }),
    ...(narrowing && { narrowing }),
  };
}

/** Returns the stored objects of one entry, with the snapshot's changes applied; `undefined` if it has no such list. */
function storedObjectsOf(subject: ScopeEntry, stored: Snapshot): readonly JsonObject[] | undefined {
  const inSection = (section: string, list: readonly JsonObject[] | undefined): readonly JsonObject[] | undefined =>
    list && selectWithChanges(list, stored.changes?.get(section), (objects) => objects);

  switch (subject.kind) {
    case 'namespaces':
      return storedNamespaces(stored);
    case 'params': {
      const type = paramType(subject.param);
      return inSection(paramsSection(type), stored.params.get(type))?.filter((object) =>
        belongsToEntry(subject.param, object),
      );
    }
    case 'lookup': {
      const index = stored.scope?.lookups?.findIndex((lookup) => holdsLookup(lookup, subject.lookup)) ?? -1;
      return inSection(objectsSection(index), stored.objects?.[index]);
    }
    case 'rbac':
      return inSection(rbacSection(subject.resource), stored.rbac?.lists.get(subject.resource));
  }
}

/**
 * Returns the stored namespaces. One that is only in `created` gets just its name and creation time. Every cluster has
 * namespaces, so a snapshot without any has not listed them, and the result is `undefined`.
 */
function storedNamespaces({ namespaces, created }: Snapshot): readonly JsonObject[] | undefined {
  const objects = [...(created?.keys() ?? [])].map((name) => {
    const time = created?.get(name);
    return namespaces?.get(name) ?? { metadata: { name, creationTimestamp: time ? new Date(time).toISOString() : '' } };
  });
  return objects.length > 0 ? objects : undefined;
}

function paramType({ apiVersion, kind }: ParamScope): string {
  return `${apiVersion}/${kind}`;
}

/**
 * Whether an object belongs to this entry of the scope. The stored list of a kind mixes the params of all entries, and
 * an entry that works must not get old objects through one that fails.
 */
function belongsToEntry({ namespace, name, selector = '' }: ParamScope, object: JsonObject): boolean {
  const has = (field: string, value: string | undefined): boolean =>
    value === undefined || stringAt(object, 'metadata', field) === value;
  return has('namespace', namespace) && has('name', name) && (selector === '' || isSelected(selector, object));
}

function isSelected(selector: string, object: JsonObject): boolean {
  const parsed = parseSelectorText(selector);
  return !('error' in parsed) && selectorMatches(parsed, labelsOf(object));
}
