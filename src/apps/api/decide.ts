/** `decide` of the library: judges one request as `postern check` does, and presents the result as a `Decision`. */

import { type Judge, judgeFor, judgeWithRequests } from '#authoring/check/judge/judge.ts';
import type { FactAdvice } from '#authoring/check/judge/missing-facts.ts';
import { isEnforced } from '#authoring/check/judge/open-checks.ts';
import { formatFinding, isSkipped, type ObjectFinding } from '#authoring/check/results.ts';
import { type Admission, combinePhases } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { type JsonObject, stringifyJson } from '#engine/values';
import type { Engine } from '#runtime/admission';
import type { ImageSource } from '#runtime/facts';
import type { Decision } from './api.d.ts';
import { refuseUnknownField } from './input.ts';
import { UndecidedError, undecidedByInput } from './undecided-error.ts';

const ADVICE: FactAdvice = { lacks: 'the sources lack', supply: 'add to the sources', user: 'pass `user`' };

/** `objects` are those of the sources. They stand for what the cluster has, like those of `--cluster-objects`. */
export function libraryJudge(
  compiled: CompiledPolicies,
  engine: Engine,
  objects: readonly JsonObject[],
  images: ImageSource,
): Judge {
  const setup = { compiled, objects, clusterObjects: objects, images, user: undefined };
  const options = { engine, advice: ADVICE, onUnknownField: refuseUnknownField };
  return judgeFor({ ...setup, isDraft: false, withoutDetails: false }, () => undefined, options);
}

/**
 * Decides a request in the form of a test case. `invalidNamespaces` names those whose manifests the API server would
 * refuse. Throws `InputError` or `UndecidedError`.
 */
export async function decideRequest(
  judge: Judge,
  compiled: CompiledPolicies,
  request: JsonObject,
  invalidNamespaces: readonly string[],
): Promise<Decision> {
  const { result, requests } = await judgeWithRequests(judge, { object: {}, request });
  const [judged] = requests;
  if (isSkipped(result)) throw new InputError(result.reason);
  if (!judged) throw new InputError(result.findings.map(formatFinding).join('; '));

  const { answer, submission, open } = judged;
  if (answer.kind === 'undecided') {
    const isInvalid = invalidNamespaces.includes(submission.request.namespace ?? '');
    throw isInvalid ? undecidedByInput(answer.message) : new UndecidedError(answer.message);
  }

  const isCertainDenial = result.result === 'denied' && !answer.allowed;
  const unchecked = open.filter((check) => isEnforced(check, compiled)).map(({ policy }) => policy);
  const deciding = result.findings.filter(
    ({ policy, action, couldDeny }) => couldDeny || (action === 'NotChecked' && unchecked.includes(policy)),
  );
  if (deciding.length > 0 && !isCertainDenial) throw new UndecidedError(deciding.map(formatFinding).join('; '));
  return decisionOf(answer, result.findings);
}

function decisionOf(admission: Admission, findings: readonly ObjectFinding[]): Decision {
  const { verdict, patch } = combinePhases(admission);
  const { allowed, status } = verdict;
  const { object, original } = admission;
  return {
    allowed,
    message: status?.message,
    warnings: knownWarnings(verdict.warnings, findings),
    object: object && JSON.parse(stringifyJson(object)),
    ...(original && { defaulted: JSON.parse(stringifyJson(original)) }),
    patch: allowed ? JSON.parse(stringifyJson(patch)) : [],
  };
}

/** Replaces the warnings that rest on a missing fact with lines that say what to supply. */
function knownWarnings(warnings: readonly string[], findings: readonly ObjectFinding[]): readonly string[] {
  const unchecked = findings.filter(({ action }) => action === 'NotChecked');
  const isKnown = (warning: string): boolean =>
    !unchecked.some(({ policy }) => warning.includes(`ValidatingAdmissionPolicy '${policy}'`)) ||
    findings.some(({ action, message }) => action === 'Warn' && warning.endsWith(message));
  return [...warnings.filter(isKnown), ...unchecked.map(formatFinding)];
}
