/**
 * Answers one review: decodes the AdmissionReview, runs the policies, encodes the response, and collects what the log
 * says of it. `decider.ts` calls this with the cluster's engine (its loaded policies) and its sources of facts.
 *
 * A decision ends in one of three ways:
 *
 * - An outcome, which admits or denies the request.
 * - Undecided for a cause other than an outage, such as a size limit (`isDenial`). That is sent as a denial.
 * - Undecided for any other cause, such as a missing fact. The webhook's fail mode applies (`answerUndecided`).
 */

import type { AdmissionRequest } from '#engine/kubernetes';
import type { DecisionRecord, Facts, Needs, Outcome, Phase, Undecided } from '#engine/policy';
import type { Work } from '#engine/values';
import { decisionsOfCall, isSpared, type Pair } from '#engine/webhook';
import type { Engine } from '#runtime/admission';
import {
  type DenialContext,
  decide,
  decodeReview,
  type EvaluationInput,
  encodeDenial,
  encodeReview,
  explainedDenial,
  type FinalOutcome,
  headOf,
  isDenial,
  PATCHES_ANNOTATION,
  quietWarnings,
  type Rejection,
  type Review,
  type ReviewHead,
  reject,
  sortedWarnings,
} from '#runtime/admission';
import type { FactSource, ImageSource } from '#runtime/facts';
import type { PolicyWords } from '../telemetry/error-cause.ts';
import { cutText, type ReviewSubject } from '../telemetry/log.ts';
import { findingsOf, outcomeFields, requestSubject } from '../telemetry/review-subject.ts';
import { workloadIn } from '../telemetry/workload.ts';
import { errorAnswer, type Findings, type ReviewAnswer } from './answer.ts';
import { decideAsGuard, type GuardCall } from './guard-call.ts';
import { admitUndecided, type RoutingScopes, restoresPermissions } from './repair.ts';
import type { SnapshotDecision } from './snapshot-decision.ts';

/** All that is needed to answer one review. */
export interface AnswerInput {
  readonly engine: Engine;
  readonly phase: Phase;
  /** The body of the request. */
  readonly text: string;
  /** Limits the steps and the time of the evaluation. */
  readonly work: Work;
  readonly source?: FactSource;
  readonly images?: ImageSource | undefined;
  /** The cluster's routings, which show the permissions that its facts need. */
  readonly routings?: RoutingScopes | undefined;
  /** Decides in place of `source`, for a cluster with snapshots. */
  readonly bySnapshot?: ((question: EvaluationInput) => Promise<SnapshotDecision>) | undefined;
  /** What the API server's authorizers have answered before this call. */
  readonly carriedAccess?: ((request: AdmissionRequest) => Facts['access']) | undefined;
  /** Called with the facts that the engine lacks, before they are fetched. It may throw to end the decision. */
  readonly onNeeds?: (needs: Needs) => void;
  /** Whether the answer must name the policies that matched. */
  readonly listsMatches?: boolean;
  /** Whether the API server admits the request when the call fails. */
  readonly failsOpen?: boolean;
  /** Whether a webhook that fails closed follows the call, for the mutations with `failurePolicy: Fail`. */
  readonly isGuarded?: boolean | undefined;
  /** Set if the call is that webhook's. */
  readonly guardCall?: GuardCall | undefined;
  /** Set if two webhooks, a closed and an open one, can get this request. Each then logs only its own decisions. */
  readonly pair?: Pair | undefined;
  /** Hashes the engine's policies. `pair` is ignored unless it was made for policies with this hash. */
  readonly fingerprint?: () => string;
  /** Lets a denial list its other reasons and its help. If absent, a denial has only the API server's message. */
  readonly denialContext?: (request: AdmissionRequest) => DenialContext;
  /** Lets the log name the path of an error. */
  readonly policyWords?: PolicyWords;
}

const NO_FINDINGS: Findings = { decisions: [], patches: [] };

/**
 * Builds the denial of a review that is too large or too complex. An error would be left to the webhook's
 * `failurePolicy`: with `Ignore`, users could get anything admitted by making it large. Without `head`, no response can
 * be encoded, and there is only the rejection.
 */
export function denyAsExcessive(head: ReviewHead | undefined, rejection: Rejection): ReviewAnswer {
  return head ? { kind: 'refused', rejection, body: encodeDenial(head, rejection) } : errorAnswer(rejection);
}

