/**
 * How the API server's Go types read and write the fields of built-in objects: the stored form, and the linked form.
 *
 * Stored types refer to each other by index, so that a table can be pruned to the kinds that are mutated. The fields of a
 * struct are in four groups, by what is written when the field is absent, null or zero.
 */

import { type Json, memoFor } from '#engine/values';
import type { ObjectKind } from '../group-version.ts';
import type { QuantityRules } from '../quantity.ts';

/**
 * A stored type. A scalar is a letter: `s` string, `b` bool, `i` int32, `l` int64, `y` bytes in base64, `q` quantity,
 * `t` time, `T` time with microseconds, `x` int or string, `r` any JSON. A space and the Go type's name follow where that is
 * not the usual one, as in `s v1.PullPolicy`.
 */
export type StoredType = string | StoredList | StoredMap | StoredStruct;

export interface StoredList {
  readonly l: number;
  /** The Go type's name where it is not `[]` and the name of the item's type. */
  readonly g?: string;
}

export interface StoredMap {
  readonly m: number;
  /** The Go type's name where it is not `map[string]` and the name of the value's type. */
  readonly g?: string;
}

type Fields = Readonly<Record<string, number>>;

export interface StoredStruct {
  /** The Go type's name, `v1.PodSpec`. */
  readonly g: string;
  /** The fields that are not written when zero: empty, 0, false. */
  readonly o?: Fields;
  /** The fields that are not written when absent or null; a zero is written. */
  readonly p?: Fields;
  /** The fields that are always written: as zero when absent (null for lists, maps and times, `{}` for structs). */
  readonly r?: Fields;
  /** The fields that are always written: as null when absent. */
  readonly n?: Fields;
  /** Embedded Go struct → its fields. Error texts have its name in the path. */
  readonly e?: Readonly<Record<string, readonly string[]>>;
  /** The defaults of fields, where they do not depend on anything. */
  readonly d?: Readonly<Record<string, Json>>;
  /** The fields whose defaults depend on others: `depending-defaults.ts`. */
  readonly c?: readonly string[];
}

