/** cel-go's set functions, which work on lists. */
import type { Work } from '#engine/values';
import type { HostEquality } from '../values/equality.ts';
import { sizeOf } from '../values/size.ts';
import type { CelError, Value } from '../values/values.ts';
import { overCostLimit } from './cost-limit.ts';
import { type CallCost, comparing, type Library } from './library.ts';
import { ValueSet } from './value-set.ts';

type List = readonly Value[];

function containsAll(list: List, sublist: List, work: Work, host?: HostEquality): boolean {
  const members = new ValueSet(work, host, list);
  return sublist.every((value) => members.has(value));
}

function areEquivalent(list: List, other: List, work: Work, host?: HostEquality): boolean {
  return containsAll(list, other, work, host) && containsAll(other, list, work, host);
}

function intersects(list: List, other: List, work: Work, host?: HostEquality): boolean {
  const members = new ValueSet(work, host, other);
  return list.some((value) => members.has(value));
}

function productCost(factor: number): CallCost {
  return ([left, right]) => 1 + factor * sizeOf(left) * sizeOf(right);
}

const once = productCost(1);
const twice = productCost(2);

/** The function, which is not run when its cost exceeds the limit. */
function bounded(cost: CallCost, run: (left: List, right: List, work: Work, host?: HostEquality) => boolean) {
  return comparing(
    (host) =>
      function (this: Work, left: List, right: List): boolean | CelError {
        return overCostLimit(cost([left, right], null, undefined, this) ?? 0) ?? run(left, right, this, host);
      },
  );
}

/** cel-go's `ext.Sets`. */
export const sets: Library = {
  name: 'cel.lib.ext.sets',
  overloadCostsFirst: true,
  overloads: [
    {
      name: 'sets.contains',
      id: 'list_sets_contains_list',
      signature: '(list<T>, list<T>) -> bool',
      ...bounded(once, containsAll),
      cost: once,
    },
    {
      name: 'sets.equivalent',
      id: 'list_sets_equivalent_list',
      signature: '(list<T>, list<T>) -> bool',
      ...bounded(twice, areEquivalent),
      cost: twice,
    },
    {
      name: 'sets.intersects',
      id: 'list_sets_intersects_list',
      signature: '(list<T>, list<T>) -> bool',
      ...bounded(once, intersects),
      cost: once,
    },
  ],
};
