/** Rewrites a flow into a shorter one with the same solutions, and writes the test that it has any. */

import { isList } from '#engine/values';
import {
  arg,
  call,
  constant,
  EMPTY,
  isOperator,
  listOf,
  mentions,
  named,
  node,
  same,
  select,
  TRUE,
  unnamed,
} from '../../ir/expr.ts';
import { and, isIn, or, sizeOf, termsOf } from '../../ir/logic.ts';
import { loop } from '../../ir/loops.ts';
import { BOOL, type Expr, INTEGER, listType } from '../../ir/types.ts';
import { optionalOf, orElse } from '../../ir/value.ts';
import { isOneOf } from '../../request.ts';
import {
  all,
  type Binder,
  binder,
  branchesOf,
  declaredIn,
  type Flow,
  leavesOf,
  mapLeaves,
  one,
  type Precision,
  usesIn,
  when,
  withValue,
} from './flow.ts';
import { rootOf, usesOf, weightOf } from './measure.ts';
import { rerolled } from './reroll.ts';
import { withSharedBodies, withSharedSources } from './share.ts';

/** Whether the flow has a solution. */
export function exists(flow: Flow<unknown>): Expr {
  return conditionOf(
    tidy(
      mapLeaves(flow, () => TRUE),
      'members',
    ),
  );
}

function conditionOf(flow: Flow<Expr>): Expr {
  if (flow.kind === 'one') return TRUE;
  if (flow.kind === 'all') return or(...flow.branches.map(conditionOf));
  if (flow.kind === 'when') return and(flow.test, conditionOf(flow.rest));
  const terms = termsOf(conditionOf(flow.rest), '&&');
  const inner = terms.filter((term) => usesOf(term, flow.item) > 0);
  const list = flow.kind === 'let' ? listOf([flow.source]) : flow.source;
  const any = inner.length === 0 ? node('operator', '>', [sizeOf(list), 0], BOOL) : undefined;
  // `false && error` is false in either order, so a test that does not depend on the item can leave the loop.
  return and(
    ...terms.filter((term) => !inner.includes(term)),
    any ?? loop('exists', list, [flow.item], [and(...inner)], BOOL),
  );
}

export function tidy(flow: Flow<Expr>, precision: Precision): Flow<Expr> {
  switch (flow.kind) {
    case 'one':
      return flow;
    case 'when':
      return guarded(when(flow.test, tidy(flow.rest, precision)));
    case 'all':
      return joined(flow.branches, precision);
    case 'let':
      return tidyLet({ ...flow, rest: tidy(flow.rest, precision) });
    case 'each':
      return tidyLoop({ ...flow, rest: tidy(flow.rest, precision) }, precision);
  }
}

/** In nodes: what `[value].exists(name, …)` costs a reader. */
const BINDING_WEIGHT = 12;

function tidyLet(flow: Binder<Expr>): Flow<Expr> {
  const repeated = (usesIn(flow.rest, flow.item) - 1) * weightOf(flow.source);
  // A path of fields reads well however often it is repeated, and the prefilter understands it.
  const isPath = rootOf(flow.source).kind === 'local';
  return repeated > BINDING_WEIGHT * (isPath ? 4 : 1) ? flow : withValue(flow.rest, flow.item, flow.source);
}

function tidyLoop({ source, item, index, rest }: Binder<Expr>, precision: Precision): Flow<Expr> {
  if (index && usesIn(rest, index) > 0) {
    const range = call('lists.range', listType(INTEGER), sizeOf(source));
    return binder(
      { kind: 'each', source: range, item: index },
      withValue(rest, item, select(source, index, item.type)),
    );
  }
  const flow = binder({ kind: 'each', source, item }, rest);
  const isMap = source.type.kind === 'map';
  const wanted = rest.kind === 'when' && (precision === 'members' || isMap) ? onlyValue(rest.test, item) : undefined;
  if (wanted) {
    const isThere = isMap ? node('has', '', [source, wanted.value], BOOL) : isAmong(wanted.value, source);
    return when(and(wanted.guard, isThere), withValue(rest, item, wanted.value));
  }
  return lifted(precision === 'members' ? collapsed(flow) : flow);
}

