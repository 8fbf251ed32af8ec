/**
 * Answers a review that the instance cannot take now, because too many large ones are under way or its link is slow.
 *
 * On an HTTP error, a webhook that fails open admits the request, so a user could get a violator in by sending many
 * large objects at once. The review is denied with code 429 instead. The API server passes that on to its client with
 * `Retry-After`, and kubectl and Helm try again.
 */
import { headOf, reject } from '#runtime/review';
import { errorAnswer, type ReviewAnswer } from '../decide/answer.ts';
import { denyAsExcessive } from '../decide/answer-review.ts';
import type { Decider, ReviewTask } from '../decide/decider.ts';

const TOO_MANY = reject(429, 'too many large reviews at the same time, or this one arrives too slowly', 1);

/**
 * Builds the denial from `beginning`, the first characters of the review. A probe gets an HTTP 429 instead, and so does
 * a request that nothing could deny or patch: its admission does no harm.
 */
export async function shedReview(
  decider: Decider,
  task: Omit<ReviewTask, 'text' | 'budgetMs'>,
  beginning: string,
): Promise<ReviewAnswer> {
  const mustDeny = !task.probe && (await decider.mayEnforce(task, beginning));
  return mustDeny ? denyAsExcessive(headOf(beginning), TOO_MANY) : errorAnswer(TOO_MANY);
}
