/**
 * Merges a patch into a live value. Both must be valid for the node. Neither is changed; the result shares what the patch
 * does not change.
 *
 * API server: structured-merge-diff typed/merge.go mergingWalker with the rule "keep the right-hand side".
 */
import { copyMap, isList, isObject, type PlainObject, setOwn, type Work } from '#engine/values';
import { itemKey } from './item-key.ts';
import type { ListShape, MapShape, MergeNode } from './schema.ts';
import { handler, STEPS_PER_KEY } from './validate.ts';
import { valueShapeOf } from './value-shape.ts';

/** The merged value. A key is never removed. Scalars and atomic lists and maps are replaced by those of the patch. */
export function merge(node: MergeNode, live: unknown, patch: unknown, work: Work): unknown {
  switch (handler(node, valueShapeOf(patch))) {
    case 'map':
      return node.map === undefined ? patch : mergeMaps(node.map, live, patch, work);
    case 'list':
      return node.list === undefined ? patch : mergeLists(node.list, live, patch, work);
    case 'scalar':
      return patch;
  }
}

function mergeMaps(shape: MapShape, live: unknown, patch: unknown, work: Work): unknown {
  // k8s: when both sides are empty or null, the result is the patch's
  if (shape.atomic || !isObject(live) || isEmpty(live)) return patch;
  if (!isObject(patch)) return live;
  let merged: Record<string, unknown> | undefined;
  const keys = Object.keys(patch);
  work.visitMap(keys.length);
  for (const key of keys) {
    const node = shape.fields.get(key) ?? shape.other;
    const present = Object.hasOwn(live, key);
    const value = present && node !== undefined ? merge(node, live[key], patch[key], work) : patch[key];
    if (present && Object.is(value, live[key])) continue;
    merged ??= copyMap(live, work);
    setOwn(merged, key, value);
  }
  return merged ?? live;
}

function isEmpty(map: PlainObject): boolean {
  for (const key in map) if (Object.hasOwn(map, key)) return false;
  return true;
}

function mergeLists(shape: ListShape, live: unknown, patch: unknown, work: Work): unknown {
  const liveItems = isList(live) ? live : [];
  const patchItems = isList(patch) ? patch : [];
  if (shape.keys === 'atomic' || liveItems.length === 0) return patch;
  if (patchItems.length === 0) return live;
  const items = interleave(shape, liveItems, patchItems, work);
  const same = items.length === liveItems.length && items.every((item, index) => Object.is(item, liveItems[index]));
  return same ? live : items;
}

/**
 * Merges two lists into one order: items of the patch are in the patch's order, the others in the live order. Where an item
 * of either list could come next, the live one comes first.
 */
function interleave(
  shape: ListShape,
  live: readonly unknown[],
  patch: readonly unknown[],
  work: Work,
): readonly unknown[] {
  const left = index(shape, live, work);
  const right = index(shape, patch, work);
  const shared = right.keys.filter((key) => left.items.has(key));
  const emitted = new Set<string>();
  const out: unknown[] = [];
  let nextShared = 0;
  const emit = (key: string): void => {
    emitted.add(key);
    const value = right.items.get(key);
    out.push(left.items.has(key) ? merge(shape.item, left.items.get(key), value, work) : value);
  };
  let l = 0;
  let r = 0;
  while (l < left.keys.length || r < right.keys.length) {
    const leftKey = left.keys[l];
    const rightKey = right.keys[r];
    if (leftKey !== undefined && rightKey !== undefined) {
      if (leftKey === rightKey) {
        emit(rightKey);
        l += 1;
        r += 1;
        nextShared += 1;
        continue;
      }
      const awaited = shared[nextShared];
      if (right.items.has(leftKey) && awaited !== undefined && awaited !== leftKey) {
        l += 1; // it comes later, in the patch's order
        continue;
      }
    }
    if (leftKey !== undefined) {
      if (!right.items.has(leftKey)) {
        out.push(live[l]);
        l += 1;
        continue;
      }
      if (emitted.has(leftKey)) l += 1;
    }
    if (rightKey !== undefined) {
      emit(rightKey);
      r += 1;
      if (shared[nextShared] === rightKey) nextShared += 1;
    }
  }
  return out;
}

interface Index {
  readonly keys: readonly string[];
  /** The item of each key. It is null when the key repeats, so that a repeated item is replaced and not merged. */
  readonly items: ReadonlyMap<string, unknown>;
}

function index(shape: ListShape, list: readonly unknown[], work: Work): Index {
  const items = new Map<string, unknown>();
  const keys = list.map((item) => {
    const key = itemKey(shape, item);
    const text = typeof key === 'string' ? key : ''; // INVARIANT: validated lists have a key for every item
    work.spend(2 * STEPS_PER_KEY + text.length);
    items.set(text, items.has(text) ? null : item);
    return text;
  });
  return { keys, items };
}
