/** Rewrites a flow (flow.ts) into a shorter one with the same solutions, and builds the test that it has any. */

import { isList } from '#engine/values';
import {
  arg,
  call,
  EMPTY_LIST,
  isOperator,
  listOf,
  mentions,
  named,
  node,
  same,
  select,
  stringLiteralOf,
  TRUE,
  unnamed,
} from '../../ir/expr.ts';
import { and, isIn, or, sizeExpr, termsOf } from '../../ir/logic.ts';
import { loop } from '../../ir/loops.ts';
import { BOOL, INTEGER, type IrExpr, listType } from '../../ir/types.ts';
import { toOptionalChain, valueOrElse } from '../../ir/value.ts';
import { isOneOf } from '../../request.ts';
import {
  all,
  type Binder,
  binder,
  type Flow,
  type FlowPrecision,
  flowBranchesOf,
  leavesOf,
  mapLeaves,
  single,
  usesIn,
  variablesDeclaredIn,
  when,
  withValue,
} from './flow.ts';
import { rootOf, usesOf, weightOf } from './measure.ts';
import { rerolled } from './reroll.ts';
import { withSharedBodies, withSharedSources } from './share.ts';

/** Builds the condition that a flow has a solution. For `each(l, x, when(x.on, …))` that is `l.exists(x, x.on)`. */
export function solutionExists(flow: Flow<unknown>): IrExpr {
  // With equal leaves, more branches can be joined.
  const withoutLeaves = mapLeaves(flow, () => TRUE);
  return conditionOf(tidy(withoutLeaves, 'members'));
}

/** Like `solutionExists`, for a flow that is tidy already. */
function conditionOf(flow: Flow<IrExpr>): IrExpr {
  if (flow.kind === 'single') return TRUE;
  if (flow.kind === 'all') return or(...flow.branches.map(conditionOf));
  if (flow.kind === 'when') return and(flow.test, conditionOf(flow.child));

  const terms = termsOf(conditionOf(flow.child), '&&');
  const itemTerms = terms.filter((term) => usesOf(term, flow.item) > 0);
  const list = flow.kind === 'let' ? listOf([flow.source]) : flow.source;
  const isNotEmpty = itemTerms.length === 0 ? node('operator', '>', [sizeExpr(list), 0], BOOL) : undefined;

  // `false && error` is false in either order, so a test that does not depend on the item can leave the loop.
  return and(
    ...terms.filter((term) => !itemTerms.includes(term)),
    isNotEmpty ?? loop('exists', list, [flow.item], [and(...itemTerms)], BOOL),
  );
}

/**
 * Shortens a flow. The order and the repeats of its solutions are only kept as far as `precision` demands. No loop of
 * the result has an `index`, which the code that writes CEL relies on.
 */
export function tidy(flow: Flow<IrExpr>, precision: FlowPrecision): Flow<IrExpr> {
  switch (flow.kind) {
    case 'single':
      return flow;
    case 'when':
      return withoutListGuards(when(flow.test, tidy(flow.child, precision)));
    case 'all':
      return tidyBranches(flow.branches, precision);
    case 'let':
      return tidyLet({ ...flow, child: tidy(flow.child, precision) });
    case 'each':
      return tidyLoop({ ...flow, child: tidy(flow.child, precision) }, precision);
  }
}

/** In nodes: what `[value].exists(name, …)` costs a reader. */
const BINDING_WEIGHT = 12;

/** Writes the value of a `let` in place, unless repeating it costs a reader more than the binding. */
function tidyLet(flow: Binder<IrExpr>): Flow<IrExpr> {
  const repeated = (usesIn(flow.child, flow.item) - 1) * weightOf(flow.source);
  // A path of fields reads well however often it is repeated, and the prefilter understands it.
  const isPath = rootOf(flow.source).kind === 'local';
  return repeated > BINDING_WEIGHT * (isPath ? 4 : 1) ? flow : withValue(flow.child, flow.item, flow.source);
}

/**
 * Shortens a loop whose child is tidy. One that reads its index runs over `lists.range(size(list))` instead. One that
 * only looks for a given string needs no loop: `each(labels, k, when(k == "a", …))` becomes `when(has(labels.a), …)`.
 */
function tidyLoop({ source, item, index, child }: Binder<IrExpr>, precision: FlowPrecision): Flow<IrExpr> {
  if (index && usesIn(child, index) > 0) {
    const range = call('lists.range', listType(INTEGER), sizeExpr(source));
    return binder(
      { kind: 'each', source: range, item: index },
      withValue(child, item, select(source, index, item.type)),
    );
  }

  const flow = binder({ kind: 'each', source, item }, child);
  const isMap = source.type.kind === 'map';
  const wanted = child.kind === 'when' && (precision === 'members' || isMap) ? onlyValue(child.test, item) : undefined;
  if (wanted) {
    const isPresent = isMap ? node('has', '', [source, wanted.value], BOOL) : isAmong(wanted.value, source);
    return when(and(wanted.guard, isPresent), withValue(child, item, wanted.value));
  }

  return withOuterTestsLifted(precision === 'members' ? collapsed(flow) : flow);
}

