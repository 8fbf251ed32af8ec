/**
 * Answers a review that the instance cannot take now, because too many large ones are under way or its link is slow.
 *
 * On an HTTP error, a webhook that fails open admits the request, so a user could get a violator in by sending many
 * large objects at once. The review is denied with code 429 instead. The API server passes that on to its client with
 * `Retry-After`. Clients that use client-go, such as kubectl and Helm, try again ten times.
 */
import { headOf, reject } from '#runtime/admission';
import { errorAnswer, type ReviewAnswer } from '../decider/answer.ts';
import { denyAsExcessive } from '../decider/answer-review.ts';
import type { Instance } from '../instance.ts';
import type { Revision } from './find-revision.ts';
import { taskOf } from './review-task.ts';
import type { WebhookCall } from './webhook-call.ts';

/** A review that has found no memory, or no time on the link or in a thread. */
export interface Unfinished {
  readonly kind: 'unfinished';
  /** The first characters of its body, or all of them. */
  readonly beginning: string;
}

/** It names both causes: a review cannot know what else uses its link, such as the calls to other instances. */
const MESSAGE =
  'too many large reviews at the same time, or this one arrives too slowly: try again, ' +
  "and if it is denied on its own too, raise the webhook's `timeoutSeconds`";
/** client-go waits exactly as long as it is told. With one pause for all, a crowd would come back as a crowd. */
const LONGEST_RETRY_SECONDS = 10;

/**
 * Returns the denial of an unfinished review, and any other outcome as it is. A probe gets an HTTP 429 instead, and so
 * does a request that nothing could deny or patch: its admission does no harm.
 */
export async function shedIfUnfinished(
  { decider, now }: Instance,
  review: WebhookCall,
  { state, served }: Revision,
  outcome: ReviewAnswer | Unfinished,
): Promise<ReviewAnswer> {
  if (outcome.kind !== 'unfinished') return outcome;

  const { beginning } = outcome;
  const task = taskOf(review, state, served, now());
  const mustDeny = !task.probe && (await decider.mayEnforce(task, beginning));
  if (!mustDeny) return errorAnswer(reject(429, MESSAGE, 1));

  const retrySeconds = 1 + Math.floor(Math.random() * LONGEST_RETRY_SECONDS);
  return denyAsExcessive(headOf(beginning), reject(429, MESSAGE, retrySeconds));
}
