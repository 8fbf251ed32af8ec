/**
 * The answer to a review. Its `kind` says what the API server gets:
 *
 * | kind | HTTP | why |
 * |---|---|---|
 * | `allowed`, `denied` | 200 | the verdict of the policies |
 * | `refused` | 200, denies | there is no verdict, for a cause that is no outage, such as a size limit or a lack of memory |
 * | `partial` | 200, admits | some bindings were not decided, no other denies, and the webhook fails open |
 * | `undecided` | 500 | some were not decided, and the webhook's `failurePolicy` applies, unless `deniesWith` is set |
 * | `error` | 4xx, 5xx | the policies did not run to an end: a wrong token, no bundle, an overload |
 * | `postponed` | 429 | the API server must call again. This does not count as a review |
 *
 * An answer must be plain data, because on Node it can come from another thread.
 */
import type { Decision } from '#engine/policy';
import type { PolicyPatch, Rejection, ReviewHead } from '#runtime/admission';
import type { ReviewSubject } from '../telemetry/log.ts';
import type { Waited } from '../telemetry/waits.ts';
import type { SnapshotUse } from './snapshot-decision.ts';

export type ReviewAnswer = AnswerDetails & (EncodedReply | HttpError);

/** `body` is an encoded AdmissionReview. */
type EncodedReply =
  | { readonly kind: 'allowed' | 'denied'; readonly body: string }
  | { readonly kind: 'refused'; readonly body: string; readonly rejection: Rejection }
  | { readonly kind: 'partial'; readonly body: string; readonly undecided: string };

export interface HttpError {
  readonly kind: 'undecided' | 'error' | 'postponed';
  readonly rejection: Rejection;
  /** Set if the webhook fails open, but must not admit the request. The rejection is then sent as a denial. */
  readonly deniesWith?: ReviewHead | undefined;
}

/** What single policies have done. The texts quote nothing of the object. */
export interface Findings {
  readonly decisions: readonly Omit<Decision, 'detail'>[];
  readonly patches: readonly PolicyPatch[];
}

/** What can come with an answer of any kind. */
export interface AnswerDetails {
  /** Absent if the policies have not seen the request. */
  readonly findings?: Findings;
  /** What the log and the records say of the request. Nothing else may depend on it. */
  readonly subject?: ReviewSubject;
  /** Names of the policies that matched, if the task asks for them. */
  readonly matched?: readonly string[];
  /** The requester. Records must leave this name out, and the log has it only with `logsUsers`. */
  readonly username?: string | undefined;
  /** Set when a newer snapshot could change the answer. */
  readonly snapshotUse?: SnapshotUse;
  /** How long this decision has waited for look-ups and registries. */
  readonly waited?: Waited;
  /** Set when the `maxSteps` of the task were too few. Then only a denial by a policy holds. */
  readonly isCutShort?: true;
  /** The server was overloaded, so the policies after a denial may not have run. */
  readonly isOverloaded?: true;
}

/** Builds the answer of the kind `error`. A webhook that fails open admits the request on it. */
export function errorAnswer(rejection: Rejection): HttpError {
  return { kind: 'error', rejection };
}

/** Whether the response is an HTTP error, and no AdmissionReview. */
export function isHttpError(answer: ReviewAnswer): answer is AnswerDetails & HttpError {
  return answer.kind === 'error' || answer.kind === 'undecided' || answer.kind === 'postponed';
}

/** Whether the request is denied under any fail mode. */
export function deniesRequest({ kind }: ReviewAnswer): boolean {
  return kind === 'denied' || kind === 'refused';
}

/** Returns the status and the message of an HTTP error or a refusal. */
export function rejectionIn(answer: ReviewAnswer): Rejection | undefined {
  return answer.kind === 'refused' || isHttpError(answer) ? answer.rejection : undefined;
}
