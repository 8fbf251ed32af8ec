/**
 * Store format 7: what a snapshot keeps of the objects in its scope. It maps a part of the scope to what is kept of it,
 * and a part that it does not name is kept whole:
 *
 * | part | kept |
 * |---|---|
 * | `namespaces`, `params` | the annotations with these keys |
 * | `namespaceFields`, `paramFields` (format 8) | of the `VOLATILE_FIELDS`, only these |
 * | a looked-up resource, like `v1/pods` | the objects that match one of these selectors, like `exec=false,tier=db` |
 *
 * A snapshot stores it among its `params`, apart from its scope, because readers of store format 11 look for it there.
 *
 * The scope says which objects policies can read (`scope.ts`). For example, the narrowing `{"namespaces": ["team"]}`
 * then keeps only the annotation `team` of each namespace. Writers of snapshots apply it, in `snapshots/lists.ts`.
 */
import * as v from 'valibot';
import { labelsOf } from '#engine/kubernetes';
import type { Read } from '#engine/schema';
import { type JsonObject, objectAt, own } from '#engine/values';

export const NARROWING = v.record(v.string(), v.array(v.string()));
export type Narrowing = Read<typeof NARROWING>;

/** The key in a snapshot's `params` under which its narrowing is stored. */
export const NARROWING_KEY = 'postern.dev/v1/Narrowing';

interface Resource {
  readonly apiVersion: string;
  readonly resource: string;
}

/** The fields of a `FactsScope` that matter here. */
interface NarrowableScope {
  readonly namespaces: boolean;
  readonly params: readonly unknown[];
  readonly lookups?: readonly Resource[];
  readonly narrowing?: Narrowing;
}

/** Returns a looked-up resource's key in a narrowing, such as `v1/pods`. */
export function partOfLookup({ apiVersion, resource }: Resource): string {
  return `${apiVersion}/${resource}`;
}

/** Returns the keys that a narrowing of this scope can have. */
function narrowableParts({ namespaces, params, lookups = [] }: NarrowableScope): readonly string[] {
  return [
    ...(namespaces ? ['namespaces', 'namespaceFields'] : []),
    ...(params.length > 0 ? ['params', 'paramFields'] : []),
    ...lookups.map(partOfLookup),
  ];
}

/**
 * Joins the scopes' narrowings into one that keeps what any of them keeps, sorted. `undefined` if that is everything.
 */
export function joinNarrowings(scopes: readonly NarrowableScope[]): Narrowing | undefined {
  const joined: Record<string, readonly string[]> = {};

  for (const part of new Set(scopes.flatMap(narrowableParts).sort())) {
    const lists = scopes
      .filter((scope) => narrowableParts(scope).includes(part))
      .map(({ narrowing }) => narrowing?.[part]);

    // If one scope keeps a part whole, so does the result.
    if (lists.every((list) => list !== undefined)) joined[part] = [...new Set(lists.flat())].sort();
  }

  return Object.keys(joined).length > 0 ? joined : undefined;
}

/** Whether `outer` keeps all that `inner` does, of the parts that `inner` has. */
export function keepsAllOf(outer: NarrowableScope, inner: NarrowableScope): boolean {
  return narrowableParts(inner).every((part) => {
    const kept = outer.narrowing?.[part];
    const needed = inner.narrowing?.[part];

    // `undefined` stands for the whole part.
    if (kept === undefined) return true;
    if (needed === undefined) return false;
    return needed.every((item) => kept.includes(item));
  });
}

/**
 * Stands in for annotations that were all dropped. An empty map would count as absent, and a policy can ask
 * `has(namespaceObject.metadata.annotations)`.
 */
const ALL_LEFT_OUT = { 'postern.dev/left-out': '' };

/** Returns the object with only the annotations that `keys` names. Without `keys` it keeps all. */
export function withOnlyAnnotations(object: JsonObject, keys: readonly string[] | undefined): JsonObject {
  const metadata = objectAt(object, 'metadata');
  const annotations = objectAt(metadata, 'annotations');
  if (!keys || !annotations || Object.keys(annotations).length === 0) return object;

  const kept = Object.entries(annotations).filter(([key]) => keys.includes(key));
  return {
    ...object,
    metadata: { ...metadata, annotations: kept.length > 0 ? Object.fromEntries(kept) : ALL_LEFT_OUT },
  };
}

/**
 * Fields of namespaces and params that policies hardly ever read. The first three change with each write, and
 * controllers keep writing the last. Without them, a write that changes nothing else does not change the snapshot.
 */
export const VOLATILE_FIELDS = ['metadata.managedFields', 'metadata.resourceVersion', 'metadata.generation', 'status'];

/** Drops the `VOLATILE_FIELDS` that are not `kept`. Without `kept` it drops none. */
export function withoutVolatileFields(object: JsonObject, kept: readonly string[] | undefined): JsonObject {
  if (!kept) return object;

  const without = (map: JsonObject, prefix: string): JsonObject => {
    const isKept = (key: string): boolean => !VOLATILE_FIELDS.includes(prefix + key) || kept.includes(prefix + key);

    // A key with a dot only looks like one of those paths, such as a top-level field named `metadata.generation`.
    return Object.fromEntries(Object.entries(map).filter(([key]) => key.includes('.') || isKept(key)));
  };
  return { ...without(object, ''), metadata: without(objectAt(object, 'metadata') ?? {}, 'metadata.') };
}

/** Whether an object has all labels of one of the selectors. Without `selectors`, each object counts. */
export function matchesAnySelector(object: JsonObject, selectors: readonly string[] | undefined): boolean {
  const hasLabel = (pair: string): boolean => {
    const [key = '', value] = pair.split('=');
    return own(labelsOf(object), key) === value;
  };
  return selectors?.some((selector) => selector.split(',').every(hasLabel)) ?? true;
}
