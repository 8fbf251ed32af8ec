/**
 * The keys that identify items of keyed lists and sets.
 *
 * API server: structured-merge-diff typed/helpers.go listItemToPathElement, value.Compare, PathElement.String.
 */
import { goQuote, isList, isObject, numberOf } from '#engine/values';
import { goText } from './go-dump.ts';
import type { ListShape } from './schema.ts';
import { valueShapeOf } from './value-shape.ts';

/** The API server's error for an item without a key, without the item's position. */
export interface NoKey {
  readonly error: string;
}

/** The key of an item as a text. Two texts are equal exactly when the keys are equal. */
export function itemKey(list: ListShape, item: unknown): string | NoKey {
  if (list.keys === 'set') return setKey(item);
  const shape = valueShapeOf(item);
  if (shape === 'null') return { error: 'associative list with keys may not have a null element' };
  if (!isObject(item)) return { error: 'associative list with keys may not have non-map elements' };
  const keys = list.keys === 'atomic' ? [] : list.keys;
  const [only] = keys;
  if (keys.length === 1 && only !== undefined) {
    const value = keyField(list, item, only);
    return value === undefined ? { error: omitsAll(keys) } : identity(value);
  }
  let text = '';
  for (const name of keys) {
    const value = keyField(list, item, name);
    if (value === undefined) continue;
    const part = identity(value);
    text += `${name}=${part.length}:${part};`;
  }
  return text === '' ? { error: omitsAll(keys) } : text;
}

function setKey(item: unknown): string | NoKey {
  switch (valueShapeOf(item)) {
    case 'map':
      return { error: "associative list without keys has an element that's a map type" };
    case 'list':
      return { error: 'not supported: associative list with lists as elements' };
    case 'null':
      return { error: "associative list without keys has an element that's an explicit null" };
    default:
      return identity(item);
  }
}

function omitsAll(keys: readonly string[]): string {
  const names = keys.map(goQuote).join(' ');
  return `associative list with keys has an element that omits all key fields [${names}] (and doesn't have default values for any key fields)`;
}

/** The value of a key field, which may be null; its default when absent; else `undefined`. */
function keyField(list: ListShape, item: Readonly<Record<string, unknown>>, name: string): unknown {
  return Object.hasOwn(item, name) ? item[name] : list.item.map?.keyDefaults.get(name);
}

/** A text for a value. Its first character tells the kind of value, so that the string `1` and the number 1 differ. */
function identity(value: unknown): string {
  return typeof value === 'string' ? `"${value}` : nestedIdentity(value);
}

function nestedIdentity(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (isList(value)) return `[${value.map(nestedIdentity).join()}]`;
  if (isObject(value)) {
    const names = Object.keys(value).sort();
    return `{${names.map((name) => `${JSON.stringify(name)}:${nestedIdentity(value[name])}`).join()}}`;
  }
  const number = numberOf(value);
  if (number === undefined) return String(value);
  return Number.isInteger(number) ? String(BigInt(number)) : String(number);
}

/** The place of an item in a path: `[name="a",port=1]` or `[="x"]`. The item must have a key. */
export function itemPlace(list: ListShape, item: unknown): string {
  if (list.keys === 'set' || list.keys === 'atomic' || !isObject(item)) return `[=${goText(item)}]`;
  const fields: string[] = [];
  for (const name of [...list.keys].sort()) {
    const value = keyField(list, item, name);
    if (value !== undefined) fields.push(`${name}=${goText(value)}`);
  }
  return `[${fields.join()}]`;
}
