/**
 * The solutions of a Rego query, as a tree of tests and loops that run at admission. Each leaf stands for the solutions that reach it:
 * `c := containers[_]; c.tty` is `each(containers, c, when(c.tty, one(c)))`. An undefined term has no leaf.
 */

import { local } from '../../ir/expr.ts';
import { and, rebuild } from '../../ir/logic.ts';
import { itemVariable } from '../../ir/loops.ts';
import type { Expr } from '../../ir/types.ts';
import { usesOf } from './measure.ts';

export type Flow<Leaf> =
  | { readonly kind: 'one'; readonly leaf: Leaf }
  | { readonly kind: 'all'; readonly branches: readonly Flow<Leaf>[] }
  | { readonly kind: 'when'; readonly test: Expr; readonly rest: Flow<Leaf> }
  | Binder<Leaf>;

/** `each` binds `item` to the items of a list or the keys of a map, and `let` to the value itself. */
export interface Binder<Leaf> {
  readonly kind: 'each' | 'let';
  readonly source: Expr;
  readonly item: Expr;
  /** The position of the item in its list. */
  readonly index?: Expr | undefined;
  /** The list has at most one item: the result of a function, where that is defined. */
  readonly isOptional?: boolean;
  readonly rest: Flow<Leaf>;
}

/**
 * What a consumer can tell of the solutions: only which there are, also how often each occurs, or also their order. Sorting and removing
 * repeats are expensive in CEL, so they are only written where they can be observed.
 */
export type Precision = 'members' | 'counts' | 'order';

export const NONE: Flow<never> = { kind: 'all', branches: [] };

export function isNone(flow: Flow<unknown>): boolean {
  return flow.kind === 'all' && flow.branches.length === 0;
}

export function one<Leaf>(leaf: Leaf): Flow<Leaf> {
  return { kind: 'one', leaf };
}

export function branchesOf<Leaf>(flow: Flow<Leaf>): readonly Flow<Leaf>[] {
  return flow.kind === 'all' ? flow.branches : [flow];
}

export function all<Leaf>(flows: readonly Flow<Leaf>[]): Flow<Leaf> {
  const branches = flows.flatMap(branchesOf);
  return branches.length === 1 ? (branches[0] ?? NONE) : { kind: 'all', branches };
}

export function when<Leaf>(test: Expr, rest: Flow<Leaf>): Flow<Leaf> {
  if (test.value === false || isNone(rest)) return NONE;
  if (test.value === true) return rest;
  return rest.kind === 'when' ? when(and(test, rest.test), rest.rest) : { kind: 'when', test, rest };
}

/** Like `when`, but the rest is only made if the test can hold. */
export function provided<Leaf>(test: Expr, rest: () => Flow<Leaf>): Flow<Leaf> {
  return test.value === false ? NONE : when(test, rest());
}

/** Names that CEL reserves, or that the written expressions need for something else. */
const RESERVED = new Set(
  `as break const continue else false for function if import in let loop namespace null package return true var void while
  authorizer namespaceObject object oldObject params request variables bool bytes double dyn int list map string type uint
  format ip lists optional resource sets strings operand compared_operand`.split(/\s+/),
);

/** The name that CEL gets for a name of Rego, or `undefined` if there is none like it. */
export function celName(name: string): string | undefined {
  const bare = name.replace(/^_+/, '');
  return /^[A-Za-z]\w*$/.test(bare) && !RESERVED.has(bare) ? bare : undefined;
}

/** A variable for the items of a list or the keys of a map, with the author's name if that is possible. */
export function loopVariable(source: Expr, name = ''): Expr {
  const proposal = itemVariable(source);
  return local(celName(name) ?? celName(proposal.name) ?? 'item', proposal.type);
}

export function binder<Leaf>(head: Omit<Binder<unknown>, 'rest'>, rest: Flow<Leaf>): Flow<Leaf> {
  return isNone(rest) ? NONE : { ...head, rest };
}

/** Continues each solution. */
export function bind<From, To>(flow: Flow<From>, next: (leaf: From) => Flow<To>): Flow<To> {
  switch (flow.kind) {
    case 'one':
      return next(flow.leaf);
    case 'all':
      return all(flow.branches.map((branch) => bind(branch, next)));
    case 'when':
      return when(flow.test, bind(flow.rest, next));
    default:
      return binder(flow, bind(flow.rest, next));
  }
}

export function mapLeaves<From, To>(flow: Flow<From>, change: (leaf: From) => To): Flow<To> {
  return bind(flow, (leaf) => one(change(leaf)));
}

/** All combinations of one solution of each flow. */
export function combined<Leaf>(flows: readonly Flow<Leaf>[]): Flow<readonly Leaf[]> {
  return flows.reduce(
    (before: Flow<readonly Leaf[]>, flow) => bind(before, (leaves) => mapLeaves(flow, (leaf) => [...leaves, leaf])),
    one([]),
  );
}

export function nodesOf<Leaf>(flow: Flow<Leaf>): readonly Flow<Leaf>[] {
  if (flow.kind === 'one') return [flow];
  return [flow, ...(flow.kind === 'all' ? flow.branches.flatMap(nodesOf) : nodesOf(flow.rest))];
}

export function leavesOf<Leaf>(flow: Flow<Leaf>): readonly Leaf[] {
  return nodesOf(flow).flatMap((node) => (node.kind === 'one' ? [node.leaf] : []));
}

export function hasLoop(flow: Flow<unknown>): boolean {
  return nodesOf(flow).some(({ kind }) => kind === 'each');
}

/** Whether it has neither a loop nor branches, and so at most one solution. */
export function isStraight(flow: Flow<unknown>): boolean {
  return nodesOf(flow).every(({ kind }) => kind !== 'each' && kind !== 'all');
}

/** The variables that the flow declares. */
export function declaredIn(flow: Flow<unknown>): readonly Expr[] {
  return nodesOf(flow).flatMap((node) => ('item' in node ? [node.item, node.index ?? node.item] : []));
}

/** All expressions in a flow: its tests, the sources of its variables, and its leaves. */
export function expressionsOf(flow: Flow<Expr>): readonly Expr[] {
  return nodesOf(flow).flatMap((node) => {
    if (node.kind === 'all') return [];
    return node.kind === 'one' ? [node.leaf] : [node.kind === 'when' ? node.test : node.source];
  });
}

/** Changes each of `expressionsOf`, in that order. */
export function mapExpressions(flow: Flow<Expr>, change: (expr: Expr) => Expr): Flow<Expr> {
  switch (flow.kind) {
    case 'one':
      return one(change(flow.leaf));
    case 'all':
      return all(flow.branches.map((branch) => mapExpressions(branch, change)));
    case 'when':
      return when(change(flow.test), mapExpressions(flow.rest, change));
    default:
      return binder({ ...flow, source: change(flow.source) }, mapExpressions(flow.rest, change));
  }
}

export function usesIn(flow: Flow<Expr>, variable: Expr): number {
  return expressionsOf(flow).reduce((sum, expr) => sum + usesOf(expr, variable), 0);
}

/** The flow with a value in the place of a loop variable. */
export function withValue(flow: Flow<Expr>, variable: Expr, value: Expr): Flow<Expr> {
  const replaced = (expr: Expr): Expr => {
    if (usesOf(expr, variable) === 0) return expr;
    return expr.id ? value : rebuild(expr, expr.args.map(replaced));
  };
  return mapExpressions(flow, replaced);
}
