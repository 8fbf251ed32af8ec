/**
 * Builds the `ReviewSubject`, which is what the log says of a request and its outcome, for `decider/answer-review.ts`.
 * Long texts are cut here already, because on Node the result can be copied from thread to thread.
 */
import type { AdmissionRequest } from '#engine/kubernetes';
import { type Decision, keepingNote, type Outcome } from '#engine/policy';
import { stringAt } from '#engine/values';
import { policyPatches } from '#runtime/admission';
import type { Findings } from '../decider/answer.ts';
import { messageWithCause, type PolicyWords } from './error-cause.ts';
import { cutText, type ReviewSubject } from './log.ts';
import { workloadIn } from './workload.ts';

/** Describes a request, with a resource such as `deployments.apps/scale`. Of its object, only the name is included. */
export function requestSubject(request: AdmissionRequest): ReviewSubject {
  const { uid, operation, resource, subResource, namespace, object, oldObject, dryRun } = request;
  const prefix = stringAt(object, 'metadata', 'generateName');

  // A request has no name if the API server generates one: `web-7d9f8c6b5-*` then tells at least whose Pod it is. Nor
  // has it one when a collection is deleted, but then the old object does.
  const name = request.name || stringAt(oldObject, 'metadata', 'name') || (prefix === '' ? '' : `${prefix}*`);

  const group = resource.group === '' ? '' : `.${resource.group}`;
  return {
    uid: cutText(uid),
    operation,
    resource: cutText(`${resource.resource}${group}${subResource ? `/${subResource}` : ''}`),
    ...(namespace ? { namespace: cutText(namespace) } : {}),
    ...(name ? { name: cutText(name) } : {}),
    ...(dryRun ? { dryRun } : {}),
  };
}

/** So many decisions of one review are logged and counted. */
const MAX_DECISIONS = 50;

/** Lists what each policy has decided or patched. `wordsOf` lets an error's message name its path (`error-cause.ts`). */
export function findingsOf(outcome: Outcome, wordsOf: PolicyWords | undefined): Findings {
  return {
    decisions: outcome.decisions.slice(0, MAX_DECISIONS).map((decision) => loggedDecision(decision, wordsOf)),
    patches: policyPatches(outcome),
  };
}

/**
 * Describes an outcome: the verdict, the patch, and what each policy decided. Fields that would be empty are left out.
 */
export function outcomeFields(
  request: AdmissionRequest,
  outcome: Outcome,
  { decisions: shown, patches }: Findings,
): Partial<ReviewSubject> {
  const { verdict, patch, decisions, excepted } = outcome;
  const { allowed, status, warnings } = verdict;
  const isNotable = decisions.length > 0 || patches.length > 0 || excepted !== undefined;

  return {
    allowed,
    ...(isNotable && workloadIn(request)),
    ...(status?.code === undefined ? {} : { status: status.code }),
    ...(status?.reason ? { reason: status.reason } : {}),
    ...(patch.length > 0 ? { operations: patch.length } : {}),
    ...(patches.length > 0 ? { patches } : {}),
    ...(excepted ? { excepted: oncePerPolicy(excepted) } : {}),
    ...(warnings.length > 0 ? { warnings: warnings.length } : {}),
    ...(shown.length > 0 ? { decisions: shown } : {}),
    ...(shown.length < decisions.length ? { moreDecisions: decisions.length - shown.length } : {}),
  };
}

/** Prepares a decision for the log. Its `detail` must be dropped, because that can quote the object. */
function loggedDecision(decision: Decision, wordsOf: PolicyWords | undefined): Omit<Decision, 'detail'> {
  const { detail: _, ...logged } = decision;
  return { ...logged, message: keepingNote(messageWithCause(decision, wordsOf), cutText) };
}

function oncePerPolicy(excepted: NonNullable<Outcome['excepted']>): NonNullable<ReviewSubject['excepted']> {
  return [
    ...new Map(excepted.map(({ policy, exception, expires }) => [policy, { policy, exception, expires }])).values(),
  ];
}
