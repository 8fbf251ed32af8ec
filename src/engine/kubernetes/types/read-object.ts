/**
 * Reads an object into its Go type and writes it again, field by field.
 *
 * The walk collects the errors. `decode` goes on after a wrong JSON type and reports the first one, but stops at an error of
 * a type with its own reader (quantities, times). `convert` stops at the first error of any kind.
 */
import {
  copyMap,
  goJsonType,
  goQuote,
  isList,
  isObject,
  type Json,
  type JsonObject,
  own,
  setOwn,
  type Work,
} from '#engine/values';
import { fieldText } from '../field-path.ts';
import type { ObjectKind } from '../group-version.ts';
import type { NativeField, NativeType, ScalarType, StructType } from './go-types.ts';
import { describe, type Reader, readScalar, zeroScalar } from './scalar.ts';

/** Whether a field that a struct does not have stays as it is. Otherwise it is dropped and reported. */
export type KeepsField = (struct: StructType, name: string) => boolean;

/** The state of one reading. */
export interface ReadState {
  readonly reader: Reader;
  /** Whether keys are read in alphabetical order. */
  readonly sorted: boolean;
  readonly work: Work;
  readonly keeps: KeepsField | undefined;
  /** The Go names of the fields from the root to here. */
  readonly path: string[];
  /** The keys and indexes from the root to here. */
  readonly place: (string | number)[];
  /** The Go names of the structs from the root to here. */
  readonly structs: string[];
  /** An error for each unknown field. */
  readonly unknown: string[];
  /** The first error after which the reading went on. */
  first: string | undefined;
  /** The error that ended the reading. */
  stop: string | undefined;
}

export function newWalk(reader: Reader, sorted: boolean, work: Work, keeps?: KeepsField): ReadState {
  const lists = { path: [], place: [], structs: [], unknown: [] };
  return { reader, sorted, work, keeps, ...lists, first: undefined, stop: undefined };
}

/** Ends a reading. It is thrown and caught in this module. */
class Stop extends Error {}

/** Reads an object as a kind. `known` is an earlier result: parts that the object shares with it are not read again. */
export function readObject(
  walk: ReadState,
  struct: StructType,
  kind: ObjectKind,
  object: Json,
  known?: JsonObject,
): JsonObject {
  try {
    const source = isObject(object) ? object : {};
    const named =
      source['kind'] === kind.kind && source['apiVersion'] === kind.apiVersion
        ? source
        : { ...source, apiVersion: kind.apiVersion, kind: kind.kind };
    return readFields(walk, struct, named, known, true);
  } catch (stop) {
    if (!(stop instanceof Stop)) throw stop;
    walk.stop = stop.message;
    return {};
  }
}

/** The steps of a scalar with a text form of its own, such as a quantity, without those of its characters. */
const SCALAR_STEPS = 20;

/** `known` is what an earlier reading wrote at this place. */
function read(walk: ReadState, type: NativeType, value: Json | undefined, known: Json | undefined): Json {
  if (value === null || value === undefined) return zero(type);
  // Not for numbers: -0 equals 0, and is written as 0.
  if (value === known && typeof value !== 'number') return value;
  switch (type.kind) {
    case 'struct':
      if (isObject(value)) return readFields(walk, type, value, known, false);
      return mistyped(walk, type, value, 'restore struct from:');
    case 'list':
      if (isList(value)) return readItems(walk, type.item, value, known);
      return mistyped(walk, type, value, 'restore slice from');
    case 'map':
      if (isObject(value)) return readEntries(walk, type.item, value, known);
      return mistyped(walk, type, value, 'restore map from');
    default: {
      if (isPlain(type, value)) return value;
      walk.work.spend(SCALAR_STEPS + (typeof value === 'string' ? value.length : 0));
      const result = readScalar(type, value, walk.reader);
      if ('value' in result) return result.value;
      if ('stop' in result) throw new Stop(result.stop);
      if ('error' in result) walk.first ??= result.error;
      else if ('stopMismatch' in result) throw new Stop(mismatchText(walk, result.stopMismatch, result.go));
      else walk.first ??= mismatchText(walk, result.mismatch, result.go);
      return zeroScalar(type);
    }
  }
}

/** Whether a value is one of the common scalars that are written as they are read. */
function isPlain(type: ScalarType, value: Json): boolean {
  switch (type.kind) {
    case 'string':
      return typeof value === 'string';
    case 'bool':
      return typeof value === 'boolean';
    case 'int32':
      return typeof value === 'number' && (value | 0) === value && !Object.is(value, -0);
    case 'int64':
      return typeof value === 'number' && Number.isSafeInteger(value) && !Object.is(value, -0);
    default:
      return false;
  }
}

function mistyped(walk: ReadState, type: NativeType, value: Json, verb: string): Json {
  if (walk.reader === 'convert') throw new Stop(`cannot ${verb} ${goKind(value)}`);
  walk.first ??= mismatchText(walk, describe(value), type.go);
  return zero(type);
}

