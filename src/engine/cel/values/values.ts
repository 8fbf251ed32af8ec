/**
 * CEL values. Plain JSON data is used as it is, without copies.
 *
 * | CEL | JavaScript |
 * |---|---|
 * | null, bool, string | `null`, `boolean`, `string` (well-formed UTF-16) |
 * | int | integral `number` within ±(2^53-1), otherwise `bigint` (never a `bigint` inside that range) |
 * | double | non-integral, infinite or NaN `number`; integral doubles (-0 too) are boxed in `Double` |
 * | uint | `Uint` |
 * | bytes | `Uint8Array` |
 * | list | array |
 * | map | a plain JSON object, or `CelMap` for everything that a literal or a macro builds |
 * | timestamp, duration, type, optional | `Timestamp`, `Duration`, `TypeValue`, `Optional` |
 * | host types | a subclass of `Opaque` |
 *
 * An evaluation error is a `CelError`. INVARIANT: it is never stored inside another value.
 */
import { Boxed, Double, type Int, isObject, MAX_INT64, MIN_INT64, normalizeInt, type Work } from '#engine/values';
import { Interrupt } from './interrupt.ts';

export type Value =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | Double
  | Uint
  | Timestamp
  | Duration
  | TypeValue
  | Optional
  | CelMap
  | Opaque
  | readonly Value[]
  | JsonMap;

/** A JSON object. Only own properties are entries. */
export interface JsonMap {
  readonly [key: string]: Value;
}

/** What an expression evaluates to. */
export type Result = Value | CelError;

/** An evaluation error, with the API server's text. */
export class CelError extends Boxed {
  readonly message: string;
  constructor(message: string) {
    super();
    this.message = message;
  }
}

/**
 * Builds a list that has a size, but whose items fail when they are read (plan/typed-slices.ts).
 *
 * It is the only value that holds errors, and `Value` does not allow for that. An index or a loop variable needs no
 * care, because it returns the item as its `Result`. Code that looks at items itself must ask `isUnreadableItem`.
 */
export function unreadableList(length: number, error: CelError): Value {
  return Array.from({ length }, () => error) as unknown as Value;
}

/** Whether an item of a list is one of `unreadableList`. */
export function isUnreadableItem(item: unknown): item is CelError {
  return item instanceof CelError;
}

/** An unsigned 64-bit integer; the value is always in range. */
export class Uint extends Boxed {
  readonly value: bigint;
  constructor(value: bigint) {
    super();
    this.value = value;
  }
}

/** A point in time. */
export class Timestamp extends Boxed {
  /** Nanoseconds since the Unix epoch. */
  readonly nanos: bigint;
  /** The offset of the text that it was read from, in seconds east of UTC. Only printing uses it. */
  readonly offset: number;
  constructor(nanos: bigint, offset = 0) {
    super();
    this.nanos = nanos;
    this.offset = offset;
  }
}

/** A span of time, which can be negative. */
export class Duration extends Boxed {
  /** Nanoseconds, within int64. */
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    super();
    this.nanos = nanos;
  }
}

/** The value of `type(x)` and of the name of a type. */
export class TypeValue extends Boxed {
  readonly name: string;
  constructor(name: string) {
    super();
    this.name = name;
  }
}

/** `optional.of(value)`, or `optional.none()` when `value` is `undefined`. */
export class Optional extends Boxed {
  static readonly none: Optional = new Optional(undefined);
  readonly value: Value | undefined;
  constructor(value: Value | undefined) {
    super();
    this.value = value;
  }
}

/** A value of a type that the host defines, for example a quantity or the authorizer. */
export abstract class Opaque extends Boxed {
  /** The name that `type(x)` prints and that signatures use. */
  abstract readonly typeName: string;
  /** The name of the API server's Go type, which some errors show. */
  get goType(): string | undefined {
    return undefined;
  }
  /** The value after cel-go converted it to Go and back. Without it the value stays the same. */
  native?(): Value;
  /** Equality with any other value. Without it `==` is the error `no such overload`. */
  equals?(other: Value, work: Work): boolean | CelError;
  /** Field selection; `undefined` for an unknown field. Without it the value has no fields. */
  get?(field: string): Result | undefined;
  /** Whether the API server panics when the value is used as a key. */
  get unhashable(): boolean {
    return false;
  }
  /** What `has()` answers. Without it a field is present when `get` finds it. */
  has?(field: string): boolean | CelError;
  /** Whether `==` always costs 1: Kubernetes has a rule for its own types. */
  get flatEquality(): boolean {
    return false;
  }
  /** The steps of reading the value once; more than 0 for types whose values can be large. */
  get weight(): number {
    return 0;
  }
  /** The size that costs depend on; 1 when absent. */
  costSize?(): number;
  /** Whether `optional.ofNonZeroValue` gives none; false when absent. */
  isZero?(): boolean;
}

