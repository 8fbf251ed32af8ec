/**
 * Turns the engine's decisions about one request into findings. Two things vary with the request: how a binding is
 * reported that could not be decided, and whether a verdict that depends on the *writer*, its user, is a violation.
 */
import type { AdmissionRequest } from '#engine/kubernetes';
import type { Decision, Outcome, Undecided } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { isUncovered } from '../drafts/failing-containers.ts';
import { dependsOnWriter, isExceptedForSomebody } from '../stored/writers.ts';
import type { JudgeContext } from './context.ts';
import { publishedMessage } from './error-texts.ts';
import type { PartialAdmission } from './not-checked.ts';
import { decidedOnly, type RequestFinding, skippedFinding, undecidedFindings } from './undecided-findings.ts';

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

export interface EvaluatedRequest {
  readonly request: AdmissionRequest;
  readonly origin: RequestOrigin;
  /** Set with `--missing-facts`. */
  readonly partial: PartialAdmission | undefined;
}

/** Builds the findings of a request that has a verdict. */
export function decisionFindings(
  decisions: readonly Decision[],
  { undecided = [] }: Outcome,
  evaluated: EvaluatedRequest,
  context: JudgeContext,
): readonly RequestFinding[] {
  const { origin, partial } = evaluated;
  const toFindings = (some: readonly Decision[]): readonly RequestFinding[] =>
    some.map((decision) => toFinding(decision, evaluated, context));

  // The engine turns a binding that it cannot decide, and that could not deny, into an ignored error. With
  // `--missing-facts` that is replaced by `NotChecked`, and for a stored object by `Undecided`. For a file it stays.
  if (partial) return [...toFindings(decidedOnly(decisions, undecided)), ...partial.gaps];
  if (origin.isStored) return [...toFindings(decidedOnly(decisions, undecided)), ...undecided.map(skippedFinding)];
  return toFindings(decisions);
}

/** Builds the findings of a request that the engine could not decide. */
export function findingsWithoutVerdict(
  result: Undecided,
  evaluated: EvaluatedRequest,
  context: JudgeContext,
): readonly RequestFinding[] {
  // If `--missing-facts` has left bindings out, they are reported as not checked, and not as undecided.
  if (evaluated.partial && result.skipped) return evaluated.partial.gaps;
  return undecidedFindings(result, (rest) => decisionFindings(rest.decisions, rest, evaluated, context));
}

/** Whether the request has a placeholder user, and the real user could pass the check that has failed. */
export function isWriterDependent(
  decision: Decision,
  { request, origin }: EvaluatedRequest,
  { compiled }: JudgeContext,
): boolean {
  if (!origin.isWriterUnknown || !isUncovered(decision)) return false;
  return dependsOnWriter(compiled, decision) || isExceptedForSomebody(compiled, decision, request);
}

function toFinding(decision: Decision, evaluated: EvaluatedRequest, context: JudgeContext): RequestFinding {
  const { detail, ...finding } = decision;
  const message = context.withoutDetails ? publishedMessage(decision) : (detail ?? finding.message);

  return isWriterDependent(decision, evaluated, context)
    ? { ...finding, action: 'DependsOnWriter', message: `depends on the writer: ${message}` }
    : { ...finding, message };
}
