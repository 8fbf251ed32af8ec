/**
 * Runs the steps of one review, for `http/review-route.ts`. `answerInSteps` has them from top to bottom.
 *
 * On an HTTP error, a webhook that fails open admits the request. So what a user can cause is answered with a denial:
 * a body that is too large (`review-body.ts`), or too many large ones at once (`shed.ts`).
 */
import { errorAnswer } from '../decider/answer.ts';
import type { Instance } from '../instance.ts';
import { createAuthenticator } from './authenticate.ts';
import { createBodyMemory } from './body-memory.ts';
import { answerForError } from './caught-error.ts';
import { findRevision, type NoRevision, type Revision } from './find-revision.ts';
import { afterHeadStart, beginHeadStart, revisionForHeadStart } from './head-start.ts';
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

  return (review, inBackground) =>
    parts.memory.counting(review, () =>
      answerInSteps(parts, review, inBackground).catch((error) => answerForError(instance, error)),
    );
}

/** With a head start (`head-start.ts`), step 3 does not wait for the first two. They can still end the review. */
async function answerInSteps(parts: StepParts, review: WebhookCall, inBackground: InBackground): Promise<ReviewResult> {
  const { instance, memory } = parts;
  const held = instance.clusters.isDue(review.cluster) ? await revisionForHeadStart(parts, review) : undefined;

  // 1. Authenticate the caller. 2. Find the revision of the policies that answers the caller's webhooks.
  const finding = authenticateAndFind(parts, review).catch((error) => answerForError(instance, error));

  // No body is read for a caller whom neither the held revision nor the store accepts.
  const accepted = held ?? (await finding);
  if (accepted.kind !== 'revision') return accepted;

  const outcome = await memory.reserving(review, async () => {
    // 3. Read the body.
    const body = await readReviewBody(instance, review, memory.isCrowded);
    if (body.kind !== 'text') return body;

    // 4. Decide.
    const headStart = held && beginHeadStart(instance.decider, taskWithBody(instance, review, held, body.text));
    const revision = await finding;
    if (revision.kind !== 'revision') return revision;

    const task = taskWithBody(instance, review, revision, body.text, headStart?.task.images);
    const early = headStart && (await afterHeadStart(instance, review, headStart, task));
    return reachVerdict(instance, review, { revision, task, inBackground, ...early });
  });

  // 5. Respond. A review that found no memory or no time is denied, so that its client retries.
  const revision = await finding;
  if (revision.kind !== 'revision') return revision;

  const answer = await shedIfUnfinished(instance, review, revision, outcome);
  return { served: revision.served, ...answer };
}

async function authenticateAndFind(
  { instance, authenticator }: StepParts,
  review: WebhookCall,
): Promise<Revision | NoRevision> {
  const refusal = await authenticator.authenticate(review);
  return refusal ? errorAnswer(refusal) : findRevision(instance, review);
}
