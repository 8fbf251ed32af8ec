/** What the evaluation of terms, bodies and rules shares. They call each other through `Evaluator`. */

import type { Note } from '../../input.ts';
import { isOperator, local, named, unnamed } from '../../ir/expr.ts';
import { binder, celName, type Flow, one, type Precision } from '../flow/flow.ts';
import { isOpen, rootOf, weightOf } from '../flow/measure.ts';
import type { Inventory } from '../inventory.ts';
import type { Body, RegoLine, Term } from '../syntax/ast.ts';
import { COMPARED, isWildcard, writtenName } from '../syntax/resolve.ts';
import { isConstant, type Value } from '../values/value.ts';

export interface Evaluator {
  readonly input: Value;
  readonly inventory: Inventory;
  readonly note: Note;
  /** The arrays and sets of constants that got a name, in the order in which that happened. */
  readonly namedConstants: Map<Value, string>;
  /** By whole name, the rules and functions that have had a result. */
  readonly usedRules: Map<string, UsedRule>;
  /** The solutions of a body. `results` are the terms that are evaluated in each of them. */
  solve(body: Body, scope: Scope, results: readonly Term[]): Flow<Scope>;
  /** The value of the rules with this whole name; `undefined` if there are none. `known` has fields that a caller wants in a set's members. */
  rule(name: string, known?: ReadonlyMap<string, Value>): Flow<Value> | undefined;
  /** Calls a function of the template, or a built-in one. */
  call(name: string, args: readonly Value[]): Flow<Value>;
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

export interface Scope {
  readonly evaluator: Evaluator;
  readonly variables: ReadonlyMap<string, Value>;
  readonly precision: Precision;
}

/** One solution of a term, with the variables that it has bound. */
export interface Solution {
  readonly value: Value;
  readonly scope: Scope;
}

/** The author's name of a variable, if the term is one. */
export function nameOf(term: Term | undefined): string | undefined {
  return term?.kind === 'variable' && !isWildcard(term) ? writtenName(term.name) : undefined;
}

/** In nodes. A smaller expression is repeated rather than named. */
const LEAST_NAMED = 5;

/**
 * The value under a name, so that using it twice does not write it twice. One that depends on no loop becomes a variable of the policy.
 * The value of a rule keeps its name, unless it is a short path to something other than a list.
 */
export function withName(value: Value, written: string, { namedConstants }: Evaluator, isRule = false): Flow<Value> {
  const name = celName(written) ?? 'value';
  if (value.kind !== 'computed' && isConstant(value) && !namedConstants.has(value)) namedConstants.set(value, name);
  if (value.kind === 'collection') return one({ ...value, name: isRule ? name : (value.name ?? name) });
  if (value.kind !== 'computed' || value.isPositive) return one(value);
  const { expr } = value;
  // It is read once, and a comparison can only fold a choice that it sees.
  if (written === COMPARED && isOperator(expr, '?') && expr.type.kind === 'dyn') return one(value);
  const isPath = rootOf(expr).args.length === 0;
  // `object.metadata.name` is as short as a variable, and says more.
  if (isPath && expr.type.kind !== 'list' && weightOf(expr) <= LEAST_NAMED && !isOpen(expr)) return one(value);
  if (!isRule && ((isPath && !isOpen(expr)) || weightOf(expr) < LEAST_NAMED)) return one(value);
  if (!isOpen(expr))
    return one({ ...value, expr: expr.kind === 'named' && !isRule ? expr : named(name, unnamed(expr)) });
  const item = local(name, expr.type);
  return binder({ kind: 'let', source: expr, item }, one({ ...value, expr: item }));
}
