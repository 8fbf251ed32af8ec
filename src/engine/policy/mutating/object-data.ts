/**
 * Converts an `Object` value to the data of a patch (API server: pkg/cel/mutation/dynamic/objects.go convertField).
 *
 * A list or map literal is converted if it is the value of a field. A literal inside it is a `ForeignValue`, which no schema
 * allows, and so is every value that is not JSON. Values from the request's data are copied as they are; since 1.37 those of a whole
 * field are converted at all depths, and so is the `TextList` of a function.
 */
import {
  CelMap,
  celGoType,
  isInt,
  Opaque,
  Optional,
  TextList,
  TypeValue,
  Uint,
  type Value,
} from '#engine/cel/runtime.ts';
import { EMPTY_LITERAL } from '#engine/merge';
import { Double, goQuote, isList, isObject, numberOf, type PlainObject, replaceValues, setOwn } from '#engine/values';
import { goType } from '../library/go-type.ts';
import { ForeignValue } from './foreign-value.ts';
import type { NativeLists } from './native-lists.ts';
import { ObjectValue } from './object-values.ts';

/** The data of an Object, or the error of its conversion. */
export type Plain = { readonly object: PlainObject; readonly error?: undefined } | { readonly error: string };

export function plainObject(value: ObjectValue, native: NativeLists): Plain {
  const object: Record<string, unknown> = {};
  for (const [name, field] of value.fields) {
    const plain = fieldValue(field, native);
    if (plain instanceof Unconvertible) return { error: `fail to convert field ${goQuote(name)}: ${plain.text}` };
    setOwn(object, name, plain);
  }
  return { object };
}

class Unconvertible {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** The value of a field. A list or map literal is converted item by item. */
function fieldValue(field: Value, native: NativeLists): unknown {
  if (native.nestedObjectErrors && field instanceof ObjectValue) {
    const plain = plainObject(field, native);
    return plain.error === undefined ? plain.object : new Unconvertible(plain.error);
  }
  if (native.typeOf && field instanceof TextList) return emptyList(field) ?? [...field];
  const value = unwrap(field);
  if (native.typeOf && isData(value, native)) {
    return replaceValues(value, (part) => (part === null ? rawValue(null, native) : emptyList(part)), native.work);
  }
  if (Array.isArray(value) && isBuilt(value) && !native.has(value)) {
    native.work.visitList(value.length);
    return value.length === 0 ? EMPTY_LITERAL : value.map((item) => rawValue(item, native));
  }
  if (!(value instanceof CelMap)) return rawValue(value, native);
  native.work.buildMap(value.size);
  const entries: Record<string, unknown> = {};
  for (const [key, item] of value.entries.values()) {
    if (typeof key !== 'string') return new Unconvertible(keyText(key));
    setOwn(entries, key, rawValue(item, native));
  }
  return entries;
}

/** Whether a list or map is part of the request's data. */
function isData(value: Value | undefined, native: NativeLists): boolean {
  return Array.isArray(value) ? native.has(value) : !(value instanceof CelMap) && isObject(value);
}

function emptyList(value: unknown): readonly never[] | undefined {
  return isList(value) && value.length === 0 ? EMPTY_LITERAL : undefined;
}

/** The value of an item, like `Value()` of cel-go. */
function rawValue(wrapped: Value | undefined, native: NativeLists): unknown {
  const value = unwrap(wrapped);
  if (value === undefined) return null;
  if (value === null) return new ForeignValue(goType(value), value);
  const typed = native.typeOf?.(value);
  if (typed) return new ForeignValue(typed.go, value);
  if (value instanceof ObjectValue) {
    const plain = plainObject(value, native);
    return plain.error === undefined ? plain.object : new ForeignValue('*types.Err', value, plain.error);
  }
  if (Array.isArray(value)) {
    if (!isBuilt(value)) return new ForeignValue('[]string', value);
    return native.has(value) ? value : new ForeignValue(goType(value), value);
  }
  if (value instanceof TypeValue) return value.name;
  if (typeof value !== 'object' || value instanceof Double) return value;
  return !(value instanceof Opaque) && isObject(value) ? value : new ForeignValue(goType(value), value);
}

/** Whether a list is a plain one, not a `TextList` of a function. */
function isBuilt(list: readonly Value[]): boolean {
  return Object.getPrototypeOf(list) === Array.prototype;
}

/** The value inside optionals; `undefined` for an empty one. */
function unwrap(value: Value | undefined): Value | undefined {
  let inner = value;
  while (inner instanceof Optional) inner = inner.value;
  return inner;
}

// k8s: the key is printed by %q, which shows a number as a character, and an error for booleans and doubles
function keyText(key: Value): string {
  const type = celGoType(key);
  const number = key === null ? 0 : key instanceof Uint ? Number(key.value) : isInt(key) ? Number(key) : undefined;
  const printed = number === undefined ? `%!q(${type}=${String(numberOf(key) ?? key)})` : quotedCharacter(number);
  return `map key ${printed} is of type ${type}, not string`;
}

function quotedCharacter(code: number): string {
  const valid = code >= 0 && code <= 0x10ffff && !(code >= 0xd800 && code < 0xe000);
  const character = String.fromCodePoint(valid ? code : 0xfffd);
  return character === "'" ? "'\\''" : `'${goQuote(character).slice(1, -1).replace('\\"', '"')}'`;
}
