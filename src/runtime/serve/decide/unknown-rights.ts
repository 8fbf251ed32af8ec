/**
 * Decides a request whose policies check a right that the snapshot cannot judge, for `snapshot-decision.ts`. A snapshot
 * has only RBAC. Where the cluster has other authorizers, such as a cloud's IAM, a right that RBAC does not grant is
 * unknown.
 *
 * That is not an outage: it holds for everybody who lacks the right. So the request is decided for both answers. In
 * `authorizer.….allowed() || !object.spec.hostNetwork`, a compliant Pod passes either way, and a violator is denied.
 */
import type { AccessNeed, Facts, Skipped, Undecided } from '#engine/policy';
import { stringifyJson } from '#engine/values';
import { decide, type FinalOutcome, isDenial, type Question } from '#runtime/review';
import { type SnapshotReads, unknownRightText } from './snapshot-source.ts';

/** The most runs of the policies. Four unknown rights make a binary tree of 1 + 2 + 4 + 8 + 16 runs. */
const MAX_DECISIONS = 31;

type DecisionResult = FinalOutcome | Undecided;

/**
 * Decides a request, and tries both answers for each right that RBAC cannot judge. It is denied if any combination
 * denies it. If the combinations give different patches, or are too many, it stays undecided or is denied (`inexact`).
 *
 * `reads` must be those of the question's source. `isStrict` says whether a binding denies what it cannot decide.
 */
export async function decideWithUnknownRights(
  question: Question,
  reads: SnapshotReads,
  isStrict: (binding: Skipped) => boolean,
): Promise<DecisionResult> {
  /** Decides with these answers assumed. `right` is a further unknown right that it asked for, unless it denied. */
  const decideWith = async (access: Facts['access']) => {
    reads.unknownRight = undefined;
    const result = await decide({ ...question, access });
    return { access, result, right: isDenial(result) ? undefined : (reads.unknownRight as AccessNeed | undefined) };
  };

  const first = await decideWith(question.access ?? new Map());
  if (!first.right) return first.result;

  // Prepare the result for when trying both answers settles nothing.
  const cause = unknownRightText(first.right);
  const skipped = ('kind' in first.result && first.result.skipped) || [];
  const denying = skipped.find((binding) => question.phase === 'validate' || isStrict(binding));
  const inexact: DecisionResult = denying
    ? {
        ...first.result,
        kind: 'undecided',
        message: `policy '${denying.policy}' cannot be decided: ${cause}`,
        isDenied: true,
      }
    : first.result;

  // Depth first and "no" first: that is the likely answer, so its message or its warnings are sent.
  const open = bothAnswers(first.access, first.right);
  const results: DecisionResult[] = [];
  for (let access = open.shift(), decisions = 1; access; access = open.shift(), decisions++) {
    if (decisions === MAX_DECISIONS) return inexact;

    const { result, right } = await decideWith(access);
    if (isDenial(result)) return withCause(result, cause);

    if (right) open.unshift(...bothAnswers(access, right));
    else results.push(result);
  }

  // No combination denies. They must agree on the patch, and one that is undecided makes the whole result so.
  if (new Set(results.map(patchOf)).size > 1) return inexact;
  return results.find((result) => 'kind' in result) ?? results[0] ?? inexact;
}

/** Returns two copies of the known answers: one that refuses the right, and then one that grants it. */
function bothAnswers(known: Facts['access'], { key }: AccessNeed): Facts['access'][] {
  const decisions = ['NoOpinion', 'Allow'] as const;
  return decisions.map((decision) => new Map(known).set(key, { kind: 'found', value: { decision } }));
}

function patchOf(result: DecisionResult): string {
  return stringifyJson(('kind' in result ? result.partial : result.outcome)?.patch ?? []);
}

/** Adds a remark of postern to an outcome's warnings, and to the message of a denial. An undecided result stays. */
export function withCause(result: DecisionResult, cause: string): DecisionResult {
  if ('kind' in result) return result;

  const { outcome } = result;
  const { verdict } = outcome;
  const rawWarnings = [`postern: ${cause}`, ...verdict.rawWarnings];
  const status = verdict.status && { ...verdict.status, message: `${verdict.status.message} (postern: ${cause})` };
  // kubectl prints the details of an invalid object and not its message, while controllers log no warnings.
  return { ...result, outcome: { ...outcome, verdict: { ...verdict, rawWarnings, ...(status && { status }) } } };
}
