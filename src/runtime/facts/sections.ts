/**
 * Names the sections of a snapshot, and lays changes over them. A section is one list of objects: the namespaces, the
 * params of one kind, one look-up, or one RBAC resource. Documents of changes store these names (`changes.ts`), so they
 * are part of the store format.
 *
 * A section's list is never changed. The changes are applied to what a read has selected from it, so a change costs
 * only its own size, and the list's indexes stay valid (`value-index.ts`).
 */
import type { ValueFilter } from '#engine/policy';
import { type JsonObject, order, stringAt } from '#engine/values';

export const NAMESPACES_SECTION = 'namespaces';
/** `type` is `<apiVersion>/<Kind>`. */
export const paramsSection = (type: string): string => `params/${type}`;
/** `index` is that of the look-up in the snapshot's scope. */
export const objectsSection = (index: number): string => `objects/${index}`;
export const rbacSection = (resource: string): string => `rbac/${resource}`;

/** What has changed in one section since the base. */
export interface SectionChanges {
  /** The objects that are new or changed. */
  readonly objects: readonly JsonObject[];
  /** The same by their keys, and `undefined` for each that is deleted. */
  readonly byKey: ReadonlyMap<string, JsonObject | undefined>;
}

/**
 * Returns an object's key: `<namespace>/<name>`, or the name alone. Lists are sorted by it. It is part of the store
 * format too: documents of changes name deleted objects by it.
 */
export function objectKey(object: JsonObject): string {
  const namespace = stringAt(object, 'metadata', 'namespace');
  const name = stringAt(object, 'metadata', 'name');
  return namespace === '' ? name : `${namespace}/${name}`;
}

type Objects = readonly JsonObject[];

/**
 * Returns the objects of a section in one namespace, or in all. It may leave out those that do not pass `filter`, so
 * the caller must still filter. `undefined` if the section is not in shards (see `compact.ts`).
 */
export type ShardedList = (section: string, namespace: string | undefined, filter?: ValueFilter) => Objects | undefined;

/** Runs `select` as if `changes` had been applied to `list`: on each of the two, and then merges the results. */
export function selectWithChanges(
  list: Objects,
  changes: SectionChanges | undefined,
  select: (objects: Objects) => Objects,
): Objects {
  return changes ? withChanges(select(list), changes, select(changes.objects)) : select(list);
}

/** Removes the changed and deleted objects from `found`, and adds those of `changed`, sorted in by key. */
export function withChanges(found: Objects, { byKey }: SectionChanges, changed: Objects): Objects {
  const unchanged = found.filter((object) => !byKey.has(objectKey(object)));
  if (changed.length === 0) return unchanged;
  return [...unchanged, ...changed].sort((a, b) => order(objectKey(a), objectKey(b)));
}

/** The part of `ReadonlyMap` that readers need, so that an overlay or compressed shards can stand in for a map. */
export interface NameMap<Value> extends Iterable<readonly [string, Value]> {
  get(name: string): Value | undefined;
  has(name: string): boolean;
  keys(): Iterable<string>;
  values(): Iterable<Value>;
}

/** A view of `map` in which the entries of `changed` win. One that is `undefined` is deleted. */
export function overlay<Value>(map: NameMap<Value>, changed: ReadonlyMap<string, Value | undefined>): NameMap<Value> {
  const get = (name: string): Value | undefined => (changed.has(name) ? changed.get(name) : map.get(name));

  function* entries(): Generator<readonly [string, Value]> {
    for (const entry of map) if (!changed.has(entry[0])) yield entry;
    for (const [name, value] of changed) if (value !== undefined) yield [name, value];
  }

  return nameMap(get, entries);
}

/** Builds a `NameMap` from a function that finds one value, and one that yields all entries. Both must agree. */
export function nameMap<Value>(
  get: NameMap<Value>['get'],
  entries: () => Iterable<readonly [string, Value]>,
): NameMap<Value> {
  return {
    get,
    has: (name) => get(name) !== undefined,
    [Symbol.iterator]: () => entries()[Symbol.iterator](),
    *keys() {
      for (const [name] of entries()) yield name;
    },
    *values() {
      for (const [, value] of entries()) yield value;
    },
  };
}
