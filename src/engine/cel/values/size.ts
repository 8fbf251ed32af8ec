/** Sizes of values: what the rules for costs count, and the largest values that an evaluation can build. */
import { Double, isObject, OutOfWork, type Work } from '#engine/values';
import { CelError, CelMap, isMap, Opaque, Optional, type Result } from './values.ts';

const HIGH_SURROGATE = /[\ud800-\udbff]/;

/** The number of code points of a string. Searching for surrogates first is much faster than counting. */
export function codePoints(text: string): number {
  if (!HIGH_SURROGATE.test(text)) return text.length;
  let count = text.length;
  for (let index = 0; index < text.length - 1; index++) {
    const unit = text.charCodeAt(index);
    if (unit >= 0xd800 && unit <= 0xdbff) {
      count--;
      index++;
    }
  }
  return count;
}

/** The size that costs depend on: code points, bytes, elements or entries; 1 for everything else, errors too. */
export function sizeOf(value: Result | undefined): number {
  if (typeof value === 'string') return codePoints(value);
  if (typeof value !== 'object' || value === null) return 1;
  if (Array.isArray(value) || value instanceof Uint8Array) return value.length;
  if (value instanceof CelMap) return value.size;
  if (value instanceof Opaque) return value.costSize?.() ?? 1;
  if (value instanceof Double || value instanceof Optional) return 1;
  return isObject(value) ? Object.keys(value).length : 1;
}

/** cel-go's cost of reading one character. */
const STRING_TRAVERSAL = 0.1;

/** The cost of reading a string of that size once. */
export function traversalCost(size: number, factor = STRING_TRAVERSAL): number {
  return Math.ceil(size * factor);
}

/** The cost of reading a value once. */
export function traversal(value: Result | undefined, factor = STRING_TRAVERSAL): number {
  return traversalCost(sizeOf(value), factor);
}

/** Counts the reading of a value, without the values inside it. Short texts and numbers take no work. */
export function countReading(value: Result, work: Work): void {
  if (typeof value === 'string') {
    if (value.length > SHORT) work.spend(value.length >> 3);
  } else if (typeof value !== 'object' || value === null || value instanceof CelError) return;
  else if (Array.isArray(value) || value instanceof Uint8Array) work.spend(value.length >> 2);
  else if (value instanceof Opaque) work.spend(value.weight);
  else if (isMap(value)) work.visitMap(sizeOf(value));
}

/** The length of texts that are not worth counting. */
const SHORT = 255;

/** Far more than policies need; only an expression that doubles a value again and again gets there. */
const MAX_SIZE = 10_000_000;

/** Ends the review when an operator would build a string, bytes or a list that is too large for memory. */
export function checkValueSize(size: number): void {
  if (size > MAX_SIZE) throw new OutOfWork('a policy computes a value that is too large');
}
