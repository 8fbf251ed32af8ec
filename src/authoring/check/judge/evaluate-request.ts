/**
 * Runs one simulated request through the engine, and turns its decisions into findings. judge-object.ts chooses the
 * requests of an object, and merges their answers.
 *
 * A *dependent* is an object that a controller would create, such as a Deployment's Pod. The *writer* is the user who
 * sends the request.
 */
import { type EvaluationError, listErrors } from '#authoring/lint';
import { combinePhases, couldMatch, decideThroughPhases, RequestError, submit } from '#authoring/simulate';
import type { DiffOperation } from '#engine/jsonpatch';
import type { AdmissionRequest, NamedRule } from '#engine/kubernetes';
import {
  type Decision,
  isDroppedWarning,
  isImageWarning,
  type Outcome,
  type Verdict,
  warningText,
} from '#engine/policy';
import { editAt, type JsonObject, stringAt, withMember } from '#engine/values';
import { isUncovered } from '../drafts/failing-containers.ts';
import { failureCauses } from '../drafts/failure-causes.ts';
import { namesToExcept } from '../drafts/violators.ts';
import type { ObjectFinding, Violator } from '../results.ts';
import { dependsOnWriter, isExceptedForSomebody } from '../stored/writers.ts';
import type { JudgeContext } from './context.ts';
import { NOT_DECODED, publishedMessage } from './error-texts.ts';
import type { PartialAdmission } from './not-checked.ts';
import { decidedOnly, type RequestFinding, skippedFinding, undecidedFindings } from './undecided-findings.ts';

