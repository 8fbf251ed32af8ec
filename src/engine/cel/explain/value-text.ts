/** Writes values for people, as an expression would have them: texts in quotes, maps with their keys. */
import { stringifyJson, unbounded } from '#engine/values';
import { formatValue } from '../values/format-value.ts';
import { mapEntries } from '../values/maps.ts';
import { CelError, CelMap, isMap, Opaque, Optional, type Result, Uint, type Value } from '../values/values.ts';

/**
 * Formats a value for people, such as `[{"name": "app", …}, …]`, `optional.none()`, `error: no such key: a`. `most`
 * limits the length: of long texts and long lists only the beginning is shown.
 */
export function formatCelValue(value: Result, most: number): string {
  const text = value instanceof CelError ? `error: ${value.message}` : write(value, most);
  return cut(text, most, '…');
}

function cut(text: string, most: number, end: string): string {
  return text.length > most ? text.slice(0, Math.max(0, most - end.length)) + end : text;
}

/** Shorter texts are shown whole, or not at all. */
const SHORT = 24;

function write(value: Value, most: number): string {
  if (value === null) return 'null';
  if (typeof value === 'string') return cut(stringifyJson(value), Math.max(most, SHORT), '…"');
  if (typeof value !== 'object') return String(value);
  if (Array.isArray(value)) return `[${some(value, most, write)}]`;
  if (value instanceof Optional)
    return value.value === undefined ? 'optional.none()' : `optional.of(${write(value.value, most - 13)})`;
  if (value instanceof Uint) return `${value.value}u`;
  if (value instanceof Opaque) return opaqueText(value, most);
  if (!isMap(value)) return formatValue(value, unbounded());
  return `{${some(mapEntries(value), most, ([key, item], left) => `${write(key, left)}: ${write(item, left >> 1)}`)}}`;
}

function opaqueText(value: Opaque, most: number): string {
  const native = value.native?.();
  if (native instanceof CelMap) return `${value.typeName}${write(native, most)}`;
  return Object.hasOwn(Object.getPrototypeOf(value), 'toString') ? String(value) : value.typeName;
}

/** The texts of the first items, as many as fit, and at least one. */
function some<Item>(items: readonly Item[], most: number, textOf: (item: Item, most: number) => string): string {
  const texts: string[] = [];
  let left = most - ELLIPSIS;
  for (const [index, item] of items.entries()) {
    const text = textOf(item, Math.max(left - (index < items.length - 1 ? ELLIPSIS : 0), ELLIPSIS));
    if (index > 0 && text.length > left) return [...texts, '…'].join(', ');
    texts.push(text);
    left -= text.length + 2;
  }
  return texts.join(', ');
}

/** The space for `, …` and the brackets. */
const ELLIPSIS = 5;
