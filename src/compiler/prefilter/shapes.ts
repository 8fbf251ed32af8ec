/**
 * A *shape* is what is known of a value before the request arrives: its possible types, and which fields are always
 * present. Each known thing saves a guard. A required field needs no `has(…)`, and a sure string no test of its type.
 *
 * A *guard* is a test that keeps a filter from failing. cases.ts builds the shapes of a request, the translation
 * derives those of computed values, and the cost estimate reads sizes from them. A shape may allow too much, which only
 * costs text. One that allows too little drops a guard that is needed.
 *
 * Fields and items are functions, so that a shape is built only as deep as a policy reads.
 */

import { mapEntriesOf } from '#compiler/cel-text';
import { typeName, type Value } from '#engine/cel/runtime.ts';
import { parseQuantity } from '#engine/kubernetes';
import type { NativeField, NativeType, ScalarKind } from '#engine/kubernetes/types/go-types.ts';
import { memo, once } from '#engine/values';
import { and, or } from './tree/logic.ts';
import { call, dyn, FALSE, ident, type Node, NULL, TRUE } from './tree/node.ts';

/** The keys of a map are always strings. A new property is lost in a union unless `unionOfShapes` merges it. */
export interface Shape {
  /** The CEL types that it can have. With none, there is no value. */
  readonly types: readonly string[];
  /** What is known of a field, if the value is a map. */
  field(name: string): ShapeField;
  /** The items of a list, or the values of a map. */
  item(): Shape;
  /** Set if the value is always this one. */
  readonly constant?: Value;
  /** A string that `quantity` takes. */
  readonly isQuantity?: boolean;
  /** An int of 32 bits, or a string or struct whose size is at most 253. */
  readonly isSmall?: boolean;
  /** A string of at most so many characters. */
  readonly maxLength?: number;
  /** A double that arithmetic has made. Those of JSON are finite. */
  readonly mayBeInfinite?: boolean;
  /** Whether it is never held as a Go type, which Kubernetes 1.37 refuses to compare with other types. */
  readonly isPlain?: boolean;
}

/** The shapes of the names that a condition reads, such as `object` and `request`. */
export type Roots = ReadonlyMap<string, Shape>;

export interface ShapeField {
  readonly shape: Shape;
  readonly isRequired: boolean;
}

/** The shape without any value. As the shape of an optional field, it says that the field is surely absent. */
export const NOTHING: Shape = { types: [], field: () => optionalField(NOTHING), item: () => NOTHING };
export const optionalField = (shape: Shape): ShapeField => ({ shape, isRequired: false });
export const requiredField = (shape: Shape): ShapeField => ({ shape, isRequired: true });
export const scalarShape = (...types: readonly string[]): Shape => ({ ...NOTHING, types });
export const STRING_SHAPE: Shape = scalarShape('string');
export const BOOL_SHAPE: Shape = scalarShape('bool');

export const listShape = (item: () => Shape): Shape => ({ ...scalarShape('list'), item: once(item) });
export const mapShape = (item: Shape): Shape => ({
  types: ['map'],
  field: () => optionalField(item),
  item: () => item,
});

const JSON_TYPES = ['null_type', 'bool', 'int', 'double', 'string', 'list', 'map'];
/** The shape of any JSON value. */
export const ANY_SHAPE: Shape = { types: JSON_TYPES, field: () => optionalField(ANY_SHAPE), item: () => ANY_SHAPE };
/**
 * Like `ANY_SHAPE`, for JSON that is never held as a Go type, such as a custom resource. The translation recognises it by
 * identity too, so do not copy it.
 */
export const PLAIN_SHAPE: Shape = {
  types: JSON_TYPES,
  field: () => optionalField(PLAIN_SHAPE),
  item: () => PLAIN_SHAPE,
  isPlain: true,
};

/** Builds the shape of a map with these fields. Any other field is as in `base`. */
export function withFields(base: Shape, fields: Readonly<Record<string, ShapeField>>): Shape {
  const known = new Map(Object.entries(fields));
  return {
    types: ['map'],
    field: (name) => known.get(name) ?? base.field(name),
    isSmall: base.isSmall ?? false,
    item: () => unionOfShapes([base.item(), ...[...known.values()].map(({ shape }) => shape)]),
  };
}

/** Builds the union of shapes: the shape of a value that has any one of them. */
export function unionOfShapes(all: readonly Shape[]): Shape {
  const shapes = [...new Set(all)].filter(({ types }) => types.length > 0);
  if (shapes.length < 2) return shapes[0] ?? NOTHING;

  const having = (...wanted: string[]): Shape[] =>
    shapes.filter(({ types }) => wanted.some((type) => types.includes(type)));
  return {
    types: [...new Set(shapes.flatMap(({ types }) => types))],
    field: byName((name) => {
      const fields = having('map').map((shape) => shape.field(name));
      return {
        shape: unionOfShapes(fields.map(({ shape }) => shape)),
        isRequired: fields.every((field) => field.isRequired),
      };
    }),
    item: once(() => unionOfShapes(shapes.map((shape) => shape.item()))),
    isQuantity: having('string').every((shape) => shape.isQuantity),
    isSmall: having('string', 'int', 'double', 'list', 'map').every((shape) => shape.isSmall),
    mayBeInfinite: shapes.some((shape) => shape.mayBeInfinite),
    isPlain: having('list', 'map').every((shape) => shape.isPlain),
  };
}

