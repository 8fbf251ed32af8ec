/** Joins branches of a flow that repeat a loop's list, or a loop's body. Both can change the order of the solutions. */

import { same, typed } from '../../ir/expr.ts';
import { concat } from '../../ir/logic.ts';
import type { IrExpr } from '../../ir/types.ts';
import { aligned, unionOf } from '../values/types.ts';
import { all, type Binder, binder, type Flow, usesIn, when, withValue } from './flow.ts';
import { isSameFlow } from './reroll.ts';

/** Joins two loops, or two `let`s, into one. Returns `undefined` if they do not fit. */
type Join = (a: Binder<IrExpr>, b: Binder<IrExpr>) => Flow<IrExpr> | undefined;

/** Joins each branch with the first earlier one that fits. Both must begin with the same test, or with none. */
function joinedBy(join: Join, branches: readonly Flow<IrExpr>[]): readonly Flow<IrExpr>[] {
  const pair = (a: Flow<IrExpr>, b: Flow<IrExpr>): Flow<IrExpr> | undefined => {
    if (a.kind !== 'when' || b.kind !== 'when')
      return 'item' in a && 'item' in b && a.kind === b.kind ? join(a, b) : undefined;
    const child = same(a.test, b.test) ? pair(a.child, b.child) : undefined;
    return child && when(a.test, child);
  };

  const result: Flow<IrExpr>[] = [];
  for (const branch of branches) {
    const joined = result.map((earlier) => pair(earlier, branch));
    const position = joined.findIndex(Boolean);
    if (position < 0) result.push(branch);
    else result[position] = joined[position] ?? branch;
  }

  return result;
}

/**
 * Joins branches that bind a variable to the same source: `each(l, x, A)` and `each(l, y, B)` become
 * `each(l, x, all(A, B))`.
 */
export function withSharedSources(branches: readonly Flow<IrExpr>[]): readonly Flow<IrExpr>[] {
  return joinedBy((a, b) => {
    if (!same(a.source, b.source) || (b.index && usesIn(b.child, b.index) > 0)) return undefined;
    return binder(a, all([a.child, withValue(b.child, b.item, a.item)]));
  }, branches);
}

/**
 * Joins loops that do the same with the items of different lists into one, over `a + b`. The branches must be tidy, so
 * that none reads an index.
 */
export function withSharedBodies(branches: readonly Flow<IrExpr>[]): readonly Flow<IrExpr>[] {
  return joinedBy((a, b) => {
    const lists = [a.source, b.source];
    const canJoin = a.kind === 'each' && lists.every(({ type }) => type.kind === 'list');
    if (!canJoin || !isSameFlow({ ...b, source: a.source }, a)) return undefined;
    const source = typed(concat(...lists.map(aligned(lists))), unionOf(lists.map(({ type }) => type)));
    return binder({ kind: 'each', source, item: a.item }, a.child);
  }, branches);
}
