/**
 * Runs the steps of one review, for `http/review-route.ts`. `answerPlainly` has them from top to bottom.
 *
 * On an HTTP error, a webhook that fails open admits the request. So what a user can cause is answered with a denial:
 * a body that is too large (`review-body.ts`), or too many large ones at once (`shed.ts`).
 */
import { errorAnswer } from '../decider/answer.ts';
import type { Instance } from '../instance.ts';
import { createAuthenticator } from './authenticate.ts';
import { createBodyMemory } from './body-memory.ts';
import { answerForError } from './caught-error.ts';
import { findRevision } from './find-revision.ts';
import { answerWithHeadStart, revisionForHeadStart } from './head-start.ts';
import { reachVerdict } from './reach-verdict.ts';
import { readReviewBody } from './review-body.ts';
import { taskWithBody } from './review-task.ts';
import { shedIfUnfinished } from './shed.ts';
import type { StepParts } from './step-parts.ts';
import type { InBackground, ReviewResult, WebhookCall } from './webhook-call.ts';

/** Answers a review. Never rejects. */
export type ReviewSteps = (review: WebhookCall, inBackground: InBackground) => Promise<ReviewResult>;

/** Creates the function that answers reviews. Call it once for an instance: all reviews share its memory budget. */
export function reviewSteps(instance: Instance): ReviewSteps {
  const parts: StepParts = {
    instance,
    authenticator: createAuthenticator(instance),
    memory: createBodyMemory(instance),
  };

  const answer: ReviewSteps = async (review, inBackground) => {
    const held = instance.clusters.isDue(review.cluster) ? await revisionForHeadStart(parts, review) : undefined;
    return held ? answerWithHeadStart(parts, review, held, inBackground) : answerPlainly(parts, review, inBackground);
  };

  return (review, inBackground) =>
    parts.memory.counting(review, () => answer(review, inBackground).catch((error) => answerForError(instance, error)));
}

/** Answers a review one step after the other. `head-start.ts` has the same steps, and lets some of them overlap. */
async function answerPlainly(
  { instance, authenticator, memory }: StepParts,
  review: WebhookCall,
  inBackground: InBackground,
): Promise<ReviewResult> {
  // 1. Authenticate the caller. Nothing of the body is read before that.
  const refusal = await authenticator.authenticate(review);
  if (refusal) return errorAnswer(refusal);

  // 2. Find the revision of the policies that answers the caller's webhooks.
  const revision = await findRevision(instance, review);
  if (revision.kind !== 'revision') return revision;

  const outcome = await memory.reserving(review, async () => {
    // 3. Read the body.
    const body = await readReviewBody(instance, review, memory.isCrowded);
    if (body.kind !== 'text') return body;

    // 4. Decide.
    const task = taskWithBody(instance, review, revision, body.text);
    return reachVerdict(instance, review, { revision, task, inBackground });
  });

  // 5. Respond. A review that found no memory or no time is denied, so that its client retries.
  const answer = await shedIfUnfinished(instance, review, revision, outcome);
  return { served: revision.served, ...answer };
}
