/**
 * Finds the data of a request that the API server holds as Go types: the objects of built-in kinds, `request` and
 * `namespaceObject`. Since Kubernetes 1.37, expressions read these types themselves, which shows in a few places, such
 * as comparisons (typed-equality.ts). Custom resources are plain maps.
 *
 * Values carry no mark. A list or map is recognised by its identity, so this data must never be changed in place.
 */
import type { JsonMap, Value } from '#engine/cel/runtime.ts';
import {
  type GoShape,
  hasGoTypes,
  type ObjectKind,
  parseApiVersion,
  shapeAtKey,
  shapeOfKind,
} from '#engine/kubernetes';
import { isList, isObject, own, type Work } from '#engine/values';
import { goKindOfParam } from '../matching/params.ts';
import { PLAIN_SLOT, SLOTS } from './environment.ts';

/** The values of the names, in the order of `SLOTS`. */
export type Slots = readonly (Value | undefined)[];

/** Where a list or map is: the name that it is below, and the keys from there. */
export interface DataPath {
  readonly name: string;
  readonly path: readonly string[];
}

/** A list or map that has a Go type. */
export interface TypedPart {
  readonly shape: GoShape | undefined;
  readonly parent: TypedPart | undefined;
  /** Its key or index in the parent. Without a parent, the name that it is the value of. */
  readonly key: string;
}

/** The value of a name, if that has a Go type. */
interface TypedRoot {
  readonly name: string;
  readonly value: JsonMap;
}

const rootsOfScope = new WeakMap<Slots, readonly TypedRoot[]>();
/** A root is walked when it is first searched. All policies of a review share the result. */
const partsOfRoot = new WeakMap<JsonMap, ReadonlyMap<unknown, TypedPart>>();

/** Whether a list or map has a Go type. */
export function isTyped(value: Value, slots: Slots, work: Work): boolean {
  return findTypedPart(value, slots, work) !== undefined;
}

/** Returns the place of a list or map, or `undefined` if it has no Go type. */
export function findTypedPath(value: Value, slots: Slots, work: Work): DataPath | undefined {
  const path: string[] = [];
  for (let part = findTypedPart(value, slots, work); part; part = part.parent) path.unshift(part.key);

  const name = path.shift();
  return name === undefined ? undefined : { name, path };
}

/** Searches the values of the names for a list or map. Returns `undefined` if it has no Go type. */
export function findTypedPart(value: Value, slots: Slots, work: Work): TypedPart | undefined {
  if (!isList(value) && !isObject(value)) return undefined;

  for (const root of typedRoots(slots)) {
    const part = typedParts(root, work).get(value);
    if (part) return part;
  }
  return undefined;
}

function typedRoots(slots: Slots): readonly TypedRoot[] {
  const known = rootsOfScope.get(slots);
  if (known) return known;

  const plainNames = String(slots[PLAIN_SLOT]).split(',');
  const roots = SLOTS.flatMap((name, index) => {
    const value = slots[index];
    return isObject(value) && !plainNames.includes(name) && hasGoType({ name, value }) ? [{ name, value }] : [];
  });
  rootsOfScope.set(slots, roots);
  return roots;
}

function typedParts(root: TypedRoot, work: Work): ReadonlyMap<unknown, TypedPart> {
  const known = partsOfRoot.get(root.value);
  if (known) return known;

  const parts = new Map<unknown, TypedPart>();
  const add = (collection: object, part: TypedPart): void => {
    const keys = Object.keys(collection);
    work.buildMap(keys.length + 1);
    parts.set(collection, part);

    for (const key of keys) {
      // In an inventory a placeholder is a getter, and calling it would leave the policy undecided.
      const item: unknown = Object.getOwnPropertyDescriptor(collection, key)?.value;
      if (!isList(item) && !isObject(item)) continue;

      const shape = isList(collection) ? part.shape : shapeAtKey(part.shape, key);
      // Expressions read a field that holds any JSON (runtime.RawExtension, metav1.FieldsV1) as plain data.
      if (shape !== 'raw') add(item, { shape, parent: part, key });
    }
  };

  add(root.value, { shape: shapeOfRoot(root), parent: undefined, key: root.name });
  partsOfRoot.set(root.value, parts);
  return parts;
}

function hasGoType(root: TypedRoot): boolean {
  return root.name === 'request' || goKindOf(root) !== undefined;
}

function shapeOfRoot(root: TypedRoot): GoShape | undefined {
  const kind = goKindOf(root);
  return kind ? shapeOfKind(kind) : ADMISSION_REQUEST;
}

/** Returns the kind of a name's value, if the API server holds that as an object of a built-in kind. */
function goKindOf({ name, value }: TypedRoot): ObjectKind | undefined {
  if (name === 'namespaceObject') return { apiVersion: 'v1', kind: 'Namespace' };
  if (name === 'params') return goKindOfParam(value);
  if (name !== 'object' && name !== 'oldObject') return undefined;

  const apiVersion = String(own(value, 'apiVersion'));
  const isBuiltIn = hasGoTypes(parseApiVersion(apiVersion)?.group ?? '');
  return isBuiltIn ? { apiVersion, kind: String(own(value, 'kind')) } : undefined;
}

const GROUP_VERSION_KIND: GoShape = new Map();
const GROUP_VERSION_RESOURCE: GoShape = new Map();

/** The shape of `request` (k8s.io/api admission/v1), which the table of kinds lacks. */
const ADMISSION_REQUEST: GoShape = new Map<string, GoShape>([
  ['kind', GROUP_VERSION_KIND],
  ['requestKind', GROUP_VERSION_KIND],
  ['resource', GROUP_VERSION_RESOURCE],
  ['requestResource', GROUP_VERSION_RESOURCE],
  ['userInfo', new Map()],
  ['options', 'raw'],
]);
