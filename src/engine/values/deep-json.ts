/** Reads what an API server sends. Its decoder takes 10,000 levels, so any user can store an object that nests that deep. */
import type { Json } from './json.ts';
import { JsonError, parseJson } from './json-text.ts';
import { isNestedWithin, MAX_NESTING } from './nesting.ts';

/** More than `MAX_NESTING` plus the levels of a list around an object. So an object that was cut still counts as too deep. */
const KEPT_LEVELS = MAX_NESTING + 20;

/**
 * Like `parseJson`, but a list or map below `KEPT_LEVELS` becomes `null`. One deep object then costs neither its own other
 * fields nor the objects beside it. Throws `JsonError`.
 */
export function parseDeepJson(text: string): Json {
  try {
    const value = parseJson(text);
    if (isNestedWithin(value, KEPT_LEVELS)) return value;
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
  }
  return parseJson(withoutDeepLevels(text));
}

function withoutDeepLevels(text: string): string {
  const kept: string[] = [];
  let [start, depth] = [0, 0];

  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (char === '"') at = endOfString(text, at);
    else if ((char === '{' || char === '[') && ++depth === KEPT_LEVELS + 1) kept.push(text.slice(start, at), 'null');
    else if ((char === '}' || char === ']') && depth-- === KEPT_LEVELS + 1) start = at + 1;
  }

  // A text that ends within a deep value stays incomplete.
  return kept.join('') + (depth > KEPT_LEVELS ? '' : text.slice(start));
}

/** The position of the quote that closes the string which begins at `start`. */
function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at;
}
