/**
 * Solves a body of Rego: a conjunction of statements, each of which tests something or binds variables. The result is a
 * flow (../flow/flow.ts) whose leaves are the scopes after the last statement.
 */

import { refuse } from '../../input.ts';
import { not } from '../../ir/logic.ts';
import type { IrExpr } from '../../ir/types.ts';
import { asArray, whereObject } from '../builtins/collections.ts';
import { all, bind, type Flow, flowNodesOf, leavesOf, single, when } from '../flow/flow.ts';
import { extentOf } from '../flow/measure.ts';
import { solutionExists } from '../flow/tidy.ts';
import { type RegoBody, type RegoTerm, type Statement, withRegoLine } from '../syntax/ast.ts';
import { ordered, variablesIn, variablesOf } from '../syntax/order.ts';
import { iterateEntries } from '../values/access.ts';
import { holds } from '../values/equality.ts';
import { isSet } from '../values/value.ts';
import { authorsNameOf, type RegoScope } from './scope.ts';
import { evaluateTerm, match, unify } from './terms.ts';

/**
 * In nodes, with those of variables. Inlining can double an expression at each level, so this bounds the time of every
 * later pass.
 */
const MAX_NODES = 60_000;

/**
 * Solves a body, starting with the variables of `start`. `results` are the terms that the caller evaluates in each
 * solution, so their variables must stay bound. Throws `Unsupported`, with the line.
 */
export function solve(body: RegoBody, start: RegoScope, results: readonly RegoTerm[]): Flow<RegoScope> {
  const literals = ordered(body, start.variables.keys(), start.evaluator.arity);
  const inResults = results.flatMap((term) => variablesOf(term, true));
  return literals.reduce((flow: Flow<RegoScope>, literal, index) => {
    const readLater = new Set([
      ...inResults,
      ...literals.slice(index + 1).flatMap((later) => variablesIn(later, true)),
    ]);

    const step = (scope: RegoScope): Flow<RegoScope> => {
      const solutions = solveStatement(literal, scope);
      const bindsAny = variablesIn(literal, false).some((name) => readLater.has(name) && !scope.variables.has(name));
      // Where repeats do not count, a statement whose variables nobody reads is only a test.
      return bindsAny || scope.precision !== 'members' ? solutions : when(solutionExists(solutions), single(scope));
    };

    // The sum is checked after each solution: a thousand solutions with a thousand more each would take long to make.
    let extent = extentOfFlow(flow) - leavesOf(flow).length;
    const boundedStep = (scope: RegoScope): Flow<RegoScope> => {
      const solutions = step(scope);
      extent += extentOfFlow(solutions);
      return extent > MAX_NODES ? refuse('its CEL would be too large') : solutions;
    };

    return withRegoLine(literal.place, () => bind(flow, boundedStep));
  }, single(start));
}

/** Measures a flow for `MAX_NODES`: the nodes of its tests and sources, and 1 for each leaf or branching. */
function extentOfFlow(flow: Flow<RegoScope>): number {
  const extentOfNode = (node: Flow<RegoScope>): number => {
    if (node.kind === 'when') return extentOf(node.test);
    return 'source' in node ? extentOf(node.source) : 1;
  };
  return flowNodesOf(flow).reduce((sum, node) => sum + extentOfNode(node), 0);
}

/** Builds the condition that a statement has a solution. */
function canHold(statement: Statement, scope: RegoScope): IrExpr {
  return solutionExists(solveStatement(statement, { ...scope, precision: 'members' }));
}

/** Solves one statement. ../syntax/resolve.ts has removed `:=` and `some`, so only `with` reaches the default case. */
function solveStatement(statement: Statement, scope: RegoScope): Flow<RegoScope> {
  switch (statement.kind) {
    case 'term':
      return bind(evaluateTerm(statement.term, scope), (found) => when(holds(found.value), single(found.scope)));
    case 'unify':
      return unify(statement.left, statement.right, scope);
    case 'not':
      return when(not(canHold(statement.statement, scope)), single(scope));
    case 'every':
      return solveEvery(statement, scope);
    default:
      return refuse('`with` has no translation');
  }
}

/**
 * Solves `every key, value in domain { body }`, by testing that the body has a solution for each entry. It fails if
 * the domain is undefined or a scalar.
 */
function solveEvery(
  { key, value, domain, body }: Extract<Statement, { kind: 'every' }>,
  outer: RegoScope,
): Flow<RegoScope> {
  return bind(evaluateTerm(domain, outer), (found) => {
    const scope: RegoScope = { ...found.scope, precision: 'members' };
    const collections = isSet(found.value)
      ? single(found.value)
      : all([asArray(found.value), whereObject(found.value)]);
    return bind(collections, (collection) => {
      const isArray = collection.kind === 'collection' && collection.shape === 'array';
      const entries =
        isArray && authorsNameOf(key) === undefined
          ? collection.entries('members')
          : iterateEntries(collection, 'members', { key: authorsNameOf(key), value: authorsNameOf(value) });

      const failures = bind(entries, (entry) =>
        bind(match(key, entry.key, scope), (withKey) =>
          bind(match(value, entry.value, withKey), (inner) =>
            when(not(solutionExists(solve(body, inner, []))), single(inner)),
          ),
        ),
      );

      return when(not(solutionExists(failures)), single(found.scope));
    });
  });
}
