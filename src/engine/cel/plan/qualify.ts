/** Selects a field or an index of a value. */
import { Double, isObject, own, type Work } from '#engine/values';
import type { Dialect } from '../dialect.ts';
import { formatValue } from '../values/format-value.ts';
import { formatDouble } from '../values/go-numbers.ts';
import { celGoType, genericGoType, typeName } from '../values/type-name.ts';
import { CelError, CelMap, isMap, Opaque, type Result, Uint, Unconverted, type Value } from '../values/values.ts';
import { type Frame, isHostTyped } from './frame.ts';

/** The value under a key; `undefined` when the key is absent, for which `missing` gives the error. */
export function qualify(value: Value, key: Value): Result | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  if (Array.isArray(value)) return element(value, key);
  if (value instanceof CelMap) return value.get(key);
  if (value instanceof Unconverted) return value.error;
  if (value instanceof Opaque) return typeof key === 'string' ? value.get?.(key) : undefined;
  return typeof key === 'string' && isObject(value) ? own(value, key) : undefined;
}

function element(list: readonly Value[], key: Value): Result | undefined {
  if (typeof key === 'number' && Number.isInteger(key)) return list[key];
  if (typeof key === 'bigint') return undefined;
  if (key instanceof Uint) return list[Number(key.value)];
  if (key instanceof Double) return list[key.value];
  if (typeof key === 'number') return new CelError(`unsupported index value ${formatDouble(key)} in list`);
  return new CelError(`unsupported index type '${typeName(key)}' in list`);
}

/** k8s: data that the host holds in types of its own only has strings as keys. Another key is an error, and not just absent. */
export function refusedKey(value: Value, key: Value, frame: Frame): CelError | undefined {
  if (typeof key === 'string' || !isObject(value) || !isHostTyped(value as Value, frame)) return undefined;
  return new CelError(`unsupported map key type: ${celGoType(key)}`);
}

/** The error for an absent key. */
export function missing(value: Value, key: Value, work: Work): CelError {
  const shown = formatValue(key, work);
  return new CelError(Array.isArray(value) ? `index out of bounds: ${shown}` : `no such key: ${shown}`);
}

/** What `has()` answers: whether the key is present, also when its value is null. */
export function isKeyPresent(value: Value, key: Value): boolean | CelError {
  if (value instanceof Opaque && value.has && typeof key === 'string') return value.has(key);
  const inner = qualify(value, key);
  if (inner instanceof CelError) return inner;
  return inner !== undefined;
}

/** Whether a value can be a key. */
export function isKey(value: Value): boolean {
  switch (typeof value) {
    case 'object':
      return value instanceof Uint || value instanceof Double;
    default:
      return true;
  }
}

/**
 * The error for a value that cannot be a key. It names the Go type, which differs for values that the expression
 * constructed.
 */
export function invalidKey(key: Value, constructed: boolean, { genericCollections }: Dialect): CelError {
  const type = genericCollections ? genericGoType(key, constructed) : goTypeOf(key, constructed);
  return new CelError(`invalid qualifier type: ${type}`);
}

function goTypeOf(value: Value, constructed: boolean): string {
  if (value === null) return constructed ? celGoType(value) : '<nil>';
  if (Array.isArray(value)) return constructed ? '*types.baseList' : '[]interface {}';
  if (value instanceof Opaque) return value.goType ?? celGoType(value);
  return !(value instanceof CelMap) && isMap(value) ? 'map[string]interface {}' : celGoType(value);
}
