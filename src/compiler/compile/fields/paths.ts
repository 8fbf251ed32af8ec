/** The paths by which the analyses of this folder name the fields of an object. */

/** A field with all that is below it. `*` stands for any key or index, and the empty path for the whole object. */
export type Path = readonly string[];

/** Stands for any number of further steps, in a JSON Pointer or a path that is read. */
export const ANY_STEPS = '**';

/** Whether a field of one list is, contains or is part of a field of the other. */
export function pathsOverlap(paths: readonly Path[], others: readonly Path[]): boolean {
  return paths.some((path) => others.some((other) => isAlong(path, other)));
}

/** Whether one field is, contains or is part of the other. */
export function isAlong(path: Path, other: Path): boolean {
  const length = Math.min(path.length, other.length);
  for (let index = 0; index < length; index++)
    if (path[index] !== other[index] && path[index] !== '*' && other[index] !== '*') return false;
  return true;
}

/** Whether two paths can name the same field. */
export function isSameField(path: Path, other: Path): boolean {
  return path.length === other.length && isAlong(path, other);
}

/** The steps before the first one that stands for any number of steps. */
export function knownPart(path: Path): Path {
  const end = path.findIndex((step) => step.includes(ANY_STEPS));
  return end < 0 ? path : path.slice(0, end);
}

/** The paths that `FieldsRead` has collected, without those that are only passed on the way to another. */
export function deepestReads(paths: readonly Path[]): readonly Path[] {
  const passed = new Set(paths.map((path) => String(path.slice(0, -1))));
  return paths.filter((path) => !passed.has(String(path)));
}

/** Formats a path for a message: `spec.containers[*].image`. The whole object is `object`. */
export function formatFieldPath(path: Path): string {
  const steps = path.map((step) => (/^\w+$/.test(step) ? `.${step}` : `[${step === '*' ? step : `'${step}'`}]`));
  return steps.join('').replace(/^\./, '') || 'object';
}
