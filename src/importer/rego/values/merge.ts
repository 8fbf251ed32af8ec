/**
 * Merges the results of a rule's or function's bodies into one value, so that what follows the call is translated once.
 * The bodies `f(x) := 1 { x.a }` and `f(x) := 2 { x.b }` give the value `x.a ? 1 : 2`, under the test `x.a || x.b`.
 */

import { numberOf } from '#engine/values';
import {
  arg,
  EMPTY_LIST,
  isOperator,
  local,
  named,
  node,
  same,
  select,
  stringLiteralOf,
  TRUE,
  typed,
} from '../../ir/expr.ts';
import { and, not, or } from '../../ir/logic.ts';
import { assuming } from '../../ir/simplify.ts';
import { BOOL, type IrExpr } from '../../ir/types.ts';
import { firstAsList, firstOf } from '../flow/collect.ts';
import {
  all,
  binder,
  type Flow,
  flowBranchesOf,
  hasLoop,
  isStraight,
  leavesOf,
  mapLeaves,
  NO_SOLUTION,
  single,
  variablesDeclaredIn,
  when,
} from '../flow/flow.ts';
import { readsLoopVariable, usesOf, weightOf } from '../flow/measure.ts';
import { solutionExists } from '../flow/tidy.ts';
import { excludes, isImpossible } from './contradictions.ts';
import { isPlain, toCel } from './materialize.ts';
import { asDouble } from './numbers.ts';
import { constantExpr, unionOf } from './types.ts';
import { compareConstants, computed, isConstant, type RegoValue } from './value.ts';

/** In nodes. A shorter test reads better in place than under a name. */
const MIN_NAMED_WEIGHT = 12;

/**
 * In nodes. The test that a function is defined repeats the tests that choose its value; beyond this, a list of no or
 * one item does both.
 */
const MAX_REPEATED = 100;

/** Whether two values are certainly equal. */
export function isSameValue(a: RegoValue, b: RegoValue): boolean {
  if (isConstant(a) && isConstant(b)) return compareConstants(a, b) === 0;
  return a === b || (a.kind === 'computed' && b.kind === 'computed' && same(a.expr, b.expr));
}

/**
 * Reduces a flow to its first solution. Where it can, the result has one leaf. Values whose structure is known stay in
 * branches of their own, which then exclude each other. `name` is that of the rule, for variables. Throws
 * `Unsupported`.
 */
export function merged(given: Flow<RegoValue>, name?: string): Flow<RegoValue> {
  const flow = withoutUnreachable(hasMixedTypes(given) ? withoutImpossible(given, TRUE) : given);
  const leaves = leavesOf(flow);
  const [first] = leaves;
  if (!first || isStraight(flow)) return flow;
  if (onlyValueOf(flow)) return when(hasSolution(flow), single(first));

  const isComputed = leaves.every(isPlain) && leaves.some(({ kind }) => kind === 'computed');
  if (!isComputed && !hasLoop(flow)) return exclusive(flow);

  const exprs = mapLeaves(withSharedValues(flow), toCel);
  return withOwnDefault(flow, name) ?? asTable(exprs, name ?? 'table') ?? asChoice(exprs, name);
}

/**
 * Keeps a scalar default such as `false` in a branch of its own, if the other values are all objects, or all arrays.
 * One value for both would have no type, and each field of it would need a guard. Returns `undefined` for any other
 * flow.
 */
function withOwnDefault(flow: Flow<RegoValue>, name: string | undefined): Flow<RegoValue> | undefined {
  const branches = flowBranchesOf(flow);
  const last = branches.at(-1);
  if (last?.kind !== 'single' || last.leaf.kind !== 'computed' || !isConstant(last.leaf)) return undefined;

  const others = all(branches.slice(0, -1));
  const { kind } = unionOf(leavesOf(others).map((leaf) => toCel(leaf).type));
  if ((kind !== 'map' && kind !== 'list') || last.leaf.expr.value === null) return undefined;

  const found = merged(others, name);
  return all([found, when(not(solutionExists(found)), last)]);
}

/**
 * Returns the value that all solutions have, if that reads no variable of the flow. Otherwise it returns `undefined`.
 */
function onlyValueOf(flow: Flow<RegoValue>): RegoValue | undefined {
  const [first, ...others] = leavesOf(flow);
  if (!first || !others.every((leaf) => isSameValue(leaf, first))) return undefined;
  const isInner = variablesDeclaredIn(flow).some(
    (variable) => first.kind !== 'computed' || usesOf(first.expr, variable) > 0,
  );
  return isConstant(first) || !isInner ? first : undefined;
}

/**
 * Joins neighbouring bodies with the same value under one test. A flow of constants stays, since it may become a table.
 */
function withSharedValues(flow: Flow<RegoValue>): Flow<RegoValue> {
  return leavesOf(flow).every(isConstant) ? flow : all(withEqualValuesJoined(flowBranchesOf(flow)));
}

function hasMixedTypes(flow: Flow<RegoValue>): boolean {
  return new Set(leavesOf(flow).map((leaf) => (leaf.kind === 'computed' ? leaf.expr.type.kind : leaf.kind))).size > 1;
}

/**
 * Removes the branches that `fact` or the tests above them exclude. In `a := b { b }`, a default `false` of `b` would
 * otherwise cost `a` its type.
 */
