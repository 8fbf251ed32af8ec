/**
 * Shapes: one definition gives a TypeScript type and the check at run time that data has this type.
 *
 * `const point = object({ x: number, name: optional(string) })` is the check, `TypeOf<typeof point>` the type.
 */
import { isList, isObject } from '#engine/values';

/**
 * The place and nature of the first fault; `undefined` when the value is valid. A fault begins with `place`. So a list
 * or an object checks its parts with an empty one, and builds a place only for a fault.
 */
type Check = (value: unknown, place: string) => string | undefined;

/** The check that a value is a `T`. */
export interface DataShape<T> extends Check {
  /** Never set. It carries `T` for the compiler. As a function type it keeps wider and narrower types apart. */
  readonly type?: (value: T) => T;
}

/** A member of an object that may be absent. */
interface OptionalMember<T> {
  readonly optional: DataShape<T>;
}

/** The type that a shape describes. */
export type TypeOf<S> = S extends DataShape<infer T> | OptionalMember<infer T> ? T : never;

export const string: DataShape<string> = primitive('string');
export const boolean: DataShape<boolean> = primitive('boolean');
export const number: DataShape<number> = primitive('number');

function primitive(type: 'string' | 'boolean' | 'number'): Check {
  return (value, place) => (typeof value === type ? undefined : `${place} is not a ${type}`);
}

export function oneOfValues<const T extends string | number>(...allowed: readonly T[]): DataShape<T> {
  const values: readonly unknown[] = allowed;
  return (value, place) => (values.includes(value) ? undefined : `${place} is not one of ${allowed.join(', ')}`);
}

/** Any value. The code that reads it has to check it. */
export function unchecked<T>(): DataShape<T> {
  return () => undefined;
}

export function listOfShape<T>(item: DataShape<T>): DataShape<readonly T[]> {
  return (value, place) => {
    if (!isList(value)) return `${place} is not a list`;
    for (let index = 0; index < value.length; index++) {
      const fault = item(value[index], '');
      if (fault !== undefined) return `${place}[${index}]${fault}`;
    }
    return undefined;
  };
}

/** An object whose members have any names and one type. */
export function mapOfShape<T>(member: DataShape<T>): DataShape<Readonly<Record<string, T>>> {
  return (value, place) => {
    if (!isObject(value)) return `${place} is not an object`;
    for (const name in value) {
      const fault = member(value[name], '');
      if (fault !== undefined) return `${place}.${name}${fault}`;
    }
    return undefined;
  };
}

/** Data of one of two types; the fault is that of the first. */
export function eitherShape<A, B>(first: DataShape<A>, second: DataShape<B>): DataShape<A | B> {
  return (value, place) => {
    const fault = first(value, place);
    return fault !== undefined && second(value, place) !== undefined ? fault : undefined;
  };
}

export function optionalMember<T>(shape: DataShape<T>): OptionalMember<T> {
  return { optional: shape };
}

type Members = Readonly<Record<string, Check | { readonly optional: Check }>>;

type ObjectOf<M> = Flat<
  { readonly [Name in keyof M as M[Name] extends Check ? Name : never]: TypeOf<M[Name]> } & {
    readonly [Name in keyof M as M[Name] extends Check ? never : Name]?: TypeOf<M[Name]>;
  }
>;
type Flat<T> = { [Name in keyof T]: T[Name] };

/** An object with exactly these members. Their doc comments are those of the type. */
export function object<M extends Members>(members: M): DataShape<ObjectOf<M>> {
  return exactly(members);
}

type MembersOf<T> = {
  readonly [Name in keyof T]-?: Partial<Pick<T, Name>> extends Pick<T, Name>
    ? OptionalMember<Required<T>[Name]>
    : DataShape<T[Name]>;
};

/** The shape of a type that is declared elsewhere. The compiler wants all its members, with the same types, and no others. */
export function declaredShape<T>(members: MembersOf<T>): DataShape<T> {
  return exactly(members as Members);
}

function exactly(members: Members): Check {
  return (value, place) => {
    if (!isObject(value)) return `${place} is not an object`;
    for (const name in value) if (!Object.hasOwn(members, name)) return `${place} has an unknown field ${name}`;

    for (const name in members) {
      const member = members[name] as Members[string];
      const required = typeof member === 'function';
      const found = value[name];
      if (found === undefined) {
        if (required) return `${place}.${name} is missing`;
        continue;
      }
      const fault = (required ? member : member.optional)(found, '');
      if (fault !== undefined) return `${place}.${name}${fault}`;
    }
    return undefined;
  };
}
