/** Words the changed patches of many objects as few rows, for `diff` and the impact of a sync. */
import { groupBy, groupsOf, order } from '#engine/values';
import type { PatchChange } from '../judge/patch-changes.ts';

/** A field that is patched differently, and the values if they are known. */
export interface PatchLine {
  /** `mirror: Pod /spec/containers/0/image` */
  readonly field: string;
  /** `"a/web:1" → "b/web:1"` */
  readonly values?: string;
}

export interface PatchRow<Item> {
  /** The objects to which all of `lines` apply. */
  readonly items: readonly Item[];
  readonly lines: readonly string[];
}

/** The most pairs of values that are shown for one field. Each workload can have its own, as with images. */
const MOST_VALUES = 5;

export function patchLineOf({ policies, kind, path, before, after }: PatchChange): PatchLine {
  return { field: `${policies.join(', ')}: ${kind} ${path}`, values: `${before} → ${after}` };
}

/**
 * Makes one row of the items that have the same change, the largest row first. The rarer values of a field share a line
 * without values.
 */
export function patchRows<Item>(
  items: readonly Item[],
  linesOf: (item: Item) => readonly PatchLine[],
): readonly PatchRow<Item>[] {
  const all = items.flatMap((item, index) => linesOf(item).map((line) => ({ ...line, item, index })));

  const lines = [...groupBy(all, ({ field }) => field)].flatMap(([field, ofField]) => {
    const byValues = groupsOf(ofField, ({ values = '' }) => values).toSorted((a, b) => b.length - a.length);
    const rare = byValues.length > MOST_VALUES + 1 ? byValues.splice(MOST_VALUES) : [];
    const rest = `${field}: ${rare.length} other changes of the value, which \`--output json\` has`;
    return [
      ...byValues.map((group) => ({ text: group[0].values ? `${field}: ${group[0].values}` : field, group })),
      ...(rare.length > 0 ? [{ text: rest, group: rare.flat(), isRest: true }] : []),
    ];
  });

  const rows = groupsOf(lines, ({ group }) => group.map(({ index }) => index).join()).map((same) => ({
    items: [...new Set(same[0].group.map(({ item }) => item))],
    lines: same.map(({ text }) => text).sort(order),
    hasValues: same.some((line) => !('isRest' in line)),
  }));
  return rows.sort((a, b) => Number(b.hasValues) - Number(a.hasValues) || b.items.length - a.items.length);
}
