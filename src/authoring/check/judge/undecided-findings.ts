/**
 * Builds the findings for what the engine could not decide, for example because a fact was missing. They have the
 * action `Undecided`, which gives `check` the exit code 3 unless something is denied or invalid.
 */
import { type Decision, type Outcome, UnaskedRegistry, type Undecided } from '#engine/policy';
import type { ObjectFinding } from '../results.ts';
import { LeftOutValue } from '../stored/left-out-engine.ts';

/** A finding before it is known which object it is about. */
export type RequestFinding = Omit<ObjectFinding, 'isAboutPods'>;

type UndecidedBinding = NonNullable<Outcome['undecided']>[number];

/**
 * Returns the findings for a request without a verdict. Usually that is one `Undecided` finding.
 *
 * But two causes recur in every run: verifying images without `--verify-images`, and reading what an inventory leaves
 * out. If there is no other cause, each skipped binding gets a finding, and the findings of the others are kept.
 */
export function undecidedFindings(
  { message, skipped = [], partial }: Undecided,
  findingsOf: (outcome: Outcome) => readonly RequestFinding[],
): readonly RequestFinding[] {
  const areAllExpected = skipped.every(
    ({ cause }) => cause instanceof UnaskedRegistry || cause instanceof LeftOutValue,
  );
  // `partial` is the outcome of the bindings that were decided. It never denies the request, and comes only with at
  // least one skipped binding (`unlessSkipped` in the engine).
  if (!partial || !areAllExpected) return [{ policy: '', action: 'Undecided', message }];

  return [...skipped.map(skippedFinding), ...findingsOf(partial)];
}

/** Builds the `Undecided` finding for one binding that the engine has skipped, or for a whole policy. */
export function skippedFinding({ policy, binding, cause }: UndecidedBinding): RequestFinding {
  const what = binding === undefined ? 'the policy' : `binding ${binding}`;
  return { policy, action: 'Undecided', message: `${what} is skipped: ${cause.message}` };
}

/** The decisions without the engine's records of the bindings that it could not decide. */
export function decidedOnly(decisions: readonly Decision[], gaps: readonly UndecidedBinding[]): readonly Decision[] {
  return decisions.filter((decision) => !gaps.some((gap) => isRecordOf(gap, decision)));
}

/**
 * Whether a decision only stands for this undecided binding. The engine notes a binding that it cannot decide, and that
 * could not deny, as an ignored error.
 */
function isRecordOf({ policy, binding, cause }: UndecidedBinding, decision: Decision): boolean {
  return decision.policy === policy && decision.binding === binding && decision.message === cause.message;
}
