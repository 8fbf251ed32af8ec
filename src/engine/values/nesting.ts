/** Bounds how deep data nests, so that no recursive walk reaches the end of the stack. */
import { isList, type PlainObject } from './json.ts';
import { OutOfWork, unbounded, type Work } from './work.ts';

/**
 * The most levels of lists and maps. The largest CustomResourceDefinitions have fewer than 100. The walks of this code base have
 * stack for three times as many levels on Node, Lambda and Workers.
 */
export const MAX_NESTING = 500;

/** Throws `OutOfWork` when a value has more levels than allowed. */
export function checkNesting(value: unknown, work: Work, levels: number = MAX_NESTING): void {
  if (typeof value !== 'object' || value === null) return;
  if (levels <= 0) throw new OutOfWork(`an object nests more than ${MAX_NESTING} levels deep`);
  if (isList(value)) {
    work.visitList(value.length);
    for (const item of value) if (typeof item === 'object') checkNesting(item, work, levels - 1);
    return;
  }
  let entries = 0;
  for (const key in value) {
    entries += 1;
    const item = (value as PlainObject)[key];
    if (typeof item === 'object') checkNesting(item, work, levels - 1);
  }
  work.visitMap(entries);
}

/** Whether `checkNesting` passes. */
export function isNestedWithin(value: unknown, levels: number = MAX_NESTING): boolean {
  try {
    checkNesting(value, unbounded(), levels);
    return true;
  } catch (error) {
    if (error instanceof OutOfWork) return false;
    throw error;
  }
}
