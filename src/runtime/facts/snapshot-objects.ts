/**
 * Answers look-ups, a policy's reads of other objects, from a snapshot. It is a part of `answerFrom` in `snapshot.ts`.
 *
 * A sender's snapshot has a scope, and one list in `objects` for each look-up of that scope. A file that is written by
 * hand has no scope, and its objects stand among the `params`.
 */
import { parseApiVersion } from '#engine/kubernetes';
import type { CompiledLookup, Fact, ObjectNeed } from '#engine/policy';
import { type JsonObject, MAX_NESTING, stringAt } from '#engine/values';
import { FactError } from './fact-source.ts';
import { tooLarge } from './projection.ts';
import { type FactsScope, holdsLookup } from './scope.ts';
import {
  type NameMap,
  objectKey,
  objectsSection,
  type SectionChanges,
  type ShardedList,
  selectWithChanges,
} from './sections.ts';
import type { SenderNote } from './sender-note.ts';
import { lookupSource, refuseLeftOut, stateOfSource } from './sources.ts';
import { objectsWhere } from './value-index.ts';

/** The sections of a `Snapshot` that hold objects. */
interface Sections {
  readonly scope?: FactsScope;
  readonly objects?: readonly (readonly JsonObject[])[];
  readonly shardedList?: ShardedList;
  readonly namespaces?: NameMap<JsonObject>;
  readonly params: ReadonlyMap<string, readonly JsonObject[]>;
  readonly changes?: ReadonlyMap<string, SectionChanges>;
  readonly sender?: SenderNote;
}

/**
 * The key in `params` under which a sender names the resources that it left out for their size. It is not a section of
 * its own, because readers refuse a whole snapshot that has an unknown section.
 */
export const OVERSIZED = 'postern.dev/v1/OversizedLookup';

/** Builds the entry under `OVERSIZED` that names a look-up's resource. */
export function oversizedEntry({ apiVersion, resource }: CompiledLookup): JsonObject {
  return { metadata: { name: `${apiVersion}/${resource}` } };
}

/** Answers one look-up. Throws `FactError` if the snapshot has not looked for its objects, or they exceed a limit. */
export function answerLookup(snapshot: Sections, need: ObjectNeed): Fact<readonly JsonObject[]> {
  const fits = (object: JsonObject, field: 'name' | 'namespace'): boolean =>
    need[field] === undefined || stringAt(object, 'metadata', field) === need[field];

  const found = snapshot.scope ? candidatesInScope(snapshot, need) : candidatesWithoutScope(snapshot, need);
  const value = found.filter((object) => fits(object, 'name') && fits(object, 'namespace'));

  // Fail only a look-up that has found an object which the sender marked as too deeply nested.
  const { tooDeep } = stateOfSource(snapshot.sender, lookupSource(need)) ?? {};
  const tooDeepKey = tooDeep && value.map(objectKey).find((key) => tooDeep.includes(key));
  if (tooDeepKey) throw tooLarge(need, `\`${tooDeepKey}\` nests more than ${MAX_NESTING} levels deep`);

  return value.length > 0 ? { kind: 'found', value } : { kind: 'absent' };
}

/** Narrows a list by one index: that of the need's value, or else of its namespace, or else of its name. */
function candidates(list: readonly JsonObject[], need: ObjectNeed): readonly JsonObject[] {
  if (need.where) return objectsWhere(list, need.where);
  const field = need.namespace === undefined ? 'name' : 'namespace';
  const value = need[field];
  return value === undefined
    ? list
    : objectsWhere(list, { path: ['metadata', field], values: [value], match: 'equal' });
}

/** Builds the error for a look-up without a list: `too-large` if the sender left it out, or else `not-covered`. */
function missingListError({ params }: Sections, need: ObjectNeed): FactError {
  const name = stringAt(oversizedEntry(need), 'metadata', 'name');
  if (params.get(OVERSIZED)?.some((entry) => stringAt(entry, 'metadata', 'name') === name))
    return tooLarge(need, 'the cluster has more of them than fit into a snapshot');
  return new FactError('not-covered', `the cluster's facts hold no ${need.resource} for this look-up`);
}

type Lists = readonly (readonly JsonObject[])[];

/** Finds the candidates in a snapshot with a scope, from the list of the first look-up that covers the need. */
function candidatesInScope(snapshot: Sections, need: ObjectNeed): readonly JsonObject[] {
  const index = snapshot.scope?.lookups?.findIndex((lookup) => holdsLookup(lookup, need)) ?? -1;
  const list = snapshot.shardedList?.(objectsSection(index), need.namespace, need.where) ?? snapshot.objects?.[index];
  if (!list) throw missingListError(snapshot, need);

  refuseLeftOut(snapshot.sender, lookupSource(need), need.namespace === undefined ? undefined : [need.namespace]);
  return selectWithChanges(list, snapshot.changes?.get(objectsSection(index)), (objects) => candidates(objects, need));
}

/** Finds the candidates in a snapshot without a scope, such as one that is written by hand. */
function candidatesWithoutScope(snapshot: Sections, need: ObjectNeed): readonly JsonObject[] {
  const lists = listsOfKind(snapshot, need);
  if (lists.length === 0) throw missingListError(snapshot, need);
  return lists.flatMap((list) => candidates(list, need));
}

/** Each look-up of namespaces gets the same array, because the indexes of a list are cached by its identity. */
const namespaceLists = new WeakMap<object, readonly JsonObject[]>();

/**
 * Returns the lists that hold the need's kind. In files and tests, looked-up objects are among the params. Those in
 * another version of the same API group count too, and are not converted.
 */
function listsOfKind({ params, namespaces }: Sections, { apiVersion, kind }: ObjectNeed): Lists {
  if (apiVersion === 'v1' && kind === 'Namespace' && namespaces) {
    const list = namespaceLists.get(namespaces) ?? [...namespaces.values()];
    namespaceLists.set(namespaces, list);
    return [list];
  }
  const group = parseApiVersion(apiVersion)?.group;
  return [...params]
    .filter(([type]) => type.endsWith(`/${kind}`) && parseApiVersion(type.slice(0, -kind.length - 1))?.group === group)
    .map(([, list]) => list);
}