function withoutImpossible(flow: Flow<RegoValue>, fact: IrExpr): Flow<RegoValue> {
  if (flow.kind === 'single') return flow;
  if (flow.kind === 'all') return all(flow.branches.map((branch) => withoutImpossible(branch, fact)));
  if (flow.kind !== 'when') return binder(flow, withoutImpossible(flow.child, fact));
  const known = assuming(TRUE, and(fact, flow.test));
  return known.value === false ? NO_SOLUTION : when(flow.test, withoutImpossible(flow.child, known));
}

/**
 * Removes the branches after one that always has a solution, such as the default of `object.get` for a field that is
 * always there.
 */
function withoutUnreachable(flow: Flow<RegoValue>): Flow<RegoValue> {
  const branches = flowBranchesOf(flow);
  const last = branches.findIndex(({ kind }) => kind === 'single');
  return last < 0 ? flow : all(branches.slice(0, last + 1));
}

/**
 * Writes the first solution as a chain of `? :`, under the test that there is one. If both are long, a loop over a list
 * of at most one item replaces them.
 */
function asChoice(flow: Flow<IrExpr>, name: string | undefined): Flow<RegoValue> {
  const test = hasSolution(flow);
  const value = firstOf(flow);
  const choiceWeight = weightOf(test) + weightOf(value);
  const list = choiceWeight > MAX_REPEATED && test.value !== true ? firstAsList(flow) : undefined;
  if (list && weightOf(list) < choiceWeight * 0.75) {
    const item = local(name ?? 'result', value.type);
    const source = readsLoopVariable(list) ? list : named(item.name, list);
    return binder({ kind: 'each', source, item, isOptional: true }, single(computed(item)));
  }

  // A list that is empty where the rule is undefined lets a loop do without the test.
  const isPartialList = value.type.kind === 'list' && test.value !== true;
  const total = isPartialList
    ? typed(firstOf(all([flow, single(constantExpr(EMPTY_LIST.value ?? []))])), value.type)
    : value;
  const isNamed = name && !readsLoopVariable(test) && weightOf(test) >= MIN_NAMED_WEIGHT;
  return when(isNamed ? named(`has_${name}`, test) : test, single(computed(total)));
}

/** Fewer constants read better as a chain of `? :`. */
const MIN_TABLE_ROWS = 4;

/**
 * Writes a function from strings to constants, such as `multiple("k") = 1000`, as a look-up in a map. Returns
 * `undefined` unless each branch compares the same string with another constant.
 */
function asTable(flow: Flow<IrExpr>, name: string): Flow<RegoValue> | undefined {
  const rows = flowBranchesOf(flow).map((branch) => {
    if (branch.kind !== 'when' || branch.child.kind !== 'single' || !isOperator(branch.test, '==')) return undefined;
    return { subject: arg(branch.test, 0), key: stringLiteralOf(arg(branch.test, 1)), value: branch.child.leaf };
  });

  const subject = rows[0]?.subject;
  if (subject?.type.kind !== 'string' || subject.type.isNullable || rows.length < MIN_TABLE_ROWS) return undefined;

  const entries = rows.flatMap((row) =>
    row?.key !== undefined && same(row.subject, subject) && row.value.kind === 'literal'
      ? [[row.key, row.value] as const]
      : [],
  );
  if (new Set(entries.map(([key]) => key)).size < rows.length) return undefined;

  // If one number is a double, all must be: a map literal has one type of value.
  const isMixed =
    entries.every(([, { value }]) => numberOf(value) !== undefined) &&
    entries.some(([, { type }]) => type.numeric === 'double');
  const uniform = entries.map(([key, value]) => [key, isMixed ? asDouble(value) : value] as const);
  const { type } = constantExpr(Object.fromEntries(uniform.map(([key, { value }]) => [key, value ?? null])));
  const table = named(name, node('map', '', uniform.flat(), type));
  return when(node('has', '', [table, subject], BOOL), single(computed(select(table, subject))));
}

/** Makes branches exclude each other: each gets the test that no earlier one has a solution, unless that is known. */
function exclusive(flow: Flow<RegoValue>): Flow<RegoValue> {
  if (flow.kind === 'single') return flow;
  if (flow.kind === 'when') return when(flow.test, exclusive(flow.child));
  if (flow.kind !== 'all') return binder(flow, exclusive(flow.child));

  const branches = withEqualValuesJoined(flow.branches);
  const tests = branches.map(solutionExists);
  return all(
    branches.map((branch, index) => {
      const overlapping = tests.slice(0, index).filter((earlier) => !excludes(earlier, tests[index] ?? TRUE));
      return when(not(or(...overlapping)), exclusive(branch));
    }),
  );
}

/** Joins each run of neighbouring branches with the same value into one. */
function withEqualValuesJoined(branches: readonly Flow<RegoValue>[]): readonly Flow<RegoValue>[] {
  const runs: Flow<RegoValue>[][] = [];
  for (const branch of branches) {
    const run = runs.at(-1);
    if (run && onlyValueOf(all([...run, branch]))) run.push(branch);
    else runs.push([branch]);
  }
  return runs.map((run) => {
    const value = run.length > 1 ? onlyValueOf(all(run)) : undefined;
    return value ? when(solutionExists(all(run)), single(value)) : all(run);
  });
}

/** Like `solutionExists`, but it also finds out if the bodies cover all cases, as with `x` and `not x`. */
function hasSolution(flow: Flow<unknown>): IrExpr {
  const test = solutionExists(flow);
  return isImpossible(not(test)) ? TRUE : test;
}
