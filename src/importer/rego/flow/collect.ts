/**
 * Writes the solutions of a flow (flow.ts) as CEL: all of them as a list, or the first.
 * `each(containers, c, when(c.tty, single(c.name)))` becomes `containers.filter(c, c.tty).map(c, c.name)`.
 */

import {
  arg,
  EMPTY_LIST,
  isOperator,
  listOf,
  literal,
  local,
  method,
  node,
  same,
  select,
  typed,
} from '../../ir/expr.ts';
import { buildComparison, choose, concat, sizeExpr } from '../../ir/logic.ts';
import { loop } from '../../ir/loops.ts';
import { type IrExpr, listType, type Type } from '../../ir/types.ts';
import { toOptionalChain, valueOrElse } from '../../ir/value.ts';
import { aligned, unionOf } from '../values/types.ts';
import {
  all,
  type Binder,
  type Flow,
  type FlowPrecision,
  flowBranchesOf,
  flowNodesOf,
  isNone,
  isStraight,
  leavesOf,
  mapLeaves,
  single,
} from './flow.ts';
import { solutionExists, tidy } from './tidy.ts';

/** Wraps leaves in `dyn` where CEL's checker would refuse them side by side. Also returns the union of their types. */
function withOneType(flow: Flow<IrExpr>): readonly [Flow<IrExpr>, Type] {
  const leaves = leavesOf(flow);
  const align = aligned(leaves);
  return [mapLeaves(flow, align), unionOf(leaves.map(({ type }) => type))];
}

/** Builds the list of all solutions. Their order and their repeats are only kept as far as `precision` demands. */
export function collected(flow: Flow<IrExpr>, precision: FlowPrecision): IrExpr {
  const [uniform, type] = withOneType(flow);
  return typed(listIn(tidy(uniform, precision), listType(type)), listType(type));
}

/** Whether `collected` needs `flatten`, which Kubernetes has from 1.35 on. */
export function needsFlatten(flow: Flow<IrExpr>): boolean {
  return flowNodesOf(tidy(flow, 'members')).some((part) => part.kind === 'each' && !isStraight(part.child));
}

/** Builds the list of the solutions of a flow that is tidy and has one type of leaf. `type` is that of the list. */
function listIn(flow: Flow<IrExpr>, type: Type): IrExpr {
  switch (flow.kind) {
    case 'single':
      return typed(listOf([flow.leaf]), type);
    case 'all':
      return concat(...flow.branches.map((branch) => listIn(branch, type)), EMPTY_LIST);
    case 'when':
      return choose(flow.test, listIn(flow.child, type), EMPTY_LIST);
    case 'let':
      return bound(flow, listIn(flow.child, type));
    case 'each':
      if (isStraight(flow.child)) return mappedOver(flow, matching(flow), firstValueOf(flow.child));
      return method(mappedOver(flow, flow.source, listIn(flow.child, type)), 'flatten', type);
  }
}

/** Builds the list of the loop's items that have a solution. For a map that keeps all its keys, this is the map. */
export function matching({ source, item, child }: Binder<IrExpr>): IrExpr {
  const test = solutionExists(child);
  return test.value === true ? source : loop('filter', source, [item], [test], listType(item.type));
}

/** Builds `source.map(item, result)` with the loop's variable, or just `source` if that would change nothing. */
export function mappedOver({ item }: Binder<IrExpr>, source: IrExpr, result: IrExpr): IrExpr {
  if (same(result, item) && source.type.kind === 'list') return source;
  return loop('map', source, [item], [result], listType(result.type));
}

/** Builds `[source].map(item, result)[0]`. CEL has no `let` in Kubernetes, so a list of one item binds the name. */
function bound({ source, item }: Binder<IrExpr>, result: IrExpr): IrExpr {
  return select(
    loop('map', node('list', '', [source], listType(item.type)), [item], [result], listType(result.type)),
    0,
  );
}

/**
 * Builds a list with the first solution, which is empty if there is none. Unlike `solutionExists` with `firstOf`, this writes
 * each test once.
 */
export function firstAsList(flow: Flow<IrExpr>): IrExpr {
  const [uniform, item] = withOneType(flow);
  const type = listType(item);

  const first = (part: Flow<IrExpr>): IrExpr => {
    if (part.kind === 'when') return choose(part.test, first(part.child), EMPTY_LIST);
    if (part.kind === 'let') return withBound(part, first(part.child));

    const isOptionalLoop = part.kind === 'each' && part.isOptional && isStraight(part.child);
    if (isNone(part) || isStraight(part) || isOptionalLoop) return listIn(part, type);

    const [head, ...tail] = flowBranchesOf(part);
    if (head?.kind === 'when' && head.child.kind === 'single')
      return choose(head.test, first(head.child), first(all(tail)));

    const solutions =
      tail.length > 0 ? concat(...flowBranchesOf(part).map(first)) : listIn(tidy(part, 'members'), type);
    return atMostFirstItem(solutions, type);
  };

  return typed(first(uniform), type);
}

/** Builds `[list].filter(results, size(results) > 0).map(results, results[0])`. `type` is that of the list. */
function atMostFirstItem(list: IrExpr, type: Type): IrExpr {
  const results = local('results', type);
  const wrapped = node('list', '', [list], listType(type));

  const nonEmpty = loop('filter', wrapped, [results], [buildComparison(sizeExpr(results), '>', 0)], listType(type));
  return loop('map', nonEmpty, [results], [select(results, 0)], type);
}

/** Binds the variable of a `let` around `result`, or writes its value in place if that is shorter. */
function withBound(flow: Binder<IrExpr>, result: IrExpr): IrExpr {
  const tidied = tidy({ ...flow, child: single(result) }, 'order');
  return tidied.kind === 'let' ? bound(tidied, result) : firstValueOf(tidied);
}

/** Builds the first solution. The expression may only be evaluated where there is one (`solutionExists`). */
export function firstOf(flow: Flow<IrExpr>): IrExpr {
  const [uniform, type] = withOneType(flow);
  return typed(firstValueOf(uniform), type);
}

/**
 * Like `firstOf`, for a flow whose leaves have one type already. The last branch needs no test, since a solution is
 * assumed.
 */
export function firstValueOf(flow: Flow<IrExpr>): IrExpr {
  switch (flow.kind) {
    case 'single':
      return flow.leaf;
    case 'when':
      return firstValueOf(flow.child);
    case 'each':
      return select(collected(flow, 'members'), 0);
    case 'let':
      return withBound(flow, firstValueOf(flow.child));
    case 'all':
      return flow.branches
        .slice(0, -1)
        .reduceRight(
          (otherwise, branch) => either(solutionExists(branch), firstValueOf(branch), otherwise),
          firstValueOf(flow.branches.at(-1) ?? { kind: 'single', leaf: literal(null) }),
        );
  }
}

/**
 * Builds `present ? expr : otherwise`. With a literal default, `has(a.b) ? a.b : c` is written as `a.?b.orValue(c)`.
 */
function either(present: IrExpr, expr: IrExpr, otherwise: IrExpr): IrExpr {
  const isDefault = otherwise.kind === 'literal' && toOptionalChain({ expr, present }) && present.kind !== 'literal';
  const result = isDefault ? valueOrElse({ expr, present }, otherwise) : choose(present, expr, otherwise);
  // The union of both types knows more about fields than the type that `choose` finds.
  const isChoice = isOperator(result, '?') || (result.name === 'orValue' && same(arg(result, 1), otherwise));
  return isChoice ? typed(result, unionOf([expr.type, otherwise.type])) : result;
}
