/** Joins the bodies of a rule or function into one value, so that what follows the call is translated once. */

import { numberOf } from '#engine/values';
import {
  arg,
  constant,
  EMPTY,
  FALSE,
  isOperator,
  itemsOf,
  local,
  named,
  node,
  same,
  select,
  TRUE,
  typed,
  unnamed,
} from '../../ir/expr.ts';
import { and, compare, not, or, substitute, termsOf } from '../../ir/logic.ts';
import { assuming } from '../../ir/simplify.ts';
import { BOOL, type Expr } from '../../ir/types.ts';
import { firstAsList, firstOf } from '../flow/collect.ts';
import {
  all,
  binder,
  branchesOf,
  declaredIn,
  type Flow,
  hasLoop,
  isStraight,
  leavesOf,
  mapLeaves,
  NONE,
  one,
  when,
} from '../flow/flow.ts';
import { isOpen, usesOf, weightOf } from '../flow/measure.ts';
import { exists } from '../flow/tidy.ts';
import { isPlain, toCel } from './materialize.ts';
import { asDouble } from './numbers.ts';
import { constantExpr, unionOf } from './types.ts';
import { compareConstants, computed, isConstant, type Value } from './value.ts';

/** In nodes. A shorter test reads better in place than under a name. */
const LEAST_NAMED = 12;

/** In nodes. The test that a function is defined repeats the tests that choose its value; beyond this, a list of no or one item does both. */
const MOST_REPEATED = 100;

export function isSameValue(a: Value, b: Value): boolean {
  if (isConstant(a) && isConstant(b)) return compareConstants(a, b) === 0;
  return a === b || (a.kind === 'computed' && b.kind === 'computed' && same(a.expr, b.expr));
}

/**
 * The first solution of the flow. Values whose structure is known stay in branches of their own, which exclude each other. `name` is that
 * of the rule. Throws `Unsupported`.
 */
export function merged(given: Flow<Value>, name?: string): Flow<Value> {
  const flow = reachable(hasMixedTypes(given) ? possible(given, TRUE) : given);
  const leaves = leavesOf(flow);
  const [first] = leaves;
  if (!first || isStraight(flow)) return flow;
  if (onlyValueOf(flow)) return when(hasSolution(flow), one(first));
  const isComputed = leaves.every(isPlain) && leaves.some(({ kind }) => kind === 'computed');
  if (!isComputed && !hasLoop(flow)) return exclusive(flow);
  const exprs = mapLeaves(withSharedValues(flow), toCel);
  return withOwnDefault(flow, name) ?? asTable(exprs, name ?? 'table') ?? asChoice(exprs, name);
}

/**
 * A default such as `false` for a rule whose other values are all objects, or all arrays, stays in a branch of its own. One value for both
 * would have no type, and each field of it would need a guard.
 */
function withOwnDefault(flow: Flow<Value>, name: string | undefined): Flow<Value> | undefined {
  const branches = branchesOf(flow);
  const last = branches.at(-1);
  if (last?.kind !== 'one' || last.leaf.kind !== 'computed' || !isConstant(last.leaf)) return undefined;
  const others = all(branches.slice(0, -1));
  const { kind } = unionOf(leavesOf(others).map((leaf) => toCel(leaf).type));
  if ((kind !== 'map' && kind !== 'list') || last.leaf.expr.value === null) return undefined;
  const found = merged(others, name);
  return all([found, when(not(exists(found)), last)]);
}

/** The value of all solutions, if they have the same, and that reads no variable of the flow. */
function onlyValueOf(flow: Flow<Value>): Value | undefined {
  const [first, ...others] = leavesOf(flow);
  if (!first || !others.every((leaf) => isSameValue(leaf, first))) return undefined;
  const isInner = declaredIn(flow).some((variable) => first.kind !== 'computed' || usesOf(first.expr, variable) > 0);
  return isConstant(first) || !isInner ? first : undefined;
}

/** Bodies in a row that read the same field share a test. Constants stay apart, since they may become a table. */
function withSharedValues(flow: Flow<Value>): Flow<Value> {
  return leavesOf(flow).every(isConstant) ? flow : all(withEqualValuesJoined(branchesOf(flow)));
}

function hasMixedTypes(flow: Flow<Value>): boolean {
  return new Set(leavesOf(flow).map((leaf) => (leaf.kind === 'computed' ? leaf.expr.type.kind : leaf.kind))).size > 1;
}

/** Without the branches that the tests above them exclude. In `a := b { b }`, a default `false` of `b` would cost `a` its type. */
function possible(flow: Flow<Value>, fact: Expr): Flow<Value> {
  if (flow.kind === 'one') return flow;
  if (flow.kind === 'all') return all(flow.branches.map((branch) => possible(branch, fact)));
  if (flow.kind !== 'when') return binder(flow, possible(flow.rest, fact));
  const known = assuming(TRUE, and(fact, flow.test));
  return known.value === false ? NONE : when(flow.test, possible(flow.rest, known));
}

/** No branch counts after one that always has a solution, such as the default of `object.get` for a field that is always there. */
function reachable(flow: Flow<Value>): Flow<Value> {
  const branches = branchesOf(flow);
  const last = branches.findIndex(({ kind }) => kind === 'one');
  return last < 0 ? flow : all(branches.slice(0, last + 1));
}