/** Decodes a review, decides it, and encodes the answer. A body that is not a valid review gives a rejection. */
export async function answerReview(input: AnswerInput): Promise<ReviewAnswer> {
  const { text, engine, phase, work, source, images, onNeeds, bySnapshot, carriedAccess, guardCall } = input;
  const review = decodeReview(text);
  if (review.kind === 'rejection')
    return review.code === 413 ? denyAsExcessive(headOf(text), review) : errorAnswer(review);

  const { request } = review;
  const requester = { username: request.userInfo.username };
  const guard = needsGuard(input, request) ? { undecided: [] } : undefined;
  const question = { engine, phase, work, source, images, onNeeds, request, guard, access: carriedAccess?.(request) };
  if (!bySnapshot) {
    const decided = guardCall ? (await decideAsGuard(question, guardCall, bySource)).result : await decide(question);
    const isRepair = input.routings && !input.failsOpen && restoresPermissions(request, 'live', input.routings);
    return Object.assign(encodeAnswer(input, review, isRepair ? admitUndecided(decided) : decided), requester);
  }

  const { result, snapshot, ...use } = await (guardCall
    ? decideAsGuard(question, guardCall, bySnapshot)
    : bySnapshot(question));
  const answer = encodeAnswer(input, review, result);
  if (snapshot && answer.subject) Object.assign(answer.subject, { snapshot });
  return Object.assign(answer, requester, use);
}

/** Whether the call must not skip a mutation with `Fail`. It may for the requests that no outage refuses. */
function needsGuard({ isGuarded, routings, bySnapshot }: AnswerInput, request: AdmissionRequest): boolean {
  if (!isGuarded || isSpared(request.userInfo.username, request.namespace)) return false;
  return !routings || !restoresPermissions(request, bySnapshot ? 'snapshot' : 'live', routings);
}

async function bySource(question: EvaluationInput): Promise<{ readonly result: FinalOutcome | Undecided }> {
  return { result: await decide(question) };
}

/** Encodes a decision as the response, and collects what the log says of it. */
function encodeAnswer(input: AnswerInput, review: Review, decided: FinalOutcome | Undecided): ReviewAnswer {
  const { listsMatches, phase } = input;
  const subject = requestSubject(review.request);

  if (decided.kind === 'undecided') {
    if (!isDenial(decided)) return answerUndecided(input, review, decided, subject);

    // This is denied under any fail mode. Only a user who has caused it also gets the warnings of the other policies.
    const { cause, message, partial } = decided;
    const head = { apiVersion: review.apiVersion, uid: review.request.uid };
    const rejection = reject(cause === 'excessive' ? 413 : 403, message);
    const warnings = cause === 'caused-by-user' && partial ? quietWarnings(sortedWarnings(partial)) : undefined;
    return {
      kind: 'refused',
      findings: NO_FINDINGS,
      rejection,
      body: encodeDenial(head, rejection, warnings),
      subject: { ...subject, ...workloadIn(review.request) },
    };
  }

  const { outcome, rounds } = decided;
  const isDeniedByValidation = phase === 'validate' && !outcome.verdict.allowed;
  const context = isDeniedByValidation ? input.denialContext?.(review.request) : undefined;
  const { findings, logFields } = describeOutcome(input, review.request, outcome);
  const verdict = withPatchesAnnotation(shownVerdict(outcome, context), findings);
  return {
    kind: verdict.allowed ? 'allowed' : 'denied',
    findings,
    body: encodeReview(review, { patch: outcome.patch, verdict }),
    subject: Object.assign(subject, logFields, { rounds }),
    ...(listsMatches ? { matched: matchedPolicies(outcome.records) } : {}),
  };
}

/** Returns what this call reports of an outcome: its findings, and its fields for the log. */
function describeOutcome(
  input: AnswerInput,
  request: AdmissionRequest,
  outcome: Outcome,
): { readonly findings: Findings; readonly logFields: Partial<ReviewSubject> } {
  const reported = withDecisionsOfThisCall(input, request, outcome);
  const findings = findingsOf(reported, input.policyWords);
  return { findings, logFields: outcomeFields(request, reported, findings) };
}

/** Adds an annotation for the API server's audit log, which says which policies made the patch. */
function withPatchesAnnotation(verdict: Outcome['verdict'], { patches }: Findings): Outcome['verdict'] {
  if (patches.length === 0) return verdict;
  return {
    ...verdict,
    auditAnnotations: { ...verdict.auditAnnotations, [PATCHES_ANNOTATION]: JSON.stringify(patches) },
  };
}

