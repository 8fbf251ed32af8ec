import { type ObjectFinding, strongest } from '../results.ts';
import type { JudgeContext } from './context.ts';
import type { RequestAnswer } from './evaluate-request.ts';
import { notCheckedIfUncertain } from './not-checked.ts';

/**
 * Merges the findings of an object and its dependents, and drops duplicates.
 *
 * A denial becomes `NotChecked` if a mutation that lacked a fact could have prevented it. A mutation of an
 * owner affects its dependents too, so `answers` must list each owner before its dependents. A mutation that was
 * skipped in the earlier `creation` affects all answers.
 */
export function mergeFindings(
  answers: readonly RequestAnswer[],
  creation: RequestAnswer | undefined,
  { missingFacts, compiled }: JudgeContext,
): readonly ObjectFinding[] {
  const certain: ObjectFinding[] = [];
  const skippedMutations = [...(creation?.partial?.skippedMutations ?? [])];
  for (const { findings, partial } of answers) {
    skippedMutations.push(...(partial?.skippedMutations ?? []));
    for (const finding of strongest(findings))
      certain.push(notCheckedIfUncertain(finding, partial, skippedMutations, compiled, missingFacts));
  }

  // "Not checked" for a dependent adds nothing if the same check is already known to deny.
  const isDenied = ({ policy, check }: ObjectFinding): boolean =>
    certain.some((other) => other.action === 'Deny' && other.policy === policy && other.check === check);
  const needed = certain.filter(
    (finding) => finding.action !== 'NotChecked' || !finding.dependent || !isDenied(finding),
  );

  return strongest(needed).map((finding) =>
    missingFacts === 'fail' && finding.action === 'NotChecked' ? { ...finding, action: 'Undecided' } : finding,
  );
}
