/**
 * Defines a *flow*: the solutions of a Rego query, as a tree of the tests and loops that run at admission. Each leaf
 * stands for the solutions that reach it. `c := containers[_]; c.tty` is `each(containers, c, when(c.tty, single(c)))`,
 * and an undefined term has no leaf.
 *
 * Build flows with the functions here, which fold constant tests and drop empty branches. tidy.ts shortens a flow and
 * tests whether it has a solution, and collect.ts writes its solutions as CEL.
 */

import { local } from '../../ir/expr.ts';
import { and, rebuild } from '../../ir/logic.ts';
import { itemVariable } from '../../ir/loops.ts';
import type { IrExpr } from '../../ir/types.ts';
import { usesOf } from './measure.ts';

/**
 * `single` is one solution, `all` has the solutions of each branch in order, and `when` has those of its child where
 * the test holds. An expression may rely on the tests above it, and read the variables that are bound above it.
 */
export type Flow<Leaf> =
  | { readonly kind: 'single'; readonly leaf: Leaf }
  | { readonly kind: 'all'; readonly branches: readonly Flow<Leaf>[] }
  | { readonly kind: 'when'; readonly test: IrExpr; readonly child: Flow<Leaf> }
  | Binder<Leaf>;

/** `each` binds `item` to the items of a list or the keys of a map, and `let` to the value itself. */
export interface Binder<Leaf> {
  readonly kind: 'each' | 'let';
  readonly source: IrExpr;
  readonly item: IrExpr;
  /** The position of the item in its list. */
  readonly index?: IrExpr | undefined;
  /** The list has at most one item: the result of a function, where that is defined. */
  readonly isOptional?: boolean;
  readonly child: Flow<Leaf>;
}

/**
 * What a consumer can tell of the solutions: only which there are, also how often each occurs, or also their order.
 * Sorting and removing repeats are expensive in CEL, so they are only written where they can be observed.
 */
export type FlowPrecision = 'members' | 'counts' | 'order';

/** The flow without a solution: Rego's "undefined". */
export const NO_SOLUTION: Flow<never> = { kind: 'all', branches: [] };

export function isNone(flow: Flow<unknown>): boolean {
  return flow.kind === 'all' && flow.branches.length === 0;
}

export function single<Leaf>(leaf: Leaf): Flow<Leaf> {
  return { kind: 'single', leaf };
}

export function flowBranchesOf<Leaf>(flow: Flow<Leaf>): readonly Flow<Leaf>[] {
  return flow.kind === 'all' ? flow.branches : [flow];
}

/** Builds the flow with the solutions of each of these, in order. */
export function all<Leaf>(flows: readonly Flow<Leaf>[]): Flow<Leaf> {
  const branches = flows.flatMap(flowBranchesOf);
  return branches.length === 1 ? (branches[0] ?? NO_SOLUTION) : { kind: 'all', branches };
}

/** Puts a test in front of a flow. Two tests in a row become one. */
export function when<Leaf>(test: IrExpr, child: Flow<Leaf>): Flow<Leaf> {
  if (test.value === false || isNone(child)) return NO_SOLUTION;
  if (test.value === true) return child;
  return child.kind === 'when' ? when(and(test, child.test), child.child) : { kind: 'when', test, child };
}

/**
 * Like `when`, but the child is only built if the test can hold. Use it where building the child can refuse the
 * template.
 */
export function provided<Leaf>(test: IrExpr, child: () => Flow<Leaf>): Flow<Leaf> {
  return test.value === false ? NO_SOLUTION : when(test, child());
}

/** Names that CEL reserves, or that the written expressions need for something else. */
const RESERVED = new Set(
  `as break const continue else false for function if import in let loop namespace null package return true var void while
  authorizer namespaceObject object oldObject params request variables bool bytes double dyn int list map string type uint
  format ip lists optional resource sets strings operand compared_operand`.split(/\s+/),
);

/**
 * Converts a name of Rego to one for CEL, without leading underscores. Returns `undefined` if that is reserved or
 * invalid.
 */
export function celName(name: string): string | undefined {
  const bare = name.replace(/^_+/, '');
  return /^[A-Za-z]\w*$/.test(bare) && !RESERVED.has(bare) ? bare : undefined;
}

/** Builds a variable for the items of a list or the keys of a map, with the author's name if that is possible. */
export function loopVariable(source: IrExpr, name = ''): IrExpr {
  const proposal = itemVariable(source);
  return local(celName(name) ?? celName(proposal.name) ?? 'item', proposal.type);
}

