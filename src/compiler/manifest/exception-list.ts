/**
 * An ExceptionList with `shared` writes the common fields of its exceptions once. Each item is a `name` and the other
 * fields of a `spec`. It is read as one Exception for each item, so nothing else knows this form.
 */
import type { FieldPath } from '#engine/kubernetes';
import { isObject, type Json, type JsonObject, objectAt } from '#engine/values';
import { type Manifest, manifest, type Places, placesAt } from './manifest.ts';

/** `places` are those of the list. Its unknown fields go into the exception, whose schema refuses them. */
export function listedException(list: JsonObject, item: Json, index: number, places: Places): Manifest {
  const { shared = null, items: _, ...head } = list;
  const { name = '', ...own } = isObject(item) ? item : {};
  const spec = isObject(shared) ? { ...shared, ...own } : shared;
  const object = { spec, ...head, kind: 'Exception', metadata: { ...objectAt(list, 'metadata'), name } };

  const writtenAt = (path: FieldPath): FieldPath => {
    const [part, field = ''] = path;
    if (part !== 'spec' && field !== 'name') return path;

    const isShared = !isObject(shared) || (field in shared && !(field in own));
    return [...(isShared ? ['shared'] : ['items', index]), ...path.slice(1)];
  };
  return manifest(object, placesAt(places, writtenAt));
}