/** The content of an optional that cel-go could not convert from Go back to CEL. Using it is an error. */
export class Unconverted extends Opaque {
  override readonly typeName = 'error';
  readonly error: CelError;
  constructor(error: CelError) {
    super();
    this.error = error;
  }
  override equals(): CelError {
    return this.error;
  }
}

/** The content of an optional; `undefined` for none. */
export function contentOf(optional: Optional): Result | undefined {
  return optional.value instanceof Unconverted ? optional.value.error : optional.value;
}

/**
 * A list that the API server holds as a Go slice of strings. CEL treats it like any list, but the patch code of the API
 * server refuses it as the value of a field. Lists that are made from it are ordinary lists.
 */
export class TextList extends Array<string> {
  static override get [Symbol.species](): ArrayConstructor {
    return Array;
  }
  static holding(texts: readonly string[]): TextList {
    const list = new TextList();
    // `push` takes a slow path for subclasses.
    for (let index = 0; index < texts.length; index++) list[index] = texts[index] as string;
    return list;
  }
}

/** The key under which `CelMap` stores an entry. Equal numbers of different types have the same key. */
export type MapKey = string | boolean | number | bigint | null | Value;

/** A map that an expression builds. Keys can have any type; entries keep their order; the last of equal keys wins. */
export class CelMap extends Boxed {
  readonly entries: Map<MapKey, readonly [Value, Value]>;
  constructor(entries: Iterable<readonly [Value, Value]> = []) {
    super();
    this.entries = new Map();
    for (const entry of entries) this.entries.set(mapKey(entry[0]), entry);
  }
  get(key: Value): Value | undefined {
    return this.size === 0 ? undefined : this.entries.get(mapKey(key))?.[1];
  }
  set(key: Value, value: Value): void {
    this.entries.set(mapKey(key), [key, value]);
  }
  has(key: Value): boolean {
    return this.size > 0 && this.entries.has(mapKey(key));
  }
  get size(): number {
    return this.entries.size;
  }
}

/** The map key of a value. A list or a map as a key is only equal to itself. */
export function mapKey(key: Value): MapKey {
  if (typeof key === 'number') return key === 0 ? 0 : key;
  if (key instanceof Uint) return normalizeInt(key.value);
  if (key instanceof Double) return Number.isSafeInteger(key.value) ? key.value + 0 : doubleKey(key.value);
  if (key instanceof Uint8Array) throw unhashable('types.Bytes');
  if (key instanceof Opaque && key.unhashable) throw unhashable(key.goType);
  return key;
}

/** k8s: looking up such a key makes cel-go panic. */
function unhashable(type: string | undefined): Interrupt {
  return new Interrupt(`internal error: runtime error: hash of unhashable type ${type}`);
}

function doubleKey(value: number): MapKey {
  return Number.isInteger(value) ? BigInt(value) : value;
}

/** The int, or the overflow error. */
export function checkedInt(value: bigint): Int | CelError {
  return value < MIN_INT64 || value > MAX_INT64 ? new CelError('integer overflow') : normalizeInt(value);
}

export function isInt(value: Value): value is Int {
  return typeof value === 'bigint' || (typeof value === 'number' && Number.isInteger(value));
}

export function isDouble(value: Value): value is number | Double {
  return value instanceof Double || (typeof value === 'number' && !Number.isInteger(value));
}

/** The JavaScript number of a double. */
export function doubleValue(value: number | Double): number {
  return typeof value === 'number' ? value : value.value;
}

/** An int, a uint or a double. */
export type Numeric = number | bigint | Double | Uint;

export function isNumeric(value: Value): value is Numeric {
  return typeof value === 'number' || typeof value === 'bigint' || value instanceof Double || value instanceof Uint;
}

/** The JavaScript number or bigint of a number. */
export function numericValue(value: Numeric): number | bigint {
  return value instanceof Double || value instanceof Uint ? value.value : value;
}

export function isMap(value: Value): value is CelMap | JsonMap {
  return value instanceof CelMap || isObject(value);
}