/**
 * Returns the verdict as the user sees it: a denial with its explanation, and the warnings. The reasons of a denial get
 * their room before the warnings about what is excepted.
 */
function shownVerdict(outcome: Outcome, denial: DenialContext | undefined): Outcome['verdict'] {
  if (!denial && outcome.verdict.rawWarnings.length === 0) return outcome.verdict;

  const { real, excepted } = sortedWarnings(outcome);
  const plain = { ...outcome.verdict, rawWarnings: real };
  const verdict = denial ? explainedDenial({ ...outcome, verdict: plain }, denial) : plain;
  return { ...verdict, rawWarnings: quietWarnings({ real: verdict.rawWarnings, excepted }) };
}

/**
 * Leaves out the decisions that the other call of a pair reports. With the prefilter, one request can come through both
 * a webhook that fails closed and one that fails open, and would be logged twice. The response is not affected.
 */
function withDecisionsOfThisCall(
  { pair, fingerprint, failsOpen = false }: AnswerInput,
  { userInfo: { username }, namespace }: AdmissionRequest,
  outcome: Outcome,
): Outcome {
  if (!pair) return outcome;

  // The first fingerprint takes a twentieth of a cold start, so it is made only if it makes a difference.
  const decisions = decisionsOfCall(outcome.decisions, pair, { failsOpen, username, namespace });
  if (decisions.length === outcome.decisions.length || fingerprint?.() !== pair.fingerprint) return outcome;
  return { ...outcome, decisions };
}

/** The most undecided bindings that a message names. The others are only counted. */
const MOST_NAMED = 5;

/**
 * Answers a review in which no binding denies, and some cannot be decided. That is an error 500, unless the webhook
 * fails open. An error would then admit the request anyway, so the other bindings' results are sent, with a warning.
 * If the request would miss the patch of a `Fail` mutation, the error is sent as a denial (`policy/mutating/guard.ts`).
 */
function answerUndecided(
  input: AnswerInput,
  review: Review,
  { message, skipped = [], partial, missesPatch }: Undecided,
  subject: ReviewSubject,
): ReviewAnswer {
  const undecided = cutText(describeSkipped(skipped) || message);

  if (!input.failsOpen || !partial)
    return {
      kind: 'undecided',
      findings: NO_FINDINGS,
      rejection: reject(500, undecided),
      ...(missesPatch && { deniesWith: { apiVersion: review.apiVersion, uid: review.request.uid } }),
      subject: { ...subject, ...workloadIn(review.request), undecided },
    };

  const { auditAnnotations } = partial.verdict;
  const verdict = {
    ...partial.verdict,
    rawWarnings: [`postern: ${undecided}`, ...quietWarnings(sortedWarnings(partial))],
    auditAnnotations: { ...auditAnnotations, undecided },
  };
  const { findings, logFields } = describeOutcome(input, review.request, partial);
  return {
    kind: 'partial',
    undecided,
    findings,
    body: encodeReview(review, { ...partial, verdict: withPatchesAnnotation(verdict, findings) }),
    subject: { ...subject, ...logFields, undecided },
  };
}

/** Says which bindings were not decided, and why. Empty if there are none. */
function describeSkipped(skipped: NonNullable<Undecided['skipped']>): string {
  const texts = skipped.slice(0, MOST_NAMED).map(({ policy, binding, cause }) => {
    const withBinding = binding === undefined ? '' : ` with binding '${binding}'`;
    return `policy '${policy}'${withBinding} was not decided: ${cause.message}`;
  });

  if (skipped.length > MOST_NAMED) texts.push(`${skipped.length - MOST_NAMED} more were not decided`);
  return texts.join('; ');
}

/** Returns the names of the policies that applied: those of which more than the match conditions was evaluated. */
function matchedPolicies(records: readonly DecisionRecord[]): readonly string[] {
  const names = new Set<string>();
  let lastAdded: string | undefined;

  for (const { policy, field } of records) {
    // A policy has a record for each expression, often dozens in a row. Comparing its name is the cheaper test.
    if (policy === lastAdded || field?.startsWith('spec.matchConditions')) continue;
    names.add(policy);
    lastAdded = policy;
  }
  return [...names];
}