function asChoice(flow: Flow<Expr>, name: string | undefined): Flow<Value> {
  const test = hasSolution(flow);
  const value = firstOf(flow);
  const twice = weightOf(test) + weightOf(value);
  const list = twice > MOST_REPEATED && test.value !== true ? firstAsList(flow) : undefined;
  if (list && weightOf(list) < twice * 0.75) {
    const item = local(name ?? 'result', value.type);
    const source = isOpen(list) ? list : named(item.name, list);
    return binder({ kind: 'each', source, item, isOptional: true }, one(computed(item)));
  }
  // A list that is empty where the rule is undefined lets a loop do without the test.
  const isPartialList = value.type.kind === 'list' && test.value !== true;
  const total = isPartialList ? typed(firstOf(all([flow, one(constantExpr(EMPTY.value ?? []))])), value.type) : value;
  const isNamed = name && !isOpen(test) && weightOf(test) >= LEAST_NAMED;
  return when(isNamed ? named(`has_${name}`, test) : test, one(computed(total)));
}

/** Fewer constants read better as a chain of `? :`. */
const LEAST_TABLE = 4;

/** A function from strings to constants, such as `multiple("k") = 1000`, is a map. */
function asTable(flow: Flow<Expr>, name: string): Flow<Value> | undefined {
  const rows = branchesOf(flow).map((branch) => {
    if (branch.kind !== 'when' || branch.rest.kind !== 'one' || !isOperator(branch.test, '==')) return undefined;
    return { subject: arg(branch.test, 0), key: constant(arg(branch.test, 1)), value: branch.rest.leaf };
  });
  const subject = rows[0]?.subject;
  if (subject?.type.kind !== 'string' || subject.type.isNullable || rows.length < LEAST_TABLE) return undefined;
  const entries = rows.flatMap((row) =>
    row?.key !== undefined && same(row.subject, subject) && row.value.kind === 'literal'
      ? [[row.key, row.value] as const]
      : [],
  );
  if (new Set(entries.map(([key]) => key)).size < rows.length) return undefined;
  const isMixed =
    entries.every(([, { value }]) => numberOf(value) !== undefined) &&
    entries.some(([, { type }]) => type.numeric === 'double');
  const uniform = entries.map(([key, value]) => [key, isMixed ? asDouble(value) : value] as const);
  const { type } = constantExpr(Object.fromEntries(uniform.map(([key, { value }]) => [key, value ?? null])));
  const table = named(name, node('map', '', uniform.flat(), type));
  return when(node('has', '', [table, subject], BOOL), one(computed(select(table, subject))));
}

/** Each branch only counts if no earlier one has a solution. */
function exclusive(flow: Flow<Value>): Flow<Value> {
  if (flow.kind === 'one') return flow;
  if (flow.kind === 'when') return when(flow.test, exclusive(flow.rest));
  if (flow.kind !== 'all') return binder(flow, exclusive(flow.rest));
  const branches = withEqualValuesJoined(flow.branches);
  const tests = branches.map(exists);
  return all(
    branches.map((branch, index) => {
      const overlapping = tests.slice(0, index).filter((earlier) => !excludes(earlier, tests[index] ?? TRUE));
      return when(not(or(...overlapping)), exclusive(branch));
    }),
  );
}

function withEqualValuesJoined(branches: readonly Flow<Value>[]): readonly Flow<Value>[] {
  const runs: Flow<Value>[][] = [];
  for (const branch of branches) {
    const run = runs.at(-1);
    if (run && onlyValueOf(all([...run, branch]))) run.push(branch);
    else runs.push([branch]);
  }
  return runs.map((run) => {
    const value = run.length > 1 ? onlyValueOf(all(run)) : undefined;
    return value ? when(exists(all(run)), one(value)) : all(run);
  });
}

/** Bodies often cover all cases, as with `x` and `not x`. */
function hasSolution(flow: Flow<unknown>): Expr {
  const test = exists(flow);
  return isImpossible(not(test)) ? TRUE : test;
}

/** Whether both cannot hold at once. In doubt it says no. */
export function excludes(a: Expr, b: Expr): boolean {
  return isImpossible(and(a, b));
}

/** Each case doubles the work. */
const MOST_CASES = 6;

function isImpossible(given: Expr, cases = MOST_CASES): boolean {
  const test = assuming(TRUE, expanded(given));
  if (test.kind === 'literal') return test.value === false;
  if (cases === 0) return false;
  const terms = termsOf(test, '&&');
  const equality = terms.find((term) => isOperator(term, '==') && isScalarLiteral(arg(term, 1)));
  if (equality) return isImpossible(substitute(test, arg(equality, 0), arg(equality, 1)), cases - 1);
  const choice = terms.find((term) => isOperator(term, '||'));
  if (!choice) return false;
  const others = terms.filter((term) => term !== choice);
  const [head = FALSE, ...tail] = choice.args;
  return [and(head, ...others), and(not(head), or(...tail), ...others)].every((part) => isImpossible(part, cases - 1));
}

function isScalarLiteral({ value }: Expr): boolean {
  return typeof value === 'string' || typeof value === 'number';
}

/** The test without names, and with `x in [a, b]` as `x == a || x == b` for a short list. */
function expanded(given: Expr): Expr {
  const test = unnamed(given);
  if (isOperator(test, '&&')) return and(...test.args.map(expanded));
  if (isOperator(test, '||')) return or(...test.args.map(expanded));
  if (isOperator(test, '!') && arg(test, 0).kind === 'named') return expanded(not(unnamed(arg(test, 0))));
  const items = isOperator(test, 'in') ? itemsOf(arg(test, 1)) : undefined;
  return items && items.length < 3 ? or(...items.map((item) => compare(arg(test, 0), '==', item))) : test;
}
