/** Writes the solutions of a flow as CEL: as a list, or as the first of them. */

import { arg, EMPTY, isOperator, listOf, literal, local, method, node, same, select, typed } from '../../ir/expr.ts';
import { choose, compare, concat, sizeOf } from '../../ir/logic.ts';
import { loop } from '../../ir/loops.ts';
import { type Expr, listType, type Type } from '../../ir/types.ts';
import { optionalOf, orElse } from '../../ir/value.ts';
import { aligned, unionOf } from '../values/types.ts';
import {
  all,
  type Binder,
  branchesOf,
  type Flow,
  isNone,
  isStraight,
  leavesOf,
  mapLeaves,
  nodesOf,
  one,
  type Precision,
} from './flow.ts';
import { exists, tidy } from './tidy.ts';

/** The leaves with one static type, and what is known of all of them. */
function withOneType(flow: Flow<Expr>): readonly [Flow<Expr>, Type] {
  const leaves = leavesOf(flow);
  const align = aligned(leaves);
  return [mapLeaves(flow, align), unionOf(leaves.map(({ type }) => type))];
}

export function collected(flow: Flow<Expr>, precision: Precision): Expr {
  const [uniform, type] = withOneType(flow);
  return typed(listIn(tidy(uniform, precision), listType(type)), listType(type));
}

/** Whether `collected` needs `flatten`, which Kubernetes has from 1.35 on. */
export function needsFlatten(flow: Flow<Expr>): boolean {
  return nodesOf(tidy(flow, 'members')).some((part) => part.kind === 'each' && !isStraight(part.rest));
}

function listIn(flow: Flow<Expr>, type: Type): Expr {
  switch (flow.kind) {
    case 'one':
      return typed(listOf([flow.leaf]), type);
    case 'all':
      return concat(...flow.branches.map((branch) => listIn(branch, type)), EMPTY);
    case 'when':
      return choose(flow.test, listIn(flow.rest, type), EMPTY);
    case 'let':
      return bound(flow, listIn(flow.rest, type));
    case 'each':
      if (isStraight(flow.rest)) return mappedOver(flow, matching(flow), valueIn(flow.rest));
      return method(mappedOver(flow, flow.source, listIn(flow.rest, type)), 'flatten', type);
  }
}

/** The items of the loop that have a solution. For a map that keeps all its keys, this is the map. */
export function matching({ source, item, rest }: Binder<Expr>): Expr {
  const test = exists(rest);
  return test.value === true ? source : loop('filter', source, [item], [test], listType(item.type));
}

export function mappedOver({ item }: Binder<Expr>, source: Expr, result: Expr): Expr {
  if (same(result, item) && source.type.kind === 'list') return source;
  return loop('map', source, [item], [result], listType(result.type));
}

/** CEL has no `let` in Kubernetes, so a list of one item binds the name. */
function bound({ source, item }: Binder<Expr>, result: Expr): Expr {
  return select(
    loop('map', node('list', '', [source], listType(item.type)), [item], [result], listType(result.type)),
    0,
  );
}

/** The first solution in a list, or the empty list. Unlike `exists` with `firstOf`, this writes each test once. */
export function firstAsList(flow: Flow<Expr>): Expr {
  const [uniform, item] = withOneType(flow);
  const type = listType(item);
  const first = (part: Flow<Expr>): Expr => {
    if (part.kind === 'when') return choose(part.test, first(part.rest), EMPTY);
    if (part.kind === 'let') return withBound(part, first(part.rest));
    if (isNone(part) || isStraight(part) || (part.kind === 'each' && part.isOptional && isStraight(part.rest)))
      return listIn(part, type);
    const [head, ...tail] = branchesOf(part);
    if (head?.kind === 'when' && head.rest.kind === 'one') return choose(head.test, first(head.rest), first(all(tail)));
    const results = local('results', type);
    const whole = tail.length > 0 ? concat(...branchesOf(part).map(first)) : listIn(tidy(part, 'members'), type);
    const filled = loop(
      'filter',
      node('list', '', [whole], listType(type)),
      [results],
      [compare(sizeOf(results), '>', 0)],
      listType(type),
    );
    return loop('map', filled, [results], [select(results, 0)], type);
  };
  return typed(first(uniform), type);
}

/** The result with the variable of a `let` bound, or with its value in place if that is shorter. */
function withBound(flow: Binder<Expr>, result: Expr): Expr {
  const tidied = tidy({ ...flow, rest: one(result) }, 'order');
  return tidied.kind === 'let' ? bound(tidied, result) : valueIn(tidied);
}

/** The first solution. It can only be evaluated where there is one. */
export function firstOf(flow: Flow<Expr>): Expr {
  const [uniform, type] = withOneType(flow);
  return typed(valueIn(uniform), type);
}

export function valueIn(flow: Flow<Expr>): Expr {
  switch (flow.kind) {
    case 'one':
      return flow.leaf;
    case 'when':
      return valueIn(flow.rest);
    case 'each':
      return select(collected(flow, 'members'), 0);
    case 'let':
      return withBound(flow, valueIn(flow.rest));
    case 'all':
      return flow.branches
        .slice(0, -1)
        .reduceRight(
          (otherwise, branch) => either(exists(branch), valueIn(branch), otherwise),
          valueIn(flow.branches.at(-1) ?? { kind: 'one', leaf: literal(null) }),
        );
  }
}

/** `has(a.b) ? a.b : c` is `a.?b.orValue(c)`. */
function either(present: Expr, expr: Expr, otherwise: Expr): Expr {
  const isDefault = otherwise.kind === 'literal' && optionalOf({ expr, present }) && present.kind !== 'literal';
  const result = isDefault ? orElse({ expr, present }, otherwise) : choose(present, expr, otherwise);
  // The union of both types knows more about fields than the type that `choose` finds.
  const isChoice = isOperator(result, '?') || (result.name === 'orValue' && same(arg(result, 1), otherwise));
  return isChoice ? typed(result, unionOf([expr.type, otherwise.type])) : result;
}
