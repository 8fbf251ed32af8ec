/**
 * Runs one simulated request through the engine, and turns its decisions into findings. judge-object.ts chooses the
 * requests of an object, and merges their answers.
 *
 * A *dependent* is an object that a controller would create, such as a Deployment's Pod. decision-findings.ts has what
 * differs for a stored object, an unknown writer and `--missing-facts`, and request-violators.ts what a draft needs.
 */
import {
  type Admission,
  combinePhases,
  couldMatch,
  type EvaluationError,
  listErrors,
  RequestError,
  type Submission,
  submit,
} from '#authoring/simulate';
import type { DiffOperation } from '#engine/jsonpatch';
import type { AdmissionRequest, NamedRule } from '#engine/kubernetes';
import {
  type Decision,
  isDroppedWarning,
  isImageWarning,
  type Outcome,
  type Undecided,
  type Verdict,
  warningText,
} from '#engine/policy';
import { editAt, type JsonObject, stringAt, withMember } from '#engine/values';
import type { ObjectFinding, Violator } from '../results.ts';
import type { JudgeContext } from './context.ts';
import { decisionFindings, findingsWithoutVerdict, type RequestOrigin } from './decision-findings.ts';
import { NOT_DECODED } from './error-texts.ts';
import { namespaceOfRequest } from './namespace-selectors.ts';
import { notCheckedFinding, type PartialAdmission } from './not-checked.ts';
import { type OpenCheck, overlaps } from './open-checks.ts';
import { findViolators } from './request-violators.ts';
import type { RequestFinding } from './undecided-findings.ts';

/** What the policies say to one request. */
export interface RequestAnswer {
  readonly findings: readonly ObjectFinding[];
  readonly excepted?: readonly ObjectFinding[];
  readonly violators?: readonly Violator[];
  /** A line for each warning that the API server would drop. */
  readonly hints?: readonly string[];
  readonly errors?: readonly EvaluationError[];
  /** The mutations that lacked a fact, and what the validations have seen without them. */
  readonly partial?: Pick<PartialAdmission, 'skippedMutations' | 'isCreation' | 'object'> | undefined;
  /** The object after the mutating phase, if that has changed it. */
  readonly mutated?: JsonObject | undefined;
  readonly oldObject?: JsonObject | null | undefined;
  /** The verdict can depend on which namespace the object is in. */
  readonly dependsOnNamespace?: boolean;
  /**
   * The object as controllers would see it. Set for a denied object too, so that one run shows all that must change.
   */
  readonly stored?: JsonObject | null | undefined;
  /** Why the API server cannot decode the object. */
  readonly refusal?: string;
  /** What mutations change. Empty if the request is denied. */
  readonly patch?: readonly DiffOperation[] | undefined;
  /** Set if the request is for an object that a controller would create. It is its kind, such as `Pod` or `Job`. */
  readonly dependent?: string | undefined;
}

/**
 * Evaluates one request, and turns the engine's decisions into findings. `description` has the form that `submit`
 * takes, which is that of a test case: `object`, `oldObject`, `user` and so on.
 *
 * If the API server would refuse the object before any policy sees it, the answer has a `refusal` and one finding with
 * the action `Error`.
 */
export function evaluateRequest(
  description: JsonObject,
  origin: RequestOrigin,
  context: JudgeContext,
): Promise<RequestAnswer> {
  // Unlike a test, a manifest cannot choose its generation. It has one if it was merged with a stored object.
  const test = editAt(description, ['object', 'metadata'], (metadata) => withMember(metadata, 'generation', undefined));
  return evaluateAsGiven(test, origin, context);
}

/** Like `evaluateRequest`, for a request that is not made from a manifest. */
export async function evaluateAsGiven(
  description: JsonObject,
  origin: RequestOrigin,
  context: JudgeContext,
): Promise<RequestAnswer> {
  const dependent = origin.creator && stringAt(description, 'object', 'kind');
  const dependentFields =
    dependent === undefined ? { isAboutPods: false } : { isAboutPods: dependent === 'Pod', dependent };

  try {
    const submission = submit(description, context.kinds);
    const { result, open, ...answer } = await evaluateSubmission(submission, origin, dependentFields, context);
    context.watch?.({
      description,
      submission,
      answer: result,
      findings: answer.findings,
      open,
      unknownNamespace: context.findUnknownNamespace?.(namespaceOfRequest(submission.request)),
      dependent,
    });
    return answer;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const message = context.withoutDetails ? NOT_DECODED : error.message;
    return { findings: [{ policy: '', action: 'Error', message, ...dependentFields }], refusal: message };
  }
}

/** Says whether a request is for a dependent. It becomes part of each finding. */
type DependentFields = Pick<ObjectFinding, 'isAboutPods' | 'dependent'>;

