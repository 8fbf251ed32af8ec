/** JSON data: its types, and safe access to the members of objects. Only own properties of an object are members. */
import type { Double } from './numbers.ts';
import { unbounded, type Work } from './work.ts';

/** A JSON value with exact numbers. Objects are always plain objects. */
export type Json = null | boolean | number | bigint | string | Double | readonly Json[] | JsonObject;

export interface JsonObject {
  readonly [key: string]: Json;
}

/** A plain object with any members. */
export interface PlainObject {
  readonly [key: string]: unknown;
}

/** Whether a value is a plain object. Its prototype decides, because a member can have the name `constructor`. */
export function isObject(value: unknown): value is PlainObject;
export function isObject(value: Json): value is JsonObject;
export function isObject(value: unknown): value is PlainObject {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

export function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value);
}

const HAS_OWN = Object.prototype.hasOwnProperty;

/** A member of an object; `undefined` when there is none. */
export function own<T>(object: { readonly [key: string]: T }, key: string): T | undefined {
  return HAS_OWN.call(object, key) ? object[key] : undefined;
}

/** The name as a key that the JavaScript engine compares by address. `JSON.parse` gives only short strings that form. */
export function interned(name: string): string {
  // Without a prototype the object is a dictionary, and V8 makes no hidden class for each name.
  return Object.keys({ __proto__: null, [name]: true })[0] ?? name;
}

/** Sets a member. A member `__proto__` is one like any other. */
export function setOwn<T>(target: Record<string, T>, key: string, value: T): void {
  if (key === '__proto__') {
    Object.defineProperty(target, key, { value, writable: true, enumerable: true, configurable: true });
  } else {
    target[key] = value;
  }
}

/** A copy of a map that can be changed. */
export function copyMap<T>(map: { readonly [key: string]: T }, work: Work): Record<string, T> {
  work.buildMap(Object.keys(map).length);
  return { ...map };
}

/** The object at a path of member names; `undefined` when there is none. */
export function objectAt(value: Json | undefined, ...path: readonly string[]): JsonObject | undefined {
  const found = valueAt(value, ...path);
  return isObject(found) ? found : undefined;
}

/** The list at a path of member names; empty when there is none. */
export function listAt(value: Json | undefined, ...path: readonly string[]): readonly Json[] {
  const found = valueAt(value, ...path);
  return isList(found) ? found : [];
}

/** The items of the list at a path of member names, as strings. */
export function stringsAt(value: Json | undefined, ...path: readonly string[]): readonly string[] {
  return listAt(value, ...path).map(String);
}

/** The objects in the list at a path of member names. */
export function objectsAt(value: Json | undefined, ...path: readonly string[]): readonly JsonObject[] {
  const found = valueAt(value, ...path);
  return isList(found) ? found.filter((item) => isObject(item)) : [];
}

/** The string at a path of member names; `''` when there is none. */
export function stringAt(value: Json | undefined, ...path: readonly string[]): string {
  const found = valueAt(value, ...path);
  return typeof found === 'string' ? found : '';
}

/** The value at a path of member names; `undefined` when there is none. */
export function valueAt(value: Json | undefined, ...path: readonly string[]): Json | undefined {
  let here = value;
  for (const key of path) {
    if (!isObject(here)) return undefined;
    here = own(here, key);
  }
  return here;
}

/**
 * The value with replacements somewhere inside it; what does not change is shared. `replace` is called for a value before
 * the values inside it. It returns the replacement, or `undefined` to look inside. `known` has nothing to replace: parts that the
 * value shares with it are not searched.
 */
export function replaceValues(
  value: unknown,
  replace: (value: unknown) => unknown,
  work: Work = unbounded(),
  known?: unknown,
): unknown {
  if (value === known && typeof value === 'object') return value;
  const replacement = replace(value);
  if (replacement !== undefined) return replacement;
  if (isList(value)) {
    work.visitList(value.length);
    const old = isList(known) ? known : undefined;
    let changed: unknown[] | undefined;
    for (let index = 0; index < value.length; index++) {
      const item = replaceValues(value[index], replace, work, old?.[index]);
      if (item === value[index]) continue;
      changed ??= [...value];
      changed[index] = item;
    }
    return changed ?? value;
  }
  if (!isObject(value)) return value;
  const keys = Object.keys(value);
  work.visitMap(keys.length);
  const old = isObject(known) ? known : undefined;
  let changed: Record<string, unknown> | undefined;
  for (const key of keys) {
    const item = replaceValues(value[key], replace, work, old && own(old, key));
    if (item === value[key]) continue;
    changed ??= copyMap(value, work);
    setOwn(changed, key, item);
  }
  return changed ?? value;
}
