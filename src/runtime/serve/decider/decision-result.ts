/** Helpers for the result of running the policies, before `answer-review.ts` encodes it as a response. */
import type { Undecided } from '#engine/policy';
import type { FinalOutcome } from '#runtime/admission';

export type DecisionResult = FinalOutcome | Undecided;

/** Whether the policies gave no verdict. Such a result can still be sent as a denial: ask `isDenial` for that. */
export function isUndecided(result: DecisionResult): result is Undecided {
  return result.kind === 'undecided';
}

/** Adds a remark of postern to an outcome's warnings, and to the message of a denial. An undecided result stays. */
export function withRemark(result: DecisionResult, remark: string): DecisionResult {
  if (isUndecided(result)) return result;

  const { outcome } = result;
  const { verdict } = outcome;
  const rawWarnings = [`postern: ${remark}`, ...verdict.rawWarnings];
  const status = verdict.status && { ...verdict.status, message: `${verdict.status.message} (postern: ${remark})` };
  // Both are needed: kubectl prints only the details of an invalid object, and controllers log no warnings.
  return { ...result, outcome: { ...outcome, verdict: { ...verdict, rawWarnings, ...(status && { status }) } } };
}
