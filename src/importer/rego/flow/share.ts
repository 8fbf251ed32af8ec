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
  const result: Flow<IrExpr>[] = [];
  for (const branch of branches) {
    const { position, flow } = findJoin(join, result, branch) ?? { position: result.length, flow: branch };
    result[position] = flow;
  }
  return result;
}

/** Finds the first of the `earlier` branches that `branch` can join, and returns its position and the joined flow. */
function findJoin(
  join: Join,
  earlier: readonly Flow<IrExpr>[],
  branch: Flow<IrExpr>,
): { readonly position: number; readonly flow: Flow<IrExpr> } | undefined {
  for (const [position, candidate] of earlier.entries()) {
    const flow = joinPair(join, candidate, branch);
    if (flow) return { position, flow };
  }
  return undefined;
}

function joinPair(join: Join, a: Flow<IrExpr>, b: Flow<IrExpr>): Flow<IrExpr> | undefined {
  if (a.kind === 'when' && b.kind === 'when') {
    const child = same(a.test, b.test) ? joinPair(join, a.child, b.child) : undefined;
    return child && when(a.test, child);
  }
  return isBinder(a) && isBinder(b) && a.kind === b.kind ? join(a, b) : undefined;
}

function isBinder(flow: Flow<IrExpr>): flow is Binder<IrExpr> {
  return flow.kind === 'each' || flow.kind === 'let';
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
