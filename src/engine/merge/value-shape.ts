/**
 * The shapes of the values that are merged: JSON data, and `Foreign` for everything else that an expression can return.
 *
 * API server: structured-merge-diff value, the wrapper around unstructured data.
 */
import { Boxed, isList, isObject, numberOf } from '#engine/values';

export type ValueShape = 'null' | 'string' | 'numeric' | 'boolean' | 'list' | 'map' | 'foreign';

/** A value that is not JSON, such as a timestamp. No schema allows it. Errors print it as Go does. */
export abstract class Foreign extends Boxed {
  /** `%T` */
  abstract readonly goType: string;
  /** `%v` */
  abstract plain(): string;
  /** `%#v` */
  abstract syntax(): string;
}

/**
 * The empty list literal of an expression. It is a list during the merge and `null` in JSON, since upstream it is a nil slice.
 * It is recognised by identity.
 */
export const EMPTY_LITERAL: readonly never[] = Object.freeze([]);

export function valueShapeOf(value: unknown): ValueShape {
  switch (typeof value) {
    case 'string':
      return 'string';
    case 'boolean':
      return 'boolean';
    case 'number':
    case 'bigint':
      return 'numeric';
    case 'object':
      if (value === null) return 'null';
      if (isList(value)) return 'list';
      if (isObject(value)) return 'map';
      return numberOf(value) === undefined ? 'foreign' : 'numeric';
    default:
      return 'foreign';
  }
}
