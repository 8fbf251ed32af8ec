/**
 * Converts the result of a JSONPatch expression to operations (API server: plugin/policy/mutating/patch/json_patch.go). The
 * API server converts the values to protobuf's Value, so that large ints, times and durations become strings, and
 * Kubernetes' own types are errors.
 */
import {
  CelMap,
  Duration,
  formatDouble,
  formatDuration,
  formatTimestamp,
  isUnreadableItem,
  Opaque,
  Optional,
  Timestamp,
  TypeValue,
  typeName,
  Uint,
  type Value,
} from '#engine/cel/runtime.ts';
import type { JsonPatchOperation } from '#engine/jsonpatch';
import { Double, double, encodeBase64, isList, type Json, own, replaceValues } from '#engine/values';
import { ForeignValue } from './foreign-value.ts';
import type { GoType } from './go-type-at.ts';
import type { NativeLists } from './native-lists.ts';
import { plainObject } from './object-data.ts';
import { JsonPatchValue, ObjectValue, typeNameFaults } from './object-values.ts';

/** The operations, or the API server's error. */
export type Operations = { readonly operations: readonly JsonPatchOperation[] } | { readonly error: string };

export function patchOperations(value: Value, native: NativeLists): Operations {
  if (!Array.isArray(value)) return { error: 'unsupported return type from JSONPatch expression' };
  try {
    const list: readonly Value[] = value;
    return { operations: list.map((item) => operation(item, native)) };
  } catch (thrown) {
    if (!(thrown instanceof PatchError)) throw thrown;
    return { error: thrown.message };
  }
}

/** Its message is the API server's error. */
class PatchError extends Error {}

function conversionError(text: string): PatchError {
  return new PatchError(`JSONPath valueExpression evaluated to a type that could not marshal to JSON: ${text}`);
}

function operation(item: Value, native: NativeLists): JsonPatchOperation {
  if (!(item instanceof JsonPatchValue)) throw new PatchError('type mismatch: unexpected value in a list of JSONPatch');
  const { op, path, from, value } = item;
  const base = from === '' ? { op, path } : { op, path, from };
  if (value === undefined) return base;
  if (value instanceof ObjectValue) {
    const faults = typeNameFaults(value, value.typeName, native.work);
    if (faults.length > 0) throw new PatchError(`type mismatch: ${faults.join('\n')}`);
  }
  return { ...base, value: toJson(value, native) };
}

function toJson(value: Value, native: NativeLists): Json {
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return value;
    case 'bigint':
      return String(value);
    case 'number':
      return Number.isInteger(value) ? intJson(value) : doubleJson(value, 'Value');
  }
  if (value === null) return null;
  if (isUnreadableItem(value)) throw conversionError(value.message);
  if (value instanceof Uint) return value.value <= MAX_SAFE ? Number(value.value) : String(value.value);
  if (value instanceof Double) return doubleJson(value.value, 'Value');
  if (value instanceof Uint8Array) return encodeBase64(value);
  if (value instanceof Timestamp) return formatTimestamp(value);
  if (value instanceof Duration) return formatDuration(value);
  if (value instanceof TypeValue) throw conversionError("type conversion not supported for 'type'");
  if (value instanceof Optional) {
    if (value.value === undefined) throw conversionError('optional.none() dereference');
    return toJson(value.value, native);
  }
  const typed = native.typeOf?.(value);
  if (typed) throw conversionError(typedError(typed));
  if (Array.isArray(value)) {
    native.work.visitList(value.length);
    return value.map((item) => toJson(item, native));
  }
  if (value instanceof ObjectValue) return objectJson(value, native);
  if (value instanceof Opaque) throw conversionError(hostError(value.typeName));
  // Any number of operations can have the same data of the request as their value: they share it.
  if (!(value instanceof CelMap)) return replaceValues(value, changedData, native.work) as Json;
  native.work.buildMap(value.size);
  const entries = [...value.entries.values()];
  return Object.fromEntries(entries.map(([key, item]) => [textKey(key), toJson(item, native)]));
}

function typedError({ kind, go }: GoType): string {
  if (kind === 'struct') return `type conversion error from struct type ${go} to *structpb.Value`;
  return `type conversion error from '${kind === 'list' ? 'list(dyn)' : 'map(dyn, dyn)'}' to '*structpb.Value'`;
}

/** What a value in the data of the request becomes; `undefined` when it stays as it is. */
function changedData(value: unknown): Json | undefined {
  if (typeof value === 'bigint') return String(value);
  if (value instanceof Double) return doubleJson(value.value, 'Value');
  if (Object.is(value, -0)) return 0;
  return emptyList(value);
}

const MAX_SAFE = BigInt(Number.MAX_SAFE_INTEGER);

function intJson(value: number): Json {
  return Object.is(value, -0) ? 0 : value;
}

/** A double after it was written as JSON and read again: a whole number within int64 is an int. */
function doubleJson(value: number, message: 'Value' | 'Struct'): Json {
  if (!Number.isFinite(value)) {
    throw conversionError(
      `json: error calling MarshalJSON for type *structpb.${message}: proto: google.protobuf.Value.number_value: invalid ${formatDouble(value)} value`,
    );
  }
  if (!Number.isInteger(value)) return value;
  if (Number.isSafeInteger(value)) return intJson(value);
  return Math.abs(value) < 2 ** 63 ? BigInt(value) : double(value);
}

function textKey(key: Value): string {
  if (typeof key === 'string') return key;
  const type = typeName(key);
  if (type === 'int' || type === 'uint') throw conversionError(`unsupported type conversion from '${type}' to string`);
  if (type === 'bool') throw conversionError("type conversion error from bool to 'string'");
  if (type === 'double') throw conversionError("type conversion error from Double to 'string'");
  if (type === 'list') throw conversionError("type conversion error from list to 'string'");
  throw conversionError(`type conversion error from '${type.replace('google.protobuf.', '')}' to 'string'`);
}

/** The names of Kubernetes' own types in errors. */
const SHORT_NAMES: Readonly<Record<string, string>> = {
  'kubernetes.NamedFormat': 'Format',
  'kubernetes.Quantity': 'Quantity',
  'kubernetes.Semver': 'Semver',
  'kubernetes.URL': 'URL',
  'net.CIDR': 'CIDR',
  'net.IP': 'IP',
};

function hostError(type: string): string {
  if (type === 'JSONPatch') return 'cannot convert to native type: *structpb.Value';
  if (type === 'kubernetes.variables') return 'disallowed conversion from "kubernetes.variables" to ""';
  return `type conversion error from '${own(SHORT_NAMES, type) ?? type}' to '*structpb.Value'`;
}

function objectJson(value: ObjectValue, native: NativeLists): Json {
  const plain = plainObject(value, native);
  if (plain.error !== undefined) throw conversionError(plain.error);
  return replaceValues(plain.object, structData, native.work) as Json;
}

/** What a value becomes in protobuf's Struct, where all numbers are doubles; `undefined` when it stays as it is. */
function structData(value: unknown): Json | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return doubleJson(Number(value), 'Struct');
  if (value instanceof Double) return doubleJson(value.value, 'Struct');
  if (value instanceof ForeignValue) {
    if (value.value instanceof Uint8Array) return encodeBase64(value.value);
    if (value.value instanceof Uint) return doubleJson(Number(value.value.value), 'Struct');
    throw conversionError(`proto: invalid type: ${value.goType}`);
  }
  return emptyList(value);
}

/** An empty list literal is a list in a JSON Patch, and not null as in an ApplyConfiguration. */
function emptyList(value: unknown): Json | undefined {
  return isList(value) && value.length === 0 ? [] : undefined;
}
