/**
 * Chooses which fields of an updated object belong in the manifest that `postern check -o yaml` prints.
 *
 * An update is merged into the stored object, which has the changes of earlier mutations already. So the update's own
 * patch can be empty, although the manifest lacks those changes, and applying it would remove them.
 */
import { jsonEquals } from '#engine/jsonpatch/json-equality.ts';
import { isList, isObject, type Json, type JsonObject, own, stringAt, unbounded } from '#engine/values';

/** A value before and after the mutations of one request. `undefined` stands for one that is absent. */
export interface ValueChange {
  readonly before: Json | undefined;
  readonly after: Json | undefined;
}

/**
 * Returns `base` with the values of `stored` at each field that one of `changes` has touched. `base` is the manifest
 * with its defaults, and `stored` is what the cluster would store after the update.
 *
 * If `stored` has the labels `team` and `debug`, and a mutation has written only `team`, the result gains only `team`.
 */
export function withChangedFields(base: JsonObject, stored: JsonObject, changes: readonly ValueChange[]): JsonObject {
  const names = [...new Set([...Object.keys(base), ...Object.keys(stored)])];

  const entries = names.flatMap((name) => {
    const member = (value: Json | undefined): Json | undefined => (isObject(value) ? own(value, name) : undefined);
    const value = changedValue(own(base, name), own(stored, name), changesWithin(changes, member));
    return value === undefined ? [] : [[name, value] as const];
  });
  return Object.fromEntries(entries);
}

/** Like `withChangedFields`, for any value. A touched list is taken whole, unless its items can be matched by name. */
function changedValue(
  base: Json | undefined,
  stored: Json | undefined,
  changes: readonly ValueChange[],
): Json | undefined {
  if (changes.length === 0) return base;
  if (isObject(stored)) return withChangedFields(isObject(base) ? base : {}, stored, changes);
  if (!isList(stored)) return stored;

  const items = isList(base) ? base : [];
  return hasDistinctNames(stored) && hasDistinctNames(items) ? changedItems(items, stored, changes) : stored;
}

/**
 * Like `withChangedFields`, for lists whose items have names. An item is kept if `base` has it or a mutation added it.
 * So one that only the cluster has, such as another webhook's sidecar, stays out of the manifest.
 */
function changedItems(
  base: readonly Json[],
  stored: readonly Json[],
  changes: readonly ValueChange[],
): readonly Json[] {
  return [...new Set([...stored, ...base].map(nameOfItem))].flatMap((name) => {
    const item = (list: Json | undefined): Json | undefined =>
      isList(list) ? list.find((candidate: Json) => nameOfItem(candidate) === name) : undefined;
    const ofItem = changesWithin(changes, item);

    const belongs = item(base) !== undefined || ofItem.some(({ before }) => before === undefined);
    const value = belongs ? changedValue(item(base), item(stored), ofItem) : undefined;
    return value === undefined ? [] : [value];
  });
}

/** Narrows each change to the `part` of its values, such as one field, and drops those that leave that part equal. */
function changesWithin(
  changes: readonly ValueChange[],
  part: (value: Json | undefined) => Json | undefined,
): readonly ValueChange[] {
  return changes
    .map(({ before, after }) => ({ before: part(before), after: part(after) }))
    .filter(({ before, after }) => !jsonEquals(before ?? null, after ?? null, unbounded()));
}

function hasDistinctNames(items: readonly Json[]): boolean {
  const names = new Set(items.map(nameOfItem));
  return names.size === items.length && !names.has('');
}

function nameOfItem(item: Json): string {
  return stringAt(item, 'name');
}
