/** Joins branches of a flow that repeat a loop's list, or a loop's body. */

import { same, typed } from '../../ir/expr.ts';
import { concat } from '../../ir/logic.ts';
import type { Expr } from '../../ir/types.ts';
import { aligned, unionOf } from '../values/types.ts';
import { all, type Binder, binder, type Flow, usesIn, when, withValue } from './flow.ts';
import { isSameFlow } from './reroll.ts';

type Join = (a: Binder<Expr>, b: Binder<Expr>) => Flow<Expr> | undefined;

/** Each branch is joined with the first earlier one that fits. Both must begin with the same test, or with none. */
function joinedBy(join: Join, branches: readonly Flow<Expr>[]): readonly Flow<Expr>[] {
  const pair = (a: Flow<Expr>, b: Flow<Expr>): Flow<Expr> | undefined => {
    if (a.kind !== 'when' || b.kind !== 'when')
      return 'item' in a && 'item' in b && a.kind === b.kind ? join(a, b) : undefined;
    const rest = same(a.test, b.test) ? pair(a.rest, b.rest) : undefined;
    return rest && when(a.test, rest);
  };
  const result: Flow<Expr>[] = [];
  for (const branch of branches) {
    const joined = result.map((earlier) => pair(earlier, branch));
    const position = joined.findIndex(Boolean);
    if (position < 0) result.push(branch);
    else result[position] = joined[position] ?? branch;
  }
  return result;
}

/** Branches that bind a variable to the same source share that variable. */
export function withSharedSources(branches: readonly Flow<Expr>[]): readonly Flow<Expr>[] {
  return joinedBy((a, b) => {
    if (!same(a.source, b.source) || (b.index && usesIn(b.rest, b.index) > 0)) return undefined;
    return binder(a, all([a.rest, withValue(b.rest, b.item, a.item)]));
  }, branches);
}

/** Loops that do the same with the items of different lists become one, over `a + b`. The branches are tidy, so no index is read. */
export function withSharedBodies(branches: readonly Flow<Expr>[]): readonly Flow<Expr>[] {
  return joinedBy((a, b) => {
    const lists = [a.source, b.source];
    const canJoin = a.kind === 'each' && lists.every(({ type }) => type.kind === 'list');
    if (!canJoin || !isSameFlow({ ...b, source: a.source }, a)) return undefined;
    const source = typed(concat(...lists.map(aligned(lists))), unionOf(lists.map(({ type }) => type)));
    return binder({ kind: 'each', source, item: a.item }, a.rest);
  }, branches);
}