/** Go's `reflect.Kind` of a value. */
function goKind(value: Json): string | undefined {
  return isList(value) ? 'slice' : isObject(value) ? 'map' : goJsonType(value);
}

function mismatchText(walk: ReadState, what: string, go: string): string {
  const struct = walk.structs.at(-1);
  const place =
    walk.reader === 'convert' || struct === undefined
      ? 'Go value'
      : `Go struct field ${struct.slice(struct.indexOf('.') + 1)}.${walk.path.join('.')}`;
  return `json: cannot unmarshal ${what} into ${place} of type ${go}`;
}

function readFields(
  walk: ReadState,
  struct: StructType,
  value: JsonObject,
  known: Json | undefined,
  root: boolean,
): JsonObject {
  const old = isObject(known) ? known : undefined;
  let changed: Record<string, Json> | undefined;
  walk.structs.push(struct.go);
  for (const key of keysOf(walk, value)) {
    if (root && (key === 'apiVersion' || key === 'kind')) continue;
    const field = struct.fields.get(key);
    if (field === undefined && walk.keeps?.(struct, key)) continue;
    const given = value[key];
    const written = field === undefined ? ABSENT : readField(walk, key, field, given, old && own(old, key));
    if (field === undefined) reportUnknown(walk, key);
    if (written === given) continue;
    changed ??= copyMap(value, walk.work);
    if (written === ABSENT) delete changed[key];
    else setOwn(changed, key, written);
  }
  walk.structs.pop();
  for (const [name, field] of struct.required) {
    if (Object.hasOwn(value, name)) continue;
    changed ??= copyMap(value, walk.work);
    changed[name] = field.presence === 'nullable' ? null : zero(field.type);
  }
  // A patch with empty parts, which are not written, has changed nothing.
  if (changed && old && haveSameMembers(changed, old)) return old;
  return changed ?? value;
}

function haveSameMembers(one: JsonObject, other: JsonObject): boolean {
  const names = Object.keys(one);
  return names.length === Object.keys(other).length && names.every((name) => one[name] === own(other, name));
}

function reportUnknown(walk: ReadState, key: string): void {
  const place = fieldText([...walk.place, key]);
  walk.work.write(place.length);
  walk.unknown.push(`unknown field ${goQuote(place)}`);
}

const ABSENT: unique symbol = Symbol('not written');

function readField(
  walk: ReadState,
  key: string,
  field: NativeField,
  value: Json | undefined,
  known: Json | undefined,
): Json | typeof ABSENT {
  if (value === null && field.presence === 'given') return ABSENT;
  if (value === null && field.presence === 'nullable') return null;
  walk.path.push(field.place);
  walk.place.push(key);
  const written = read(walk, field.type, value, known);
  walk.path.pop();
  walk.place.pop();
  return field.presence === 'nonzero' && isZero(written) ? ABSENT : written;
}

function isZero(value: Json): boolean {
  if (value === null || value === '' || value === 0 || value === false) return true;
  if (isList(value)) return value.length === 0;
  return typeof value === 'object' && Object.keys(value).length === 0;
}

function readItems(
  walk: ReadState,
  type: NativeType,
  value: readonly Json[],
  known: Json | undefined,
): readonly Json[] {
  const old = known !== undefined && isList(known) ? known : undefined;
  let changed: Json[] | undefined;
  walk.work.visitList(value.length);
  for (let index = 0; index < value.length; index += 1) {
    const item = value[index] ?? null;
    walk.place.push(index);
    const written = read(walk, type, item, old?.[index]);
    walk.place.pop();
    if (written === item) continue;
    if (!changed) walk.work.visitList(value.length);
    changed ??= [...value];
    changed[index] = written;
  }
  return changed ?? value;
}

function readEntries(walk: ReadState, type: NativeType, value: JsonObject, known: Json | undefined): JsonObject {
  const old = isObject(known) ? known : undefined;
  let changed: Record<string, Json> | undefined;
  for (const key of keysOf(walk, value)) {
    walk.place.push(key);
    const written = read(walk, type, value[key], old && own(old, key));
    walk.place.pop();
    if (written === value[key]) continue;
    changed ??= copyMap(value, walk.work);
    setOwn(changed, key, written);
  }
  return changed ?? value;
}

function keysOf(walk: ReadState, value: JsonObject): readonly string[] {
  const keys = Object.keys(value);
  walk.work.visitMap(keys.length);
  return walk.sorted ? keys.sort() : keys;
}

/** The JSON of a type's zero value. */
function zero(type: NativeType): Json {
  if (type.kind === 'list' || type.kind === 'map') return null;
  if (type.kind !== 'struct') return zeroScalar(type);
  const fields: Record<string, Json> = {};
  for (const [name, field] of type.required) fields[name] = field.presence === 'nullable' ? null : zero(field.type);
  return fields;
}