/** Admits one request, and returns its findings, its patch and the object that would be stored. */
async function evaluateSubmission(
  submission: Submission,
  origin: RequestOrigin,
  dependentFields: DependentFields,
  context: JudgeContext,
): Promise<RequestAnswer & { readonly result: Admission | Undecided; readonly open: readonly OpenCheck[] }> {
  const { request } = submission;
  const { dependent } = dependentFields;
  const asFindings = (found: readonly RequestFinding[]): readonly ObjectFinding[] =>
    found.map((finding) => ({ ...finding, ...dependentFields }));

  // With `--missing-facts`, the admission goes on without the bindings that lack a fact.
  const partial = await context.admitPartly?.(submission, context.facts);
  const { result, open, hints } = partial
    ? { result: partial.result, open: partial.open, hints: [] }
    : await context.admitUsually(submission, context.facts);

  const evaluated = { request, origin, partial };
  if (result.kind === 'undecided')
    return {
      result,
      open,
      findings: asFindings(findingsWithoutVerdict(result, evaluated, context)),
      hints,
      partial,
      stored: request.object,
    };

  const outcome = combinePhases(result);
  const { patch, verdict } = outcome;
  const decisions = outcome.decisions.filter((decision) => !open.some(overlaps(decision)));
  const stored = result.validated ?? request.object;
  const findings = [
    ...decisionFindings(decisions, result.outcome, evaluated, context),
    ...open.map(openFinding),
    ...(patch.length > 0 ? await lostPatchFindings(request, outcome, context) : []),
    ...imageFindings(verdict),
  ];

  return {
    result,
    open,
    findings: asFindings(findings),
    excepted: asFindings(await exceptedFindings(request, result, context)),
    violators: context.isDraft ? await findViolators(decisions, stored ?? null, evaluated, context) : [],
    hints: [...hints, ...droppedWarningHints(decisions)],
    errors: listErrors(outcome).filter((error) => !open.some(overlaps(error))),
    partial: partial ?? openMutations(open, request, stored ?? null, context),
    mutated: patch.length > 0 ? result.mutated?.object : undefined,
    oldObject: request.oldObject,
    dependsOnNamespace: isMatchedInNamespace(request, context.namespaceSensitiveRules),
    stored,
    patch: result.allowed ? patch : [],
    dependent,
  };
}

function openFinding({ policy, cause, objection, couldDeny }: OpenCheck): RequestFinding {
  return { ...notCheckedFinding(policy, cause, objection), ...(couldDeny && { couldDeny }) };
}

/** Names the mutating policies among the open checks, because their patches could repair a violation. */
function openMutations(
  open: readonly OpenCheck[],
  { operation }: AdmissionRequest,
  object: JsonObject | null,
  { compiled }: JudgeContext,
): RequestAnswer['partial'] {
  const skippedMutations = compiled.mutating
    .map(({ name }) => name)
    .filter((policy) => open.some(overlaps({ policy })));
  return { skippedMutations, isCreation: operation === 'CREATE', object };
}

/** It is an error if a mutating policy patches the object although its variable `posternNeedsPatch` is false. */
async function lostPatchFindings(
  request: AdmissionRequest,
  { changes = [] }: Outcome,
  context: JudgeContext,
): Promise<readonly RequestFinding[]> {
  const patching = changes.map(({ policy }) => policy);
  const lost = await context.findLostPatches(request, context.facts, patching);
  return lost.map((patch) => ({ ...patch, action: 'Error' }));
}

/** Lists the checks that the object passes only because of an imported PolicyException. */
async function exceptedFindings(
  request: AdmissionRequest,
  { validated }: Admission,
  { findExcepted, facts }: JudgeContext,
): Promise<readonly RequestFinding[]> {
  const failures = (validated && (await findExcepted?.({ ...request, object: validated }, facts))) ?? [];
  return failures.map((failure) => ({ ...failure, action: 'Excepted' }));
}

/** Whether the request's object is in a namespace, and one of the rules could match it. */
function isMatchedInNamespace(request: AdmissionRequest, rules: readonly NamedRule[]): boolean {
  return namespaceOfRequest(request) !== '' && couldMatch(rules, request.resource.group, request.resource.resource);
}

/** The warnings that the webhook gives for images whose registry has not answered. */
function imageFindings({ rawWarnings }: Verdict): readonly RequestFinding[] {
  return rawWarnings.filter(isImageWarning).map((message) => ({ policy: '', action: 'Warn', message }));
}

/** Returns a hint for each warning that the API server would drop. `check` prints it, but kubectl would not. */
function droppedWarningHints(decisions: readonly Decision[]): readonly string[] {
  // The message for an error in CEL has the expression, and that often spans several lines.
  const cause = 'its text has a line break or another control character. An error quotes its whole expression';
  return decisions
    .filter(
      ({ action, policy, binding = '', message }) =>
        action === 'Warn' && isDroppedWarning(warningText(policy, binding, message)),
    )
    .map(({ policy }) => `the API server drops a warning of ${policy}, so kubectl will not show it: ${cause}`);
}