/** Caches the result of `field` for each name. */
function byName(field: Shape['field']): Shape['field'] {
  const fields = memo<ShapeField>(256);
  return (name) => fields(name, () => field(name));
}

const NO_ENTRIES: ReadonlyMap<Value, Value> = new Map();

/** Builds the exact shape of a constant. */
export function shapeOfValue(value: Value): Shape {
  const entries = typeof value === 'object' ? new Map(mapEntriesOf(value)) : NO_ENTRIES;
  return {
    types: [typeName(value)],
    field: (name) =>
      entries.has(name) ? requiredField(shapeOfValue(entries.get(name) ?? null)) : optionalField(NOTHING),
    item: once(() => unionOfShapes((Array.isArray(value) ? value : [...entries.values()]).map(shapeOfValue))),
    constant: value,
    isQuantity: typeof value === 'string' && /^\d[\w.]{0,20}$/.test(value) && !('error' in parseQuantity(value)),
    isSmall: typeof value === 'string' ? value.length <= 253 : typeof value === 'number' && Math.abs(value) < 2 ** 31,
    isPlain: true,
  };
}

const TIME = scalarShape('string', 'null_type');
/** The shape of each scalar Go type, in the form in which CEL sees it. */
const SCALARS: Readonly<Record<ScalarKind, Shape>> = {
  string: STRING_SHAPE,
  bool: BOOL_SHAPE,
  int32: { ...scalarShape('int'), isSmall: true },
  int64: scalarShape('int'),
  bytes: scalarShape('string', 'null_type'),
  quantity: { ...STRING_SHAPE, isQuantity: true },
  time: TIME,
  microtime: TIME,
  intorstring: scalarShape('int', 'string'),
  raw: ANY_SHAPE,
};

/**
 * Fields that count as surely absent where a Go type lacks them. Policies for several workloads look for these in every
 * kind. Any other unknown field may exist in another version.
 */
const WORKLOAD_FIELDS = [
  'spec',
  'template',
  'jobTemplate',
  'containers',
  'initContainers',
  'ephemeralContainers',
  'volumes',
];

/** Builds the shape of a built-in Go type, as the API server converts it for CEL. It holds before validation too. */
export function shapeOfType(type: NativeType): Shape {
  if (type.kind === 'list') return listShape(() => shapeOfType(type.item));
  if (type.kind === 'map') return mapShape(nullable(type.item));
  if (type.kind !== 'struct') return SCALARS[type.kind];
  const field = (name: string): ShapeField => {
    const known = type.fields.get(name);
    return known ? fieldOfSchema(known) : optionalField(WORKLOAD_FIELDS.includes(name) ? NOTHING : ANY_SHAPE);
  };
  return { types: ['map'], field: byName(field), item: () => ANY_SHAPE, isSmall: true };
}

/** Converts a field of a Go struct. It is required if Go always writes it, even as null. */
function fieldOfSchema({ type, presence }: NativeField): ShapeField {
  if (presence === 'always') return requiredField(nullable(type));
  return presence === 'nullable' ? requiredField(orNull(shapeOfType(type))) : optionalField(shapeOfType(type));
}

/** Like `shapeOfType`, but a list or map can also be null, which is how Go writes a nil one. */
function nullable(type: NativeType): Shape {
  return type.kind === 'list' || type.kind === 'map' ? orNull(shapeOfType(type)) : shapeOfType(type);
}

export function orNull(shape: Shape): Shape {
  return unionOfShapes([shape, scalarShape('null_type')]);
}

/**
 * Builds the condition that a value has one of the wanted types, such as `type(dyn(x)) == string`. It is a constant if
 * the shape decides. Where that is shorter, it rules out the other types: a string or null gives `dyn(x) != null`.
 */
export function typeCondition(value: Node, { types }: Shape, ...wanted: readonly string[]): Node {
  if (types.length === 1) return wanted.includes(types[0] as string) ? TRUE : FALSE;
  const test = (operator: string, type: string): Node =>
    type === 'null_type' ? call(operator, dyn(value), NULL) : call(operator, call('type', dyn(value)), ident(type));
  const fitting = types.filter((type) => wanted.includes(type));
  const unwanted = types.filter((type) => !wanted.includes(type));

  const isExclusionShorter = unwanted.length < fitting.length || unwanted.join() === 'null_type';
  if (fitting.length > 0 && isExclusionShorter) return and(...unwanted.map((type) => test('_!=_', type)));
  return or(...fitting.map((type) => test('_==_', type)));
}

/** Returns the shape of what a loop with one variable visits: the items of a list, or the keys of a map. */
export function keyShape(shape: Shape): Shape {
  const visitedIn = (type: string): Shape => {
    if (type === 'list') return shape.item();
    return type === 'map' ? STRING_SHAPE : NOTHING;
  };
  return unionOfShapes(shape.types.map(visitedIn));
}
