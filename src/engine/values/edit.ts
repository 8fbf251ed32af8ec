/** Changes in objects that are not mutable: the result is a copy, or the object itself if nothing changed. */
import { isList, isObject, type Json, type JsonObject, own } from './json.ts';

/** The object with a value in a member. `undefined` removes it. */
export function withMember(object: JsonObject, name: string, value: Json | undefined): JsonObject {
  if (value === own(object, name)) return object;
  if (value !== undefined) return { ...object, [name]: value };
  const { [name]: _, ...rest } = object;
  return rest;
}

/** The object with the members of `defaults` that are absent in it. */
export function filled(object: JsonObject, defaults: JsonObject): JsonObject {
  const missing = Object.keys(defaults).filter((name) => isAbsent(object, name));
  return missing.reduce((filled, name) => withMember(filled, name, defaults[name]), object);
}

/** Whether a member is missing or null. */
export function isAbsent(object: JsonObject, name: string): boolean {
  return (own(object, name) ?? null) === null;
}

/** Changes the object at a path; nothing happens if there is none. */
export function editAt(
  object: JsonObject,
  path: readonly string[],
  change: (inner: JsonObject) => JsonObject,
): JsonObject {
  const [name, ...rest] = path;
  if (name === undefined) return change(object);
  const inner = own(object, name);
  return isObject(inner) ? withMember(object, name, editAt(inner, rest, change)) : object;
}

export function editItems(object: JsonObject, name: string, change: (item: JsonObject) => JsonObject): JsonObject {
  const list = own(object, name);
  if (!isList(list)) return object;
  const items = list.map((item) => (isObject(item) ? change(item) : item));
  return items.some((item, index) => item !== list[index]) ? { ...object, [name]: items } : object;
}
