/**
 * Defines the intermediate representation (IR): expression trees with static types. The types say what the translation
 * knows of a value, and so decide which guards and conversions its CEL needs. expr.ts has the builders.
 */

import { isList, isObject, type Json } from '#engine/values';

export interface Type {
  /** `scalar` is an int or a string. A `virtual` value only exists at compile time, through `select` and `values`. */
  readonly kind: 'string' | 'number' | 'bool' | 'scalar' | 'list' | 'map' | 'null' | 'dyn' | 'virtual';
  /** The items of a list, or the values of a map. */
  readonly item?: Type;
  /** Returns the type of a struct's field, or `undefined` for a field that it does not declare. */
  readonly field?: (name: string) => Type | undefined;
  /** The field is always there, so reading it needs no `has`. */
  readonly isRequired?: boolean;
  readonly isNullable?: boolean;
  /** A struct with a field that is always there. */
  readonly isNeverEmpty?: boolean;
  /** A string that has no wildcards in practice: a name, a label, an enum. */
  readonly isPlain?: boolean;
  /** A field that holds a Kubernetes quantity, such as `500m`. */
  readonly isQuantity?: boolean;
  readonly isAscii?: boolean;
  /** A host name, whose only wildcard can be a first label `*`. */
  readonly isHost?: boolean;
  /** Which of CEL's types a number has, if that is known. */
  readonly numeric?: 'int' | 'double';
  /** All strings that it can be. */
  readonly choices?: readonly string[];
  /** Translates a read of a field, in place of a plain selection. `of` is the expression that has this type. */
  readonly select?: (of: IrExpr, key: IrExpr) => OptionalValue;
  /** Builds the list of the values of a `virtual` map. */
  readonly values?: (of: IrExpr) => IrExpr;
}

export const DYN: Type = { kind: 'dyn' };
export const BOOL: Type = { kind: 'bool' };
export const NUMBER: Type = { kind: 'number' };
export const INTEGER: Type = { kind: 'number', numeric: 'int' };
export const DOUBLE: Type = { kind: 'number', numeric: 'double' };
export const STRING: Type = { kind: 'string' };
/** A string without wildcards. */
export const PLAIN: Type = { kind: 'string', isPlain: true };

export function listType(item: Type | undefined): Type {
  return item ? { kind: 'list', item } : { kind: 'list' };
}

export function structType(fields: Readonly<Record<string, Type>>): Type {
  return { kind: 'map', field: (name) => new Map(Object.entries(fields)).get(name) };
}

export function requiredType(type: Type): Type {
  return { ...type, isRequired: true };
}

export function typeOfJson(value: Json): Type {
  if (value === null) return { kind: 'null', isNullable: true };
  if (typeof value === 'string') return /[*?]/.test(value) ? STRING : PLAIN;
  if (typeof value === 'boolean') return BOOL;
  if (isList(value)) return listType(commonType(value.map(typeOfJson)));
  return isObject(value) ? { kind: 'map' } : NUMBER;
}

/**
 * Returns the type with what holds for a value of any of these types. `undefined` among them stands for a value that is
 * never there, so the result is then not required.
 */
export function commonType(given: readonly (Type | undefined)[]): Type | undefined {
  const types = given.filter((type) => type !== undefined);
  const [first] = types;
  if (!first || given.every((type) => type === first)) return first;

  const isNullable = types.some((type) => type.isNullable);
  if (types.some(({ kind }) => kind !== first.kind)) return { ...DYN, isNullable };
  if (first.kind === 'virtual') return first;

  const item = commonType(types.flatMap((type) => type.item ?? []));
  return {
    kind: first.kind,
    ...(item && { item }),
    field: (name) => commonType(types.map((type) => type.field?.(name) ?? type.item)),
    isRequired: given.every((type) => type?.isRequired),
    isNullable,
    isPlain: types.every((type) => type.isPlain),
    isQuantity: types.some((type) => type.isQuantity),
    isHost: types.every((type) => type.isHost),
    ...(first.numeric && types.every((type) => type.numeric === first.numeric) && { numeric: first.numeric }),
  };
}

export interface IrExpr {
  /**
   * What the node is, which also gives the layout of `args`:
   *
   * - `select`, `optional` and `has`: [of, key]
   * - `method`: [target, …arguments]
   * - `loop`: [list, …variables, …bodies]
   * - `map`: [key, value, key, value, …]
   * - `named`: [value], which becomes a variable of the policy
   *
   * `name` is an identifier, `local` the variable of a loop, and `source` CEL that an author wrote.
   */
  readonly kind:
    | 'literal'
    | 'name'
    | 'local'
    | 'source'
    | 'named'
    | 'select'
    | 'optional'
    | 'has'
    | 'call'
    | 'method'
    | 'loop'
    | 'operator'
    | 'list'
    | 'map';
  /**
   * The function, macro, operator or identifier. For `source` it is the CEL text, and for `map` the type of a message.
   */
  readonly name: string;
  readonly args: readonly IrExpr[];
  readonly type: Type;
  /** The value, if this is a literal. */
  readonly value?: Json;
  /** The identity of a loop variable; its name is only a proposal. */
  readonly id?: symbol;
  /** The list that a loop variable runs over. */
  readonly over?: IrExpr;
  /** The number of variables that a loop declares. */
  readonly arity?: number;
}

/** A value that may be absent (value.ts). */
export interface OptionalValue {
  /** The value. It can only be evaluated where `present` holds. */
  readonly expr: IrExpr;
  /** The condition that it is there, and not null. */
  readonly present: IrExpr;
}
