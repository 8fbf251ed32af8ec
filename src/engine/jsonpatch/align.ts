/**
 * The steps that change one list into another. Equal items at both ends stay. Between them, items match by a field that
 * identifies them (`name`, `key`, ...), or by their whole content. The longest sequence of matches in the same order is kept.
 *
 * It takes O(n log n) time.
 */
import { countJson, isObject, type Json, stringifyJson, type Work } from '#engine/values';
import { jsonEquals } from './json-equality.ts';

/** One step from the old list to the new one, in order. */
export type AlignmentStep =
  | { readonly kind: 'keep' }
  /** `before` becomes `after`. `same`: both have the same identity, so that only what is different inside has to change. */
  | { readonly kind: 'change'; readonly before: Json; readonly after: Json; readonly same: boolean }
  | { readonly kind: 'add'; readonly after: Json }
  | { readonly kind: 'remove' };

/** Fields that can identify items. The first one that all items have is used. */
const IDENTITIES: readonly string[] = [
  'name',
  'uid',
  'key',
  'type',
  'mountPath',
  'devicePath',
  'ip',
  'containerPort',
  'port',
];

/** The steps of aligning one item, without those of comparing it. */
const ITEM_STEPS = 20;

export function align(before: readonly Json[], after: readonly Json[], work: Work): readonly AlignmentStep[] {
  work.spend(ITEM_STEPS * (before.length + after.length));
  const shorter = Math.min(before.length, after.length);
  const equalAt = (left: number, right: number): boolean => jsonEquals(before[left], after[right], work);
  let head = 0;
  while (head < shorter && equalAt(head, head)) head += 1;
  let tail = 0;
  while (tail < shorter - head && equalAt(before.length - 1 - tail, after.length - 1 - tail)) tail += 1;
  const left = before.slice(head, before.length - tail);
  const right = after.slice(head, after.length - tail);
  return [...keep(head), ...middle(left, right, work), ...keep(tail)];
}

function keep(count: number): readonly AlignmentStep[] {
  return Array.from({ length: count }, () => ({ kind: 'keep' }));
}

function middle(left: readonly Json[], right: readonly Json[], work: Work): readonly AlignmentStep[] {
  const isIdentity = (field: string): boolean =>
    [left, right].every((items) => items.every((item) => identityOf(item, field) !== undefined));
  const identity = IDENTITIES.find(isIdentity);
  const steps: AlignmentStep[] = [];
  let l = 0;
  let r = 0;
  /** The items up to the next match: they change in pairs, and those that are left over are added or removed. */
  const goTo = (nextL: number, nextR: number): void => {
    for (; r < nextR; r += 1) {
      const after = right[r] ?? null;
      const before = left[l] ?? null;
      if (l < nextL) {
        const same = identity === undefined || identityOf(before, identity) === identityOf(after, identity);
        steps.push({ kind: 'change', before, after, same });
        l += 1;
      } else steps.push({ kind: 'add', after });
    }
    for (; l < nextL; l += 1) steps.push({ kind: 'remove' });
  };
  if (left.length > 1 || right.length > 1) {
    for (const [nextL, nextR] of matchesInOrder(keysOf(left, identity, work), keysOf(right, identity, work))) {
      goTo(nextL, nextR);
      goTo(nextL + 1, nextR + 1);
    }
  }
  goTo(left.length, right.length);
  return steps;
}

function identityOf(item: Json, field: string): string | number | undefined {
  const value = isObject(item) && Object.hasOwn(item, field) ? item[field] : undefined;
  return typeof value === 'string' || typeof value === 'number' ? value : undefined;
}

/** A key for each item: two items match when their keys are equal. Repeated items are numbered. */
function keysOf(items: readonly Json[], identity: string | undefined, work: Work): readonly string[] {
  const seen = new Map<string, number>();
  return items.map((item) => {
    if (identity === undefined) countJson(item, work);
    const key = identity === undefined ? stringifyJson(item) : JSON.stringify(identityOf(item, identity));
    const count = seen.get(key) ?? 0;
    seen.set(key, count + 1);
    return `${count} ${key}`;
  });
}

interface Match {
  readonly left: number;
  readonly right: number;
  readonly before: Match | undefined;
}

/** The longest sequence of index pairs with equal keys that is in order on both sides: a longest increasing subsequence. */
function matchesInOrder(left: readonly string[], right: readonly string[]): readonly (readonly [number, number])[] {
  const places = new Map(left.map((key, index) => [key, index]));
  /** For each length, the sequence that ends at the smallest left index. */
  const runs: Match[] = [];
  for (const [index, key] of right.entries()) {
    const place = places.get(key);
    if (place === undefined) continue;
    const length = firstAtOrAfter(runs, place);
    runs[length] = { left: place, right: index, before: runs[length - 1] };
  }
  const pairs: [number, number][] = [];
  for (let match = runs.at(-1); match; match = match.before) pairs.push([match.left, match.right]);
  return pairs.reverse();
}

function firstAtOrAfter(runs: readonly Match[], place: number): number {
  let low = 0;
  let high = runs.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((runs[middle]?.left ?? 0) < place) low = middle + 1;
    else high = middle;
  }
  return low;
}
