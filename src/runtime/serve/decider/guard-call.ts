/**
 * Decides the call of a guard: the webhook that fails closed behind a call of all mutations (engine/policy/mutating/guard.ts).
 *
 * It first runs only the policies with `failurePolicy: Fail`, so that it need not wait for the facts of the others. If
 * those patch, a later policy with `Ignore` may have overwritten their field in the first call. So all run again, in
 * their order.
 */
import type { Skipped } from '#engine/policy';
import type { Engine, EvaluationInput } from '#runtime/admission';
import { type DecisionResult, isUndecided } from './decision-result.ts';

export interface GuardCall {
  /** Has only the policies with `Fail`. */
  readonly failing: Engine;
  isStrict(skipped: Skipped): boolean;
}

/** `question` has the engine with all policies. `decideOnce` gives a result, with what else its caller needs. */
export async function decideAsGuard<Decision extends { readonly result: DecisionResult }>(
  question: EvaluationInput,
  { failing, isStrict }: GuardCall,
  decideOnce: (question: EvaluationInput) => Promise<Decision>,
): Promise<Decision> {
  const first = await decideOnce({ ...question, engine: failing });
  if (isUndecided(first.result) || first.result.outcome.patch.length === 0) return first;

  // With `guard`, this run treats old facts as the first call has: a policy with `Ignore` gets their last state.
  const second = await decideOnce({ ...question, guard: { undecided: [] } });
  if (!isUndecided(second.result)) return second;

  // A policy with `Ignore` that cannot be decided is skipped, and refuses nothing.
  const { cause, partial, skipped = [] } = second.result;
  const isUsable = partial && cause === undefined && !skipped.some(isStrict);
  return isUsable ? { ...second, result: { ...first.result, outcome: partial } } : first;
}