/** What the policies say to one request. */
export interface RequestAnswer {
  readonly findings: readonly ObjectFinding[];
  readonly excepted?: readonly ObjectFinding[];
  readonly violators?: readonly Violator[];
  /** A line for each warning that the API server would drop. */
  readonly hints?: readonly string[];
  readonly errors?: readonly EvaluationError[];
  /** Set with `--missing-facts`. */
  readonly partial?: PartialAdmission | undefined;
  /** The object after the mutating phase, if that has changed it. */
  readonly mutated?: JsonObject | undefined;
  readonly oldObject?: JsonObject | null | undefined;
  /** The verdict can depend on which namespace the object is in. */
  readonly dependsOnNamespace?: boolean;
  /** The verdict can depend on the labels of the namespace. */
  readonly dependsOnLabels?: boolean;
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

/** Where a request comes from. */
export interface RequestOrigin {
  /** Set for a dependent: the owner for which a controller sends the request. */
  readonly creator?: JsonObject;
  /**
   * The request is made from an object of a cluster. Each binding that matches it is then either evaluated or reported
   * as undecided, whatever its action.
   */
  readonly isStored: boolean;
  /** The request has a placeholder user. A verdict that depends on the user then does not count as a violation. */
  readonly isWriterUnknown: boolean;
}

/**
 * Evaluates one request, and turns the engine's decisions into findings. `description` has the form that `submit`
 * takes, which is that of a test case: `object`, `oldObject`, `user` and so on.
 *
 * If the API server would refuse the object before any policy sees it, the answer has a `refusal` and one finding with
 * the action `Error`.
 */
export async function evaluateRequest(
  description: JsonObject,
  origin: RequestOrigin,
  context: JudgeContext,
): Promise<RequestAnswer> {
  const dependent = origin.creator && stringAt(description, 'object', 'kind');
  const dependentFields =
    dependent === undefined ? { isAboutPods: false } : { isAboutPods: dependent === 'Pod', dependent };

  // Unlike a test, a manifest cannot choose its generation. It has one if it was merged with a stored object.
  const test = editAt(description, ['object', 'metadata'], (metadata) => withMember(metadata, 'generation', undefined));

  try {
    return await evaluateSubmission(submit(test, context.kinds), origin, dependentFields, context);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const message = context.withoutDetails ? NOT_DECODED : error.message;
    return { findings: [{ policy: '', action: 'Error', message, ...dependentFields }], refusal: message };
  }
}

/**
 * Admits one request, and returns its findings, its patch and the object that would be stored. `dependentFields` says
 * whether the request is for a dependent, and becomes part of each finding.
 */
async function evaluateSubmission(
  submission: ReturnType<typeof submit>,
  { creator, isStored, isWriterUnknown }: RequestOrigin,
  dependentFields: Pick<ObjectFinding, 'isAboutPods' | 'dependent'>,
  context: JudgeContext,
): Promise<RequestAnswer> {
  const { engine, facts, watch, withoutDetails, compiled, isDraft, brokenPromises } = context;
  const { request } = submission;

  const partial = await context.admitPartly?.(submission, facts);
  const result = partial?.result ?? (await decideThroughPhases(engine, request, facts, submission));
  watch?.(result, dependentFields.dependent);

  const isWriterDependent = (decision: Decision): boolean =>
    isWriterUnknown &&
    isUncovered(decision) &&
    (dependsOnWriter(compiled, decision) || isExceptedForSomebody(compiled, decision, request));

  const findingsOf = (decisions: readonly Decision[], { undecided = [] }: Outcome): readonly RequestFinding[] => {
    // The engine turns a binding that it cannot decide, and that could not deny, into an ignored error. For plain files
    // that error is the finding. For a stored object it is replaced by `Undecided`, and with `--missing-facts` by the
    // `NotChecked` findings of `partial`.
    const gaps = isStored || partial ? undecided : [];
    const decided = decidedOnly(decisions, gaps).map((decision) =>
      toFinding(decision, withoutDetails, isWriterDependent(decision)),
    );
    return [...decided, ...(partial?.gaps ?? gaps.map(skippedFinding))];
  };

  if (result.kind === 'undecided') {
    // If `--missing-facts` has left bindings out, they are reported as not checked, and not as undecided.
    const ofRequest =
      partial && result.skipped ? partial.gaps : undecidedFindings(result, (rest) => findingsOf(rest.decisions, rest));
    const findings = ofRequest.map((finding) => ({ ...finding, ...dependentFields }));
    return { findings, partial, stored: request.object };
  }

  const outcome = combinePhases(result);
  const { patch, verdict, decisions } = outcome;
  const findings = findingsOf(decisions, result.outcome).map(
    (finding): ObjectFinding => Object.assign(finding, dependentFields),
  );

  // It is an error if a mutating policy patches the object although its variable `posternNeedsPatch` is false.
  if (patch.length > 0) {
    for (const broken of await brokenPromises(request, facts))
      findings.push({ ...broken, action: 'Error', ...dependentFields });
  }

  const stored = result.validated ?? request.object;
  const toExcept = isDraft ? decisions.filter((decision) => isUncovered(decision) && !isWriterDependent(decision)) : [];
  const isMatchedBy = (rules: readonly NamedRule[]): boolean =>
    namespaceOfRequest(request) !== '' && couldMatch(rules, request.resource.group, request.resource.resource);

  const validated = result.validated && { ...request, object: result.validated };
  const excepted = (validated && (await context.findExcepted?.(validated, facts))) ?? [];

  return {
    excepted: excepted.map((failure) => ({ ...failure, action: 'Excepted', ...dependentFields })),
    findings: [...findings, ...imageFindings(verdict).map((finding) => ({ ...finding, ...dependentFields }))],
    violators: isDraft ? await findViolators(toExcept, { request, stored: stored ?? null, creator }, context) : [],
    hints: droppedWarningHints(decisions),
    errors: listErrors(outcome),
    partial,
    mutated: patch.length > 0 ? result.mutated?.object : undefined,
    oldObject: request.oldObject,
    dependsOnNamespace: isMatchedBy(context.namespaceSensitiveRules),
    dependsOnLabels: isMatchedBy(context.labelSensitiveRules),
    stored,
    patch: result.allowed ? patch : [],
    dependent: dependentFields.dependent,
  };
}

/**
 * Turns a decision of the engine into a finding. With `isWriterDependent`, another user could pass the check, so the
 * decision does not count as a violation.
 */
function toFinding(decision: Decision, withoutDetails: boolean, isWriterDependent: boolean): RequestFinding {
  const { detail, ...finding } = decision;
  const message = withoutDetails ? publishedMessage(decision) : (detail ?? finding.message);

  return isWriterDependent
    ? { ...finding, action: 'DependsOnWriter', message: `depends on the writer: ${message}` }
    : { ...finding, message };
}

/**
 * Returns the namespace that the request's object is in, or `''`. The request for a Namespace has its own name in
 * `namespace`, although the object is in none.
 */
function namespaceOfRequest(request: AdmissionRequest): string {
  return request.kind.kind === 'Namespace' ? '' : (request.namespace ?? '');
}

interface EvaluatedRequest {
  readonly request: AdmissionRequest;
  /** The object that the validating phase saw. */
  readonly stored: JsonObject | null;
  readonly creator: JsonObject | undefined;
}

/** Finds what an exception has to name for each violation, by validating changed copies of the object. */
async function findViolators(
  violations: readonly Decision[],
  { request, stored, creator }: EvaluatedRequest,
  { engine, facts, compiled }: JudgeContext,
): Promise<readonly Violator[]> {
  const causesOf = failureCauses(stored, compiled, async (change) => {
    const changed = { ...request, object: change(stored), oldObject: change(request.oldObject ?? null) };
    const trial = await decideThroughPhases(engine, changed, facts, { phases: ['validate'] });
    return trial.kind === 'undecided' ? undefined : trial.outcome;
  });

  const violators: Violator[] = [];
  for (const { policy, check } of violations) {
    const failure = { policy, ...(check && { check }) };
    const causes = await causesOf(failure);
    for (const named of namesToExcept(request.object ?? request.oldObject ?? {}, creator))
      violators.push({ ...failure, namespace: namespaceOfRequest(request), ...causes, ...named });
  }
  return violators;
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
