/**
 * Gives each place of a mutated object a list or map of its own.
 *
 * A mutation can put one JavaScript object at two places, for example by copying a Pod's `securityContext` into a
 * container. In the API server those are two values with different Go types, and ../evaluation/typed-data.ts finds a
 * value's type by its identity.
 */
import { isList, isObject, type Json, type JsonObject, own, type Work } from '#engine/values';

/** Returns a deep copy of `mutated`, except for the parts that `before` has at the same place. */
export function copyNewParts(mutated: JsonObject, before: Json | undefined, work: Work): JsonObject {
  if (mutated === before) return mutated;

  const entries = Object.entries(mutated);
  work.buildMap(entries.length);
  const fieldsBefore = isObject(before) ? before : {};
  return Object.fromEntries(entries.map(([key, value]) => [key, copyValue(value, own(fieldsBefore, key), work)]));
}

function copyValue(value: Json, before: Json | undefined, work: Work): Json {
  if (isObject(value)) return copyNewParts(value, before, work);
  if (value === before || !isList(value)) return value;

  work.visitList(value.length);
  const itemsBefore = isList(before) ? before : [];
  return Array.from(value, (item, index) => copyValue(item, itemsBefore[index], work));
}
