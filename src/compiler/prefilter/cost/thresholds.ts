/**
 * Builds the *cheap question* that comes before measuring: is any list or string above its threshold? For example:
 *
 *   size(object.items) > 64 || object.items.exists(x0, size(x0) > 2048)
 *
 * Each list and string that a cost depends on gets a threshold, such that the cost is within its limit while none is
 * exceeded. Asking only compares sizes, and computes no sum.
 *
 * passes/guard-sizes.ts puts it in front of the exact computation of a filter's cost (measure.ts), so that ordinary
 * objects skip that. To save text, it can also use the question alone.
 */
import { groupsOf } from '#engine/values';
import { shorten } from '../passes/shorten.ts';
import { NOTHING, type Roots } from '../shapes.ts';
import { and, exists, or } from '../tree/logic.ts';
import { call, constant, type Node } from '../tree/node.ts';
import { costBound } from './estimate.ts';
import { hasOneOfTypes, ITEM, itemOf, placeAfter, type RequestPart, rootPlace, VALUE } from './place.ts';
import { costAtSizes, type Factor, type Polynomial, type Sizes } from './polynomial.ts';

/** The largest size that the values at a `RequestPart.path` may have: items for a list, and characters for a string. */
interface Threshold {
  readonly path: readonly string[];
  size: number;
}

/** The starting thresholds for a list, for a list in the items of another, and for a string. */
const FIRST = { outer: 2, inner: 8, string: 64 };
const DOUBLINGS = 5;

/**
 * The share of the cost limit that the cheap question may take. It is small, because a large object must be measured
 * afterwards anyway.
 */
const ASKING_SHARE = 0.01;

export interface CheapQuestion {
  /** Where it is false, the cost and that of asking are together within the limit. It never fails. */
  readonly isBig: Node;
  /** The most that asking costs. */
  readonly cost: number;
}

/**
 * Chooses the thresholds for a cost, and builds the question. Each threshold doubles in turn, up to `DOUBLINGS` times,
 * while the cost still fits. Returns `undefined` if it is too high even at the starting thresholds.
 */
export function cheapQuestion(cost: Polynomial, roots: Roots, limit: number): CheapQuestion | undefined {
  const thresholds = new Map<string, Threshold>();
  const add = (factor: Factor): void => {
    if (factor.kind === 'guard') return;
    const { path } = factor.place;
    const isCount = factor.kind === 'sum' || factor.isCount;
    const size = isCount ? FIRST[path.includes(ITEM) ? 'inner' : 'outer'] : FIRST.string;
    thresholds.set(pathKey(path), { path, size: Math.min(size, thresholds.get(pathKey(path))?.size ?? size) });
    if (factor.kind === 'sum') factor.factors.forEach(add);
  };
  for (const { factors } of cost.values()) factors.forEach(add);

  const all = [...thresholds.values()];
  // The question has a threshold for each list that it walks, so its cost depends on no other size.
  const sizes: Sizes = ({ path }) => thresholds.get(pathKey(path))?.size ?? 0;
  const asking = costBound(question(all, roots), roots);
  const fits = (): boolean => {
    const askingCost = costAtSizes(asking.values(), sizes);
    return askingCost <= limit * ASKING_SHARE && askingCost + costAtSizes(cost.values(), sizes) <= limit;
  };
  if (!fits()) return undefined;

  for (let round = 0; round < DOUBLINGS; round++)
    for (const threshold of all) {
      threshold.size *= 2;
      if (!fits()) threshold.size /= 2;
    }
  return { isBig: question(all, roots), cost: costAtSizes(asking.values(), sizes) };
}

const pathKey = (path: readonly string[]): string => path.join('\n');

/** Builds the condition that some size is above its threshold, for all variables such as `object` and `pod`. */
function question(all: readonly Threshold[], roots: Roots): Node {
  const byRoot = groupsOf(all, ({ path: [root = ''] }) => root).map((group) => {
    const [root = ''] = group[0].path;
    return exceeds(rootPlace(root, roots.get(root) ?? NOTHING), group);
  });
  return shorten(or(...byRoot));
}

/**
 * Builds the condition that a size at a place, or inside of it, is above its threshold.
 *
 * INVARIANT: the size of a list is tested before a loop walks it.
 */
function exceeds(place: RequestPart, thresholds: readonly Threshold[]): Node {
  const depth = place.path.length;
  const steps = groupsOf(thresholds, ({ path }) => path[depth] ?? '');
  const inside = (isWanted: (step: string) => boolean): Node[] =>
    steps.flatMap((group) => {
      const step = group[0].path[depth];
      return step !== undefined && isWanted(step) ? exceeds(placeAfter(place, step), group) : [];
    });

  const isItem = (step: string): boolean => step === ITEM || step === VALUE;
  const inItems = or(...inside(isItem));
  const sizeTests = thresholds.flatMap(({ path, size }) =>
    path.length === depth ? call('_>_', call('size', place.node), constant(size)) : [],
  );
  const walk = inItems.value === false ? [] : [exists(place.node, itemOf(place).node, inItems)];

  const hasSize = hasOneOfTypes(place, 'list', 'map', 'string');
  // A string has a size, but no loop can walk it.
  const isRange = place.shape.types.includes('string') ? hasOneOfTypes(place, 'list', 'map') : hasSize;
  const tests =
    isRange === hasSize
      ? [and(hasSize, or(...sizeTests, ...walk))]
      : [and(hasSize, or(...sizeTests)), and(isRange, or(...walk))];
  return or(...tests, ...inside((step) => !isItem(step)));
}