/**
 * Builds `value in list`. `request.operation in ["CREATE", "UPDATE"]` needs no test if the policy matches no other
 * operation.
 */
function isAmong(value: IrExpr, list: IrExpr): IrExpr {
  const texts =
    value.type.choices && isList(list.value) ? list.value.filter((item) => typeof item === 'string') : undefined;
  return texts ? isOneOf(value, texts) : isIn(value, list);
}

/** Moves the terms of a loop's test that do not depend on the item in front of the loop. */
function withOuterTestsLifted(flow: Flow<IrExpr>): Flow<IrExpr> {
  if (flow.kind !== 'each' || flow.child.kind !== 'when') return flow;
  const terms = termsOf(flow.child.test, '&&');
  const itemTerms = terms.filter((term) => usesOf(term, flow.item) > 0);
  return when(
    and(...terms.filter((term) => !itemTerms.includes(term))),
    binder(flow, when(and(...itemTerms), flow.child.child)),
  );
}

/**
 * Finds a term `item == <string>` in a test. Returns that string, and the terms that do not read the item, which may
 * guard it.
 */
function onlyValue(test: IrExpr, item: IrExpr): { readonly value: IrExpr; readonly guard: IrExpr } | undefined {
  const terms = termsOf(test, '&&');
  const value = terms
    .filter((term) => isOperator(term, '==') && usesOf(term, item) === 1 && term.args.some(({ id }) => id === item.id))
    .flatMap((term) => term.args.filter(({ id }) => id !== item.id))
    .find(({ type }) => type.kind === item.type.kind && type.kind === 'string' && !type.isNullable);
  return value && { value, guard: and(...terms.filter((term) => usesOf(term, item) === 0)) };
}

/**
 * Replaces a flow whose solutions all have the same value with one test. That is only right where repeats do not count.
 */
function collapsed(flow: Flow<IrExpr>): Flow<IrExpr> {
  const [first, ...others] = leavesOf(flow);
  const isUniform = first && others.every((leaf) => same(leaf, first));
  if (!isUniform || variablesDeclaredIn(flow).some((variable) => usesOf(first, variable) > 0)) return flow;
  return when(conditionOf(flow), single(first));
}

/** Tidies branches, and joins those that share a list, a body or all but their strings. */
function tidyBranches(given: readonly Flow<IrExpr>[], precision: FlowPrecision): Flow<IrExpr> {
  const shared = precision === 'order' ? given : withSharedSources(given);
  const tidied = shared.flatMap((branch) => flowBranchesOf(tidy(branch, precision)));
  const branches = precision === 'order' ? tidied : withSharedBodies(tidied);

  const flow = all(
    rerolled(branches, precision === 'order').map((branch) =>
      branch.kind === 'each' && !branches.includes(branch) ? tidyLoop(branch, precision) : branch,
    ),
  );

  return precision === 'members' ? collapsed(flow) : flow;
}

/** The longest path of optional fields that is looked for. */
const MAX_GUARDS = 6;

/**
 * Drops the tests that a loop's list is present, by looping over `a.?items.orValue([])` instead. It tries each run of
 * neighbouring terms as those tests, the longest first.
 */
function withoutListGuards(flow: Flow<IrExpr>): Flow<IrExpr> {
  if (flow.kind !== 'when' || flow.child.kind !== 'each' || flow.child.source.type.kind !== 'list') return flow;

  const terms = termsOf(flow.test, '&&');
  const longest = Math.min(terms.length, MAX_GUARDS);
  for (let length = longest; length > 0; length--)
    for (let start = 0; start + length <= terms.length; start++) {
      const guards = terms.slice(start, start + length);
      const source = emptyUnless(and(...guards), flow.child.source);
      // A later term that reads what they guard still needs them.
      const guardedValues = [flow.child.source, ...guards.map((guard) => ({ ...guard, kind: 'select' as const }))];
      const isNeeded = (later: IrExpr): boolean => guardedValues.some((value) => mentions(later, value));
      if (source && !terms.slice(start + length).some(isNeeded))
        return when(and(...terms.toSpliced(start, length)), { ...flow.child, source });
    }

  return flow;
}

/**
 * Builds a list that equals `list` where `present` holds, and is empty elsewhere. Returns `undefined` unless `list` is
 * such a list already, or `present` tests only the fields on its path.
 */
function emptyUnless(present: IrExpr, list: IrExpr): IrExpr | undefined {
  // Recognise `a ? x : b ? y : []`, where `present` is `a || b`.
  const tests: IrExpr[] = [];
  let last = unnamed(list);
  for (; isOperator(last, '?'); last = arg(last, 2)) tests.push(arg(last, 0));
  if (same(last, EMPTY_LIST) && same(or(...tests), unnamed(present))) return list;

  const value = { expr: unnamed(list), present };
  if (!toOptionalChain(value) || stringLiteralOf(arg(value.expr, 1)) === undefined) return undefined;

  const total = { ...valueOrElse(value, EMPTY_LIST), type: list.type };
  return list.kind === 'named' ? named(list.name, total) : total;
}
