/**
 * Which data of a request the API server holds as Go types: the objects of built-in kinds, `request` and `namespaceObject`. Since
 * Kubernetes 1.37, expressions read these types themselves, which shows in a few places. Custom resources are plain maps.
 */
import type { JsonMap, Value } from '#engine/cel/runtime.ts';
import { hasGoTypes, parseApiVersion } from '#engine/kubernetes';
import { isObject, own, type Work } from '#engine/values';
import { PLAIN_SLOT, SLOTS } from './environment.ts';

export type Slots = readonly (Value | undefined)[];

/** Where a list or map is: the name that it is below, and the keys from there. */
export interface DataPath {
  readonly name: string;
  readonly path: readonly string[];
}

/** The typed lists and maps of each evaluation, searched when they are first asked for. */
const known = new WeakMap<Slots, ReadonlyMap<unknown, DataPath>>();

/** Whether a list or map is part of such data. `slots` are the values of the names. */
export function isTyped(value: Value, slots: Slots, work: Work): boolean {
  return placeOf(value, slots, work) !== undefined;
}

/** The place of a list or map; `undefined` when it has no Go type. */
export function placeOf(value: Value, slots: Slots, work: Work): DataPath | undefined {
  const found = known.get(slots) ?? placesIn(slots, work);
  known.set(slots, found);
  return found.get(value);
}

function placesIn(slots: Slots, work: Work): ReadonlyMap<unknown, DataPath> {
  const places = new Map<unknown, DataPath>();
  const add = (value: unknown, name: string, kind: Value | undefined, path: readonly string[]): void => {
    if (typeof value !== 'object' || value === null || (name === 'request' && path[0] === 'options')) return;
    if ((!Array.isArray(value) && !isObject(value)) || holdsAnyJson(path, kind)) return;
    const entries = Object.entries(value);
    work.buildMap(entries.length + 1);
    places.set(value, { name, path });
    for (const [key, item] of entries) add(item, name, kind, [...path, key]);
  };
  const plain = String(slots[PLAIN_SLOT]).split(',');
  for (const [index, name] of SLOTS.entries()) {
    const root = slots[index];
    if (isObject(root) && !plain.includes(name) && HOLDS_TYPE[name]?.(root)) {
      add(root, name, own(root, 'kind'), []);
    }
  }
  return places;
}

/** Whether a field holds any JSON (runtime.RawExtension, metav1.FieldsV1), which expressions read as plain data. */
function holdsAnyJson(path: readonly string[], kind: Value | undefined): boolean {
  switch (path.at(-1)) {
    case 'fieldsV1':
      return true;
    case 'parameters':
      return path.at(-2) === 'opaque';
    case 'data':
      return path.at(-3) === 'devices' || (path.length === 1 && kind === 'ControllerRevision');
    default:
      return false;
  }
}

/** Whether the value of a name has a Go type. */
const HOLDS_TYPE: Readonly<Record<string, (value: JsonMap) => boolean>> = {
  object: isTypedObject,
  oldObject: isTypedObject,
  request: () => true,
  namespaceObject: () => true,
  // Params of built-in kinds have an apiVersion only in validating policies, which get them as plain maps.
  params: (value) => own(value, 'apiVersion') === undefined,
};

function isTypedObject(object: JsonMap): boolean {
  return hasGoTypes(parseApiVersion(String(own(object, 'apiVersion')))?.group ?? '');
}
