/** The intermediate form: expression trees with static types, which decide the guards and conversions that an expression needs. */

import { isList, isObject, type Json } from '#engine/values';

export interface Type {
  /** `scalar` is an int or a string. A `virtual` value only exists at compile time, through `select` and `values`. */
  readonly kind: 'string' | 'number' | 'bool' | 'scalar' | 'list' | 'map' | 'null' | 'dyn' | 'virtual';
  /** The items of a list, or the values of a map. */
  readonly item?: Type;
  readonly field?: (name: string) => Type | undefined;
  /** The field is always there. */
  readonly isRequired?: boolean;
  readonly isNullable?: boolean;
  /** A struct with a field that is always there. */
  readonly isNeverEmpty?: boolean;
  /** A string that has no wildcards in practice: a name, a label, an enum. */
  readonly isPlain?: boolean;
  readonly isQuantity?: boolean;
  readonly isAscii?: boolean;
  /** A host name, whose only wildcard can be a first label `*`. */
  readonly isHost?: boolean;
  /** Which of CEL's types a number has, if that is known. */
  readonly numeric?: 'int' | 'double';
  /** All strings that it can be. */
  readonly choices?: readonly string[];
  readonly select?: (of: Expr, key: Expr) => Value;
  readonly values?: (of: Expr) => Expr;
}

export const DYN: Type = { kind: 'dyn' };
export const BOOL: Type = { kind: 'bool' };
export const NUMBER: Type = { kind: 'number' };
export const INTEGER: Type = { kind: 'number', numeric: 'int' };
export const DOUBLE: Type = { kind: 'number', numeric: 'double' };
export const STRING: Type = { kind: 'string' };
export const PLAIN: Type = { kind: 'string', isPlain: true };

export function listType(item: Type | undefined): Type {
  return item ? { kind: 'list', item } : { kind: 'list' };
}

export function structType(fields: Readonly<Record<string, Type>>): Type {
  return { kind: 'map', field: (name) => new Map(Object.entries(fields)).get(name) };
}

export function required(type: Type): Type {
  return { ...type, isRequired: true };
}

export function typeOfJson(value: Json): Type {
  if (value === null) return { kind: 'null', isNullable: true };
  if (typeof value === 'string') return /[*?]/.test(value) ? STRING : PLAIN;
  if (typeof value === 'boolean') return BOOL;
  if (isList(value)) return listType(commonType(value.map(typeOfJson)));
  return isObject(value) ? { kind: 'map' } : NUMBER;
}

/** What holds for a value of any of the types. `undefined` stands for a value that is never there. */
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

export interface Expr {
  /**
   * By `args`: `select`, `optional` and `has` are [of, key]; `method` is [target, …]; `loop` is [list, …variables, …bodies];
   * `map` is [key, value, …]; `named` is [value], and becomes a variable of the policy. `source` is CEL that an author wrote.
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
  readonly name: string;
  readonly args: readonly Expr[];
  readonly type: Type;
  /** The value, if this is a literal. */
  readonly value?: Json;
  /** The identity of a loop variable; its name is only a proposal. */
  readonly id?: symbol;
  /** The list that a loop variable runs over. */
  readonly over?: Expr;
  /** The number of variables that a loop declares. */
  readonly arity?: number;
}

export interface Value {
  /** Can only be evaluated where `present` holds. */
  readonly expr: Expr;
  /** It is there, and not null. */
  readonly present: Expr;
}