/** A table of types. `kinds` has the type of each kind: apiVersion → kind → index. */
export interface StoredNative {
  readonly types: readonly StoredType[];
  readonly kinds: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

/** When a field is written: the groups `o`, `p`, `r` and `n` of `StoredStruct`. */
export type Presence = 'nonzero' | 'given' | 'always' | 'nullable';

export type ScalarKind =
  | 'string'
  | 'bool'
  | 'int32'
  | 'int64'
  | 'bytes'
  | 'quantity'
  | 'time'
  | 'microtime'
  | 'intorstring'
  | 'raw';

/** A linked type; `go` is the name of the Go type. */
export type NativeType = ScalarType | ListType | MapType | StructType;

export interface ScalarType {
  readonly kind: ScalarKind;
  readonly go: string;
  /** How a quantity is read and written. */
  readonly rules?: QuantityRules;
}

export interface ListType {
  readonly kind: 'list';
  readonly go: string;
  readonly item: NativeType;
}

export interface MapType {
  readonly kind: 'map';
  readonly go: string;
  readonly item: NativeType;
}

export interface StructType {
  readonly kind: 'struct';
  readonly go: string;
  readonly fields: ReadonlyMap<string, NativeField>;
  /** The fields that are written even when absent. */
  readonly required: readonly (readonly [string, NativeField])[];
  /** Fields and their defaults, where those do not depend on anything. */
  readonly defaults: readonly (readonly [string, Json])[];
  /** Fields whose defaults depend on others. */
  readonly depending: readonly string[];
}

export interface NativeField {
  readonly type: NativeType;
  readonly presence: Presence;
  /** The field's name in the path of an error, after the name of its embedded struct if it has one. */
  readonly place: string;
}

/** The linked types of some kinds: apiVersion → kind → struct. */
export interface NativeSchema {
  readonly kinds: ReadonlyMap<string, ReadonlyMap<string, StructType>>;
  /** Whether the table has defaults. Without them `withApiDefaults` adds nothing. */
  readonly hasDefaults: boolean;
}

const SCALARS: Readonly<Record<string, ScalarType>> = {
  s: { kind: 'string', go: 'string' },
  b: { kind: 'bool', go: 'bool' },
  i: { kind: 'int32', go: 'int32' },
  l: { kind: 'int64', go: 'int64' },
  y: { kind: 'bytes', go: '[]uint8' },
  q: { kind: 'quantity', go: 'resource.Quantity' },
  t: { kind: 'time', go: 'v1.Time' },
  T: { kind: 'microtime', go: 'v1.MicroTime' },
  x: { kind: 'intorstring', go: 'intstr.IntOrString' },
  r: { kind: 'raw', go: 'runtime.RawExtension' },
};

const GROUPS: readonly (readonly ['o' | 'p' | 'r' | 'n', Presence])[] = [
  ['o', 'nonzero'],
  ['p', 'given'],
  ['r', 'always'],
  ['n', 'nullable'],
];

const schemas = memoFor<NativeSchema>();

/** The linked form of a table. Throws a `RangeError` when the table is invalid. */
export function linkNative(stored: StoredNative, { boundedQuantities = false }: QuantityRules = {}): NativeSchema {
  return schemas(stored, String(boundedQuantities), () => link(stored, { boundedQuantities }));
}

function link(stored: StoredNative, rules: QuantityRules): NativeSchema {
  const linked = new Map<number, NativeType>();
  const at = (index: number): NativeType => {
    const known = linked.get(index);
    if (known !== undefined) return known;
    const source = stored.types[index];
    if (source === undefined) throw new RangeError(`native schema has no type ${index}`);
    if (isStruct(source)) {
      const struct = newStruct(source);
      // A struct can contain itself, so it is known before its fields.
      linked.set(index, struct);
      linkFields(struct, source, at);
      return struct;
    }
    const type = linkType(source, at, rules);
    linked.set(index, type);
    return type;
  };
  const kinds = new Map<string, ReadonlyMap<string, StructType>>();
  for (const [apiVersion, document] of Object.entries(stored.kinds)) {
    const structs = new Map<string, StructType>();
    for (const [kind, index] of Object.entries(document)) {
      const type = at(index);
      if (type.kind === 'struct') structs.set(kind, type);
    }
    kinds.set(apiVersion, structs);
  }
  const hasDefaults = [...linked.values()].some((type) => type.kind === 'struct' && type.defaults.length > 0);
  return { kinds, hasDefaults };
}

function isStruct(source: StoredType): source is StoredStruct {
  return typeof source === 'object' && !('l' in source) && !('m' in source);
}

function linkType(
  source: Exclude<StoredType, StoredStruct>,
  at: (index: number) => NativeType,
  rules: QuantityRules,
): NativeType {
  if (typeof source === 'string') {
    const scalar = SCALARS[source[0] ?? ''];
    if (scalar === undefined) throw new RangeError(`native schema has no scalar \`${source}\``);
    if (scalar.kind === 'quantity') return { ...scalar, rules };
    return source.length > 2 ? { ...scalar, go: source.slice(2) } : scalar;
  }
  if ('l' in source) {
    const item = at(source.l);
    return { kind: 'list', item, go: source.g ?? `[]${item.go}` };
  }
  const item = at(source.m);
  return { kind: 'map', item, go: source.g ?? `map[string]${item.go}` };
}

interface NewStruct extends StructType {
  readonly fields: Map<string, NativeField>;
  readonly required: [string, NativeField][];
}

function newStruct({ g, d = {}, c = [] }: StoredStruct): NewStruct {
  return { kind: 'struct', go: g, fields: new Map(), required: [], defaults: Object.entries(d), depending: c };
}

function linkFields({ fields, required }: NewStruct, source: StoredStruct, at: (index: number) => NativeType): void {
  const embedding = new Map<string, string>();
  for (const [struct, names] of Object.entries(source.e ?? {})) for (const name of names) embedding.set(name, struct);
  for (const [group, presence] of GROUPS) {
    for (const [name, index] of Object.entries(source[group] ?? {})) {
      const struct = embedding.get(name);
      const field = { type: at(index), presence, place: struct === undefined ? name : `${struct}.${name}` };
      fields.set(name, field);
      if (presence === 'always' || presence === 'nullable') required.push([name, field]);
    }
  }
}

export function nativeStruct(schema: NativeSchema, { apiVersion, kind }: ObjectKind): StructType | undefined {
  return schema.kinds.get(apiVersion)?.get(kind);
}
