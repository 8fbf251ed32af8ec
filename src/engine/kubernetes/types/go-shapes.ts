/**
 * What a comparison must know of the Go types of built-in kinds: which maps are structs, of which type, and which
 * strings are quantities.
 *
 * A bundle has whole types (go-types.ts) only for the kinds that it mutates, but any policy can compare. So this
 * smaller table is part of the engine. `npm run data` makes it from the newest version, since a field keeps its type.
 */
import { own } from '#engine/values';
import type { ObjectKind } from '../group-version.ts';
import table from './builtin-shapes.json' with { type: 'json' };

/**
 * A row is a string such as `metadata:3 sizeLimit:quantity`, in which a number is an index of `types`. It is parsed on
 * first use, so that a cold start does not pay for the table.
 */
export interface StoredShapes {
  /** A row for each apiVersion, whose members are its kinds. */
  readonly kinds: Readonly<Record<string, string>>;
  /** A row for each struct, and for each map whose values have a shape. */
  readonly types: readonly string[];
}

/**
 * A struct or a map, by its members. Each Go type has one such object, so `===` tells whether two types are the same.
 * `raw` is a field that holds any JSON. A list has the shape of its items. Other scalars, and lists and maps of them,
 * have no shape.
 */
export type GoShape = Members | 'quantity' | 'raw';

/** A member is a shape, or the index of its row. */
type Members = ReadonlyMap<string, GoShape | number>;

/** The only member of a map: the shape of all its values. */
export const MAP_VALUES = '*';

const STORED: StoredShapes = table;
const parsedRows = new Map<number, Members>();

/** Returns the shape of a kind's objects, or `undefined` for a kind that postern does not know. */
export function shapeOfKind({ apiVersion, kind }: ObjectKind): GoShape | undefined {
  return resolveMember(parseRow(own(STORED.kinds, apiVersion)).get(kind));
}

/** Returns the shape of a struct's field, or of a map's value. */
export function shapeAtKey(shape: GoShape | undefined, key: string): GoShape | undefined {
  return typeof shape === 'object' ? resolveMember(shape.get(key) ?? shape.get(MAP_VALUES)) : undefined;
}

export function isStructShape(shape: GoShape | undefined): boolean {
  return typeof shape === 'object' && !shape.has(MAP_VALUES);
}

function resolveMember(member: GoShape | number | undefined): GoShape | undefined {
  if (typeof member !== 'number') return member;
  if (!parsedRows.has(member)) parsedRows.set(member, parseRow(STORED.types[member]));
  return parsedRows.get(member);
}

function parseRow(row = ''): Members {
  const members = new Map<string, GoShape | number>();
  for (const [, name = '', reference] of row.matchAll(/(\S+):(\S+)/g))
    members.set(name, reference === 'quantity' || reference === 'raw' ? reference : Number(reference));
  return members;
}
