/**
 * Finds rules and functions that can have two values. That is an error in OPA, and Gatekeeper then denies the request.
 * The translation takes the first value instead, so the user gets a note unless the values provably exclude each other.
 */

import { type NoteDifference, refuse } from '../../input.ts';
import { TRUE } from '../../ir/expr.ts';
import { and, not, or } from '../../ir/logic.ts';
import type { IrExpr } from '../../ir/types.ts';
import {
  all,
  bind,
  type Flow,
  flowNodesOf,
  leavesOf,
  mapLeaves,
  NO_SOLUTION,
  single,
  variablesDeclaredIn,
} from '../flow/flow.ts';
import { usesOf } from '../flow/measure.ts';
import { solutionExists } from '../flow/tidy.ts';
import { excludes } from '../values/contradictions.ts';
import { isSameValue } from '../values/merge.ts';
import { isConstant, type RegoValue, type ValueEntry } from '../values/value.ts';

/** A value of a rule, with the condition under which the rule has it. */
interface Case {
  readonly test: IrExpr;
  readonly value: RegoValue;
}

/** Comparing more cases with each other takes too long; they get the note. */
const MAX_CASES = 24;

/**
 * Adds the note if a rule may have two values. `chains` has, for each definition of the rule, the results of its body
 * and of each `else`. Throws `Unsupported` if it always has two.
 */
export function checkConflicts(
  name: string,
  chains: readonly (readonly Flow<RegoValue>[])[],
  note: NoteDifference,
): void {
  const [first, ...others] = leavesOf(all(chains.flat()));
  const variesInLoop = chains.flat().some(dependsOnLoop);
  if (!first || (!variesInLoop && others.every((value) => isSameValue(value, first)))) return;

  // An `else` is reached only if nothing before it in its chain has a solution.
  const cases = chains.flatMap((chain) =>
    chain.flatMap((flow, index) => casesOf(flow, not(or(...chain.slice(0, index).map(solutionExists))))),
  );
  const certain = cases.filter(({ test, value }) => test.value === true && isConstant(value));
  if (certain.some(({ value }) => !isSameValue(value, certain[0]?.value ?? value)))
    refuse(`\`${name}\` always has two values, so Gatekeeper denies every request that uses it`);

  const overlaps = (a: Case, b: Case): boolean => !isSameValue(a.value, b.value) && !excludes(a.test, b.test);
  const overlapsEarlier = (later: Case, index: number): boolean =>
    cases.slice(0, index).some((earlier) => overlaps(later, earlier));
  if (variesInLoop || cases.length > MAX_CASES || cases.some(overlapsEarlier))
    note(`if \`${name}\` has two values for a request, Gatekeeper denies it; the policy uses the first`);
}

/**
 * Adds a note if an object may get two values for one key, which is the same error in OPA. It does not compare the
 * keys.
 */
export function checkKeyConflicts(entries: Flow<ValueEntry>, note: NoteDifference): void {
  const values = mapLeaves(entries, ({ value }) => value);
  const [first, ...others] = leavesOf(values);
  if (first && (dependsOnLoop(values) || others.some((value) => !isSameValue(value, first))))
    note('if an object of the Rego gets two values for one key, Gatekeeper denies the request; the policy goes on');
}

/** Returns a case for each leaf. Its test is that of the flow with all other leaves removed. */
function casesOf(flow: Flow<RegoValue>, isReached: IrExpr = TRUE): readonly Case[] {
  return leavesOf(flow).map((value, position) => {
    let count = 0;
    return {
      test: and(isReached, solutionExists(bind(flow, () => (count++ === position ? single(value) : NO_SOLUTION)))),
      value,
    };
  });
}

/** Whether two iterations of a loop may give different values. */
function dependsOnLoop(flow: Flow<RegoValue>): boolean {
  return flowNodesOf(flow).some(
    (node) =>
      node.kind === 'each' &&
      !node.isOptional &&
      leavesOf(node).some((value) =>
        value.kind === 'computed'
          ? variablesDeclaredIn(node).some((variable) => usesOf(value.expr, variable) > 0)
          : !isConstant(value),
      ),
  );
}
