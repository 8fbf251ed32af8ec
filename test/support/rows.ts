import {
  CelError,
  type CelMap,
  equal,
  type Library,
  type Overload,
  type Result,
  type Value,
} from '#engine/cel/runtime.ts';
import { Work } from '#engine/values';

/** Runs rows of a library by overload id; an error comes back as `{ error }`. */
export function rows(library: Library): (id: string, ...args: readonly unknown[]) => unknown {
  return (id, ...args) => {
    const row = library.overloads.find((overload) => overload.id === id);
    if (!row) throw new Error(`no row ${id}`);
    return outcome(row.run.apply(someWork(), args as Value[]));
  };
}

/** Enough work for one call. */
export function someWork(): Work {
  return new Work(100_000_000);
}

/** The form of a row for constant arguments, ready to be called. */
export function specialized(
  row: Overload | undefined,
  constants: readonly (Value | undefined)[],
): ((...args: readonly unknown[]) => Result) | CelError | undefined {
  const run = row?.specialize?.(constants, someWork());
  return typeof run === 'function' ? (...args) => run.apply(someWork(), args as Value[]) : run;
}

/** CEL's `==`. */
export function isEqual(a: Value, b: Value): boolean | CelError {
  return equal(a, b, someWork());
}

/** A result, with an error as `{ error }`. */
export function outcome(result: Result): unknown {
  return result instanceof CelError ? { error: result.message } : result;
}

/** What an error comes back as. */
export function error(message: string): { readonly error: string } {
  return { error: message };
}

/** The entries of a CEL map. */
export function entries(map: CelMap): readonly unknown[] {
  return [...map.entries.values()];
}
