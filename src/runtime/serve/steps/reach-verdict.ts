/** Decides a review whose body has been read, and adds what postern itself has to say to the verdict. */
import type { ReviewAnswer } from '../decider/answer.ts';
import type { ReviewTask } from '../decider/decider.ts';
import type { Instance } from '../instance.ts';
import type { Revision } from './find-revision.ts';
import { decideWithFreshFacts } from './fresh-facts.ts';
import { withLateFactsWarning } from './late-facts.ts';
import { hasOutdatedUrl } from './outdated-url.ts';
import { isLargeBody } from './review-body.ts';
import { logShadow } from './shadow.ts';
import type { Unfinished } from './shed.ts';
import { withSuspendedWarnings } from './suspended-warnings.ts';
import type { InBackground, WebhookCall } from './webhook-call.ts';

interface VerdictInput {
  readonly revision: Revision;
  readonly task: ReviewTask;
  readonly inBackground: InBackground;
  /** The answer of a head start, if that counts. It replaces the first decision. */
  readonly earlyAnswer?: ReviewAnswer | undefined;
}

/** Resolves to the answer, or to `Unfinished` for a large review that no thread has decided in time. */
export async function reachVerdict(
  instance: Instance,
  review: WebhookCall,
  { revision, task, inBackground, earlyAnswer }: VerdictInput,
): Promise<ReviewAnswer | Unfinished> {
  // Decide, and again if a newer snapshot can change the answer.
  const attempt = await decideWithFreshFacts(instance, review, task, earlyAnswer);
  if (attempt.answer.kind === 'postponed') return attempt.answer;
  if (foundNoThread(attempt.answer) && isLargeBody(task.text.length))
    return { kind: 'unfinished', beginning: task.text };

  // Compare with the shadow before warnings are added, or those would count as a difference. Like the suspended
  // policies, it gets the facts that the verdict has used.
  const { shadow } = revision.served;
  const leftMs = review.deadline - instance.now();
  if (shadow !== undefined && !task.probe && leftMs > 0 && !hasOutdatedUrl(revision.state, review))
    await inBackground(logShadow(instance, attempt, shadow, leftMs));

  // Add the warnings about late facts, and those of suspended policies.
  const answer = withLateFactsWarning(attempt, review.arrivedAt, instance.now());
  return task.suspensions ? withSuspendedWarnings(instance, attempt.task, answer, review.deadline) : answer;
}

/** The Node server answers 429 or 504 for a review that no thread has decided in time. */
function foundNoThread(answer: ReviewAnswer): boolean {
  return answer.kind === 'error' && [429, 504].includes(answer.rejection.code);
}
