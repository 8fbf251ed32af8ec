/** Writes the expectation of a test into its file. Comments, order and format of everything else stay as they are. */
import { isCollection, isMap, isNode, stringify, type YAMLMap } from 'yaml';
import type { TextChange } from '#authoring/files';
import { COLUMNS } from '#authoring/output';
import { SAFE_STRINGS } from '#compiler/manifest';
import { isObject, type Json, type JsonObject, own, stringifyJson } from '#engine/values';
import { pairOf } from './test-nodes.ts';

/**
 * The changes of `text` that give a test the expectation `after`. When it has the same members as `before`, only those that differ are
 * written again.
 */
export function editExpectation(
  text: string,
  test: YAMLMap,
  before: JsonObject | undefined,
  after: JsonObject,
): readonly TextChange[] {
  const node = pairOf(test, 'expect')?.value;
  if (!isNode(node) || !node.range) return [insertion(text, test, after)];
  const keys = Object.keys(after);
  const isSame =
    before && keys.length === Object.keys(before).length && keys.every((key) => Object.hasOwn(before, key));
  const changed = keys.filter(
    (key) => stringifyJson(own(before ?? {}, key) ?? null) !== stringifyJson(own(after, key) ?? null),
  );

  // A member that comes from a merge key has no text here.
  if (!isSame || !isMap(node) || changed.some((key) => !pairOf(node, key))) {
    const [start, end] = node.range;
    const isBlock = isMap(node) && !node.flow;
    const written = isBlock ? block(after, columnOf(text, start)) : inline(after);
    return [{ start, end, text: text.charAt(start - 1) === ':' ? ` ${written}` : written }];
  }
  return changed.flatMap((key) => {
    const value = own(after, key) ?? null;
    const old = pairOf(node, key)?.value;
    if (!isNode(old) || !old.range) return [];
    const [start, end] = old.range;
    const isBlock = isCollection(old) && !old.flow;
    return [{ start, end, text: isBlock ? block(value, columnOf(text, start)) : inline(value) }];
  });
}

function insertion(text: string, test: YAMLMap, expect: JsonObject): TextChange {
  const [start = 0, end = 0] = test.range ?? [];
  if (test.flow) return { start: end - 1, end: end - 1, text: `, expect: ${inline(expect)}` };
  const lineBreak = text.charAt(end - 1) === '\n' ? '' : '\n';
  const column = columnOf(text, start);
  return { start: end, end, text: `${lineBreak}${' '.repeat(column)}${member('expect', expect, column)}` };
}

function columnOf(text: string, offset: number): number {
  return offset - (text.lastIndexOf('\n', offset - 1) + 1);
}

/** A value on one line, as it can stand inside a list or map on one line. */
function inline(value: Json): string {
  const list = stringify([value], {
    ...SAFE_STRINGS,
    collectionStyle: 'flow',
    flowCollectionPadding: false,
    lineWidth: 0,
  });
  return list.trim().slice(1, -1);
}

/** A map with one member a line. The first line begins at `column` already. */
function block(value: Json, column: number): string {
  if (!isObject(value)) return `${inline(value)}\n`;
  return Object.keys(value)
    .map((key) => member(key, own(value, key) ?? null, column))
    .join(' '.repeat(column));
}

/** `key: value` on one line if it fits, else with the members of the value below. */
function member(key: string, value: Json, column: number): string {
  const line = `${inline(key)}: ${inline(value)}\n`;
  if (!isObject(value) || column + line.length <= COLUMNS) return line;
  return `${inline(key)}:\n${' '.repeat(column + 2)}${block(value, column + 2)}`;
}
