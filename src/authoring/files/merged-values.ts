/** Checks a merge of three YAML texts by its values. Git merges lines, and knows neither indentation nor anchors. */
import { isDeepStrictEqual } from 'node:util';
import { readYamlValues } from '#compiler/manifest';
import { isList, isObject, type Json, listAt, stringAt, valueAt } from '#engine/values';
import { readsBackAs } from './edit-yaml.ts';
import type { MergeVersions } from './merge-text.ts';

/** A value in one version. It is `undefined` if that version lacks the field. */
type Value = Json | undefined;

/**
 * Whether a merge has each side's changes, and no others. It does not check a string that both sides have changed, or
 * what is inside a new field: that can be a renamed one, which rightly has the changes of the other side.
 */
export function keepsMergedValues(versions: MergeVersions, merged: string): boolean {
  const expected = expectValue(versions.map(readYamlValues), readYamlValues(merged));
  return readsBackAs(merged, listAt(expected));
}

/** Returns what the merge should have in one place. Where the versions do not tell, that is what it has. */
function expectValue(versions: readonly Value[], merged: Value): Value {
  const [yours, old, next] = versions;
  if (old === undefined) return expectNewField(yours, next, merged);

  if (versions.every(isObject)) {
    const keys = new Set(versions.flatMap((version) => Object.keys(version ?? {})));
    const entries = [...keys].map((key) => {
      const members = versions.map((version) => valueAt(version, key));
      return [key, expectValue(members, valueAt(merged, key))];
    });
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  }

  if (isDeepStrictEqual(yours, old)) return next;
  if (isDeepStrictEqual(next, old)) return yours;

  return isList(merged) ? merged.map((item) => expectItem(versions, item)) : merged;
}

/** The release's new line must not override a value that the team already has from a merge key. */
function expectNewField(yours: Value, next: Value, merged: Value): Json {
  const isInBoth = yours !== undefined && next !== undefined;
  return isInBoth && typeof yours !== 'object' ? yours : (merged ?? yours ?? next ?? null);
}

/** In a list that both sides have changed, an item is checked if each version has exactly one of its name. */
function expectItem(lists: readonly Value[], item: Json): Json {
  const namesakes = lists.map((list) => listAt(list).filter((other) => identify(other) === identify(item)));
  const isInEach = typeof item === 'object' && namesakes.every(({ length }) => length === 1);
  return isInEach ? (expectValue(namesakes.flat(), item) ?? null) : item;
}

function identify(item: Json): string {
  return stringAt(item, 'name') || `${stringAt(item, 'kind')}/${stringAt(item, 'metadata', 'name')}`;
}
