/**
 * Decides a request whose policies check a right that the snapshot cannot judge, for `snapshot-decision.ts`. A snapshot
 * has only RBAC. Where the cluster has other authorizers, such as a cloud's IAM, a right that RBAC does not grant is
 * unknown.
 *
 * That is not an outage: it holds for everybody who lacks the right. So the request is decided for both answers. In
 * `authorizer.….allowed() || !object.spec.hostNetwork`, a compliant Pod passes either way, and a violator is denied.
 */
import type { AccessNeed, Facts, Skipped } from '#engine/policy';
import { stringifyJson } from '#engine/values';
import { decide, type EvaluationInput, isDenial } from '#runtime/admission';
import { type DecisionResult, isUndecided, withRemark } from './decision-result.ts';
import { type SnapshotReads, unknownRightText } from './snapshot-source.ts';

/** The most runs of the policies. Four unknown rights make a binary tree of 1 + 2 + 4 + 8 + 16 runs. */
const MAX_DECISIONS = 31;

/**
 * Decides a request, and tries both answers for each right that RBAC cannot judge. It is denied if any combination
 * denies it. If the combinations give different patches, or are too many, `fallbackResult` applies.
 *
 * `reads` must be those of the question's source. `isStrict` says whether a binding denies what it cannot decide.
 */
export async function decideWithUnknownRights(
  question: EvaluationInput,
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

  const cause = unknownRightText(first.right);
  const fallback = fallbackResult(first.result, cause, (binding) => question.phase === 'validate' || isStrict(binding));

  // Depth first and "no" first: that is the likely answer, so its message or its warnings are sent.
  const untried = bothAnswers(first.access, first.right);
  const results: DecisionResult[] = [];
  for (let access = untried.shift(), decisions = 1; access; access = untried.shift(), decisions++) {
    if (decisions === MAX_DECISIONS) return fallback;

    const { result, right } = await decideWith(access);
    if (isDenial(result)) return withRemark(result, cause);

    if (right) untried.unshift(...bothAnswers(access, right));
    else results.push(result);
  }

  // No combination denies. They must agree on the patch, and one that is undecided makes the whole result so.
  if (new Set(results.map(patchOf)).size > 1) return fallback;
  return results.find(isUndecided) ?? results[0] ?? fallback;
}

/**
 * Returns the result for when trying both answers settles nothing. `result` is that of the run which assumed no answer.
 * It becomes a denial if `denies` holds for one of its undecided bindings, and otherwise stays as it is.
 */
function fallbackResult(result: DecisionResult, cause: string, denies: (binding: Skipped) => boolean): DecisionResult {
  const denying = isUndecided(result) ? result.skipped?.find(denies) : undefined;
  if (!denying) return result;

  const message = `policy '${denying.policy}' cannot be decided: ${cause}`;
  return { ...result, kind: 'undecided', message, cause: 'caused-by-user' };
}

/** Returns two copies of the known answers: one that refuses the right, and then one that grants it. */
function bothAnswers(known: Facts['access'], { key }: AccessNeed): Facts['access'][] {
  const decisions = ['NoOpinion', 'Allow'] as const;
  return decisions.map((decision) => new Map(known).set(key, { kind: 'found', value: { decision } }));
}

function patchOf(result: DecisionResult): string {
  return stringifyJson((isUndecided(result) ? result.partial : result.outcome)?.patch ?? []);
}