/** Puts a loop or a `let` in front of a flow. */
export function binder<Leaf>(head: Omit<Binder<unknown>, 'child'>, child: Flow<Leaf>): Flow<Leaf> {
  return isNone(child) ? NO_SOLUTION : { ...head, child };
}

/**
 * Continues each solution, by replacing each leaf with the flow that `next` returns for it. `next` is called in the
 * order of `leavesOf`.
 */
export function bind<From, To>(flow: Flow<From>, next: (leaf: From) => Flow<To>): Flow<To> {
  switch (flow.kind) {
    case 'single':
      return next(flow.leaf);
    case 'all':
      return all(flow.branches.map((branch) => bind(branch, next)));
    case 'when':
      return when(flow.test, bind(flow.child, next));
    default:
      return binder(flow, bind(flow.child, next));
  }
}

export function mapLeaves<From, To>(flow: Flow<From>, change: (leaf: From) => To): Flow<To> {
  return bind(flow, (leaf) => single(change(leaf)));
}

/** Builds all combinations of one solution of each flow. */
export function combineFlows<Leaf>(flows: readonly Flow<Leaf>[]): Flow<readonly Leaf[]> {
  return flows.reduce(
    (before: Flow<readonly Leaf[]>, flow) => bind(before, (leaves) => mapLeaves(flow, (leaf) => [...leaves, leaf])),
    single([]),
  );
}

/** Lists all nodes of a flow, each before its children. */
export function flowNodesOf<Leaf>(flow: Flow<Leaf>): readonly Flow<Leaf>[] {
  if (flow.kind === 'single') return [flow];
  return [flow, ...(flow.kind === 'all' ? flow.branches.flatMap(flowNodesOf) : flowNodesOf(flow.child))];
}

export function leavesOf<Leaf>(flow: Flow<Leaf>): readonly Leaf[] {
  return flowNodesOf(flow).flatMap((node) => (node.kind === 'single' ? [node.leaf] : []));
}

export function hasLoop(flow: Flow<unknown>): boolean {
  return flowNodesOf(flow).some(({ kind }) => kind === 'each');
}

/** Whether it has neither a loop nor branches, and so at most one solution. */
export function isStraight(flow: Flow<unknown>): boolean {
  return flowNodesOf(flow).every(({ kind }) => kind !== 'each' && kind !== 'all');
}

/** Lists the variables that the flow declares, possibly with repeats. */
export function variablesDeclaredIn(flow: Flow<unknown>): readonly IrExpr[] {
  return flowNodesOf(flow).flatMap((node) => ('item' in node ? [node.item, node.index ?? node.item] : []));
}

/**
 * Lists all expressions in a flow, in the order of `flowNodesOf`: its tests, the sources of its variables, and its leaves.
 */
export function flowExpressionsOf(flow: Flow<IrExpr>): readonly IrExpr[] {
  return flowNodesOf(flow).flatMap((node) => {
    if (node.kind === 'all') return [];
    if (node.kind === 'single') return [node.leaf];
    return [node.kind === 'when' ? node.test : node.source];
  });
}

/** Changes each of `flowExpressionsOf`, in that order. */
export function mapExpressions(flow: Flow<IrExpr>, change: (expr: IrExpr) => IrExpr): Flow<IrExpr> {
  switch (flow.kind) {
    case 'single':
      return single(change(flow.leaf));
    case 'all':
      return all(flow.branches.map((branch) => mapExpressions(branch, change)));
    case 'when':
      return when(change(flow.test), mapExpressions(flow.child, change));
    default:
      return binder({ ...flow, source: change(flow.source) }, mapExpressions(flow.child, change));
  }
}

export function usesIn(flow: Flow<IrExpr>, variable: IrExpr): number {
  return flowExpressionsOf(flow).reduce((sum, expr) => sum + usesOf(expr, variable), 0);
}

/** Replaces each use of a loop variable with a value, and folds the result. */
export function withValue(flow: Flow<IrExpr>, variable: IrExpr, value: IrExpr): Flow<IrExpr> {
  const replaced = (expr: IrExpr): IrExpr => {
    if (usesOf(expr, variable) === 0) return expr;
    return expr.id ? value : rebuild(expr, expr.args.map(replaced));
  };
  return mapExpressions(flow, replaced);
}
