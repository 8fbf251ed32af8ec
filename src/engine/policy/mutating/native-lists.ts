/**
 * Finds out whether a list comes from the data of the request or was made by an expression. CEL treats both alike. The API
 * server's patch code does not: it copies data as it is, but converts only one level of other lists and maps.
 */
import { CelMap, type Value } from '#engine/cel/runtime.ts';
import { isObject, unbounded, type Work } from '#engine/values';
import type { GoType } from './go-type-at.ts';

export interface NativeLists {
  /** Whether the list is part of the data. */
  has(list: readonly Value[]): boolean;
  /** Counts the conversion of the values that the lists are in. */
  readonly work: Work;
  /**
   * The Go type of a list or map of the data, which the API server has instead of plain data since Kubernetes 1.37. Its patch code can
   * only copy such a value as a whole field of an `Object`.
   */
  readonly typeOf?: ((value: Value) => GoType | undefined) | undefined;
  /** The rule of that name in versions.ts. */
  readonly nestedObjectErrors?: boolean;
}

export interface NativeListsOptions extends Partial<Omit<NativeLists, 'has'>> {
  /** The lists and maps of the data that were found so far. They are not searched again. */
  readonly found?: Set<Value>;
}

/** `roots` are the values that the expression could use. They are searched when `has` is first called. */
export function nativeLists(
  roots: readonly (Value | undefined)[],
  { work = unbounded(), found = new Set(), ...rules }: NativeListsOptions = {},
): NativeLists {
  let isSearched = false;
  return {
    work,
    ...rules,
    has: (list) => {
      if (!isSearched) for (const root of roots) if (root !== undefined) collect(root, found, work);
      isSearched = true;
      return found.has(list);
    },
  };
}

function collect(value: Value, into: Set<Value>, work: Work): void {
  if (typeof value !== 'object' || into.has(value)) return;
  if (Array.isArray(value)) {
    work.visitList(value.length);
    into.add(value);
    for (const item of value) collect(item, into, work);
  } else if (!(value instanceof CelMap) && isObject(value)) {
    const items = Object.values(value);
    work.visitMap(items.length);
    into.add(value);
    for (const item of items) collect(item, into, work);
  }
}
