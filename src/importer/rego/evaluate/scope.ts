/**
 * Defines what the evaluation of terms, bodies and rules shares. They are mutually recursive, and call each other
 * through `RegoEvaluator` (built in rules.ts), so that their files need no cycle of imports.
 */

import type { NoteDifference } from '../../input.ts';
import { isOperator, local, named, unnamed } from '../../ir/expr.ts';
import { binder, celName, type Flow, type FlowPrecision, single } from '../flow/flow.ts';
import { readsLoopVariable, rootOf, weightOf } from '../flow/measure.ts';
import type { SyncedKinds } from '../inventory.ts';
import type { RegoBody, RegoLine, RegoTerm } from '../syntax/ast.ts';
import { COMPARED, isWildcard, writtenName } from '../syntax/resolve.ts';
import { isConstant, type RegoValue } from '../values/value.ts';

export interface RegoEvaluator {
  readonly input: RegoValue;
  readonly inventory: SyncedKinds;
  readonly note: NoteDifference;
  /** The arrays and sets of constants that got a name, in the order in which that happened. */
  readonly namedConstants: Map<RegoValue, string>;
  /** The rules and functions that have had a result, by their whole names. */
  readonly usedRules: Map<string, UsedRule>;
  /** The solutions of a body. `results` are the terms that are evaluated in each of them. */
  solve(body: RegoBody, scope: RegoScope, results: readonly RegoTerm[]): Flow<RegoScope>;
  /**
   * The value of the rules with this whole name; `undefined` if there are none. `known` has fields that a caller wants
   * in a set's members.
   */
  rule(name: string, known?: ReadonlyMap<string, RegoValue>): Flow<RegoValue> | undefined;
  /** Calls a function of the template, or a built-in one. */
  call(name: string, args: readonly RegoValue[]): Flow<RegoValue>;
  /** The number of parameters of a function, or `undefined` for an unknown name. */
  arity(name: string): number | undefined;
  /** Counts a step. Throws `Unsupported` after too many. */
  spend(): void;
}

export interface UsedRule {
  /** The name for the policy's variable, if the value gets one. */
  readonly name: string;
  /** Where its bodies begin. */
  readonly places: readonly RegoLine[];
}

/** The state at one place in a body: the bound variables, and how exactly the consumer needs the solutions. */
export interface RegoScope {
  readonly evaluator: RegoEvaluator;
  readonly variables: ReadonlyMap<string, RegoValue>;
  readonly precision: FlowPrecision;
}

/** One solution of a term, with the variables that it has bound. */
export interface Solution {
  readonly value: RegoValue;
  readonly scope: RegoScope;
}

/** Returns the author's name of a variable, or `undefined` for `_` and for any other term. */
export function authorsNameOf(term: RegoTerm | undefined): string | undefined {
  return term?.kind === 'variable' && !isWildcard(term) ? writtenName(term.name) : undefined;
}

/** In nodes. A smaller expression is repeated rather than named. */
const MIN_NAMED_WEIGHT = 5;

/**
 * Binds a value to a name, so that using it twice does not write it twice. A value that depends on no loop becomes a
 * variable of the policy, and any other gets a `let`. A small one stays in place.
 *
 * The value of a rule (`isRule`) always keeps its name, unless it is a short path to something other than a list.
 */
export function withName(
  value: RegoValue,
  authorName: string,
  { namedConstants }: RegoEvaluator,
  isRule = false,
): Flow<RegoValue> {
  const name = celName(authorName) ?? 'value';
  if (value.kind !== 'computed' && isConstant(value) && !namedConstants.has(value)) namedConstants.set(value, name);
  if (value.kind === 'collection') return single({ ...value, name: isRule ? name : (value.name ?? name) });
  if (value.kind !== 'computed' || value.isPositive) return single(value);
  const { expr } = value;
  // It is read once, and a comparison can only fold a choice that it sees.
  if (authorName === COMPARED && isOperator(expr, '?') && expr.type.kind === 'dyn') return single(value);
  const isPath = rootOf(expr).args.length === 0;
  // `object.metadata.name` is as short as a variable, and says more.
  if (isPath && expr.type.kind !== 'list' && weightOf(expr) <= MIN_NAMED_WEIGHT && !readsLoopVariable(expr))
    return single(value);
  if (!isRule && ((isPath && !readsLoopVariable(expr)) || weightOf(expr) < MIN_NAMED_WEIGHT)) return single(value);
  if (!readsLoopVariable(expr))
    return single({ ...value, expr: expr.kind === 'named' && !isRule ? expr : named(name, unnamed(expr)) });

  const item = local(name, expr.type);
  return binder({ kind: 'let', source: expr, item }, single({ ...value, expr: item }));
}