/** `request.operation in ["CREATE", "UPDATE"]` needs no test if the policy matches no other operation. */
function isAmong(value: Expr, list: Expr): Expr {
  const texts =
    value.type.choices && isList(list.value) ? list.value.filter((item) => typeof item === 'string') : undefined;
  return texts ? isOneOf(value, texts) : isIn(value, list);
}

/** The terms of a loop's test that do not depend on the item come before the loop. */
function lifted(flow: Flow<Expr>): Flow<Expr> {
  if (flow.kind !== 'each' || flow.rest.kind !== 'when') return flow;
  const terms = termsOf(flow.rest.test, '&&');
  const inner = terms.filter((term) => usesOf(term, flow.item) > 0);
  return when(and(...terms.filter((term) => !inner.includes(term))), binder(flow, when(and(...inner), flow.rest.rest)));
}

/** The value that the test demands of the item, and the terms that do not read the item, which may guard that value. */
function onlyValue(test: Expr, item: Expr): { readonly value: Expr; readonly guard: Expr } | undefined {
  const terms = termsOf(test, '&&');
  const value = terms
    .filter((term) => isOperator(term, '==') && usesOf(term, item) === 1 && term.args.some(({ id }) => id === item.id))
    .flatMap((term) => term.args.filter(({ id }) => id !== item.id))
    .find(({ type }) => type.kind === item.type.kind && type.kind === 'string' && !type.isNullable);
  return value && { value, guard: and(...terms.filter((term) => usesOf(term, item) === 0)) };
}

/** Where repeats do not count, a flow that always gives the same value is one test. */
function collapsed(flow: Flow<Expr>): Flow<Expr> {
  const [first, ...others] = leavesOf(flow);
  const isUniform = first && others.every((leaf) => same(leaf, first));
  if (!isUniform || declaredIn(flow).some((variable) => usesOf(first, variable) > 0)) return flow;
  return when(conditionOf(flow), one(first));
}

function joined(given: readonly Flow<Expr>[], precision: Precision): Flow<Expr> {
  const shared = precision === 'order' ? given : withSharedSources(given);
  const tidied = shared.flatMap((branch) => branchesOf(tidy(branch, precision)));
  const branches = precision === 'order' ? tidied : withSharedBodies(tidied);
  const flow = all(
    rerolled(branches, precision === 'order').map((branch) =>
      branch.kind === 'each' && !branches.includes(branch) ? tidyLoop(branch, precision) : branch,
    ),
  );
  return precision === 'members' ? collapsed(flow) : flow;
}

/** The longest path of optional fields that is looked for. */
const MOST_GUARDS = 6;

/** A loop needs no test that its list is there, if it runs over the empty list otherwise: `a.?items.orValue([])`. */
function guarded(flow: Flow<Expr>): Flow<Expr> {
  if (flow.kind !== 'when' || flow.rest.kind !== 'each' || flow.rest.source.type.kind !== 'list') return flow;
  const terms = termsOf(flow.test, '&&');
  const longest = Math.min(terms.length, MOST_GUARDS);
  for (let length = longest; length > 0; length--)
    for (let start = 0; start + length <= terms.length; start++) {
      const guards = terms.slice(start, start + length);
      const source = emptyUnless(and(...guards), flow.rest.source);
      // A later term that reads what they guard still needs them.
      const guardedValues = [flow.rest.source, ...guards.map((guard) => ({ ...guard, kind: 'select' as const }))];
      const isNeeded = (later: Expr): boolean => guardedValues.some((value) => mentions(later, value));
      if (source && !terms.slice(start + length).some(isNeeded))
        return when(and(...terms.toSpliced(start, length)), { ...flow.rest, source });
    }
  return flow;
}

function emptyUnless(present: Expr, list: Expr): Expr | undefined {
  const tests: Expr[] = [];
  let last = unnamed(list);
  for (; isOperator(last, '?'); last = arg(last, 2)) tests.push(arg(last, 0));
  if (same(last, EMPTY) && same(or(...tests), unnamed(present))) return list;
  const value = { expr: unnamed(list), present };
  if (!optionalOf(value) || constant(arg(value.expr, 1)) === undefined) return undefined;
  const total = { ...orElse(value, EMPTY), type: list.type };
  return list.kind === 'named' ? named(list.name, total) : total;
}
