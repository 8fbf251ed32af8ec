/**
 * Compares a review's answer with that of the shadow: a bundle of new policies that decides the same reviews, but is
 * not enforced (`postern sync --shadow`). It runs after the real decision, and a difference only goes to the log.
 */
import { PATCHES_ANNOTATION } from '#runtime/review';
import type { ReviewAnswer } from '../decide/answer-review.ts';
import type { Decider, ReviewTask } from '../decide/decider.ts';
import { type LogRecord, type ReviewSubject, requestIn } from '../telemetry/log.ts';

/**
 * Decides a review again with the bundle whose digest is `shadow`, and returns a log record if that differs from the
 * `active` answer. Returns `undefined` when both responses are the same. It does so too in an overload, where a
 * decision stops at the first denial and cannot be compared.
 */
export async function compareShadow(
  decider: Decider,
  task: ReviewTask,
  shadow: string,
  active: ReviewAnswer,
): Promise<LogRecord | undefined> {
  if (active.subject?.overloaded) return undefined;

  const shadowAnswer = await decider.decide({ ...task, digest: shadow });
  if (shadowAnswer.subject?.overloaded) return undefined;
  if (isSameResponse(active, shadowAnswer) && shadowAnswer.rejection?.message === active.rejection?.message)
    return undefined;

  return {
    event: 'shadow',
    cluster: task.cluster,
    phase: task.phase,
    ...requestIn(active.subject),
    active: resultText(active),
    shadow: resultText(shadowAnswer),
  };
}

/** Whether two responses are equal. The same patch from a policy with another name does not count as a difference. */
function isSameResponse(active: ReviewAnswer, shadowAnswer: ReviewAnswer): boolean {
  if (active.body === shadowAnswer.body) return true;
  if (!active.subject?.patches || !shadowAnswer.subject?.patches) return false;

  const withoutNames = ({ body = '{}' }: ReviewAnswer): string =>
    JSON.stringify(JSON.parse(body, (key, value: unknown) => (key === PATCHES_ANNOTATION ? undefined : value)));
  return withoutNames(active) === withoutNames(shadowAnswer);
}

/** Sums up an answer for the log: `allowed`, `allowed, 2 changes, 3 warnings`, `denied (Invalid)` or `undecided`. */
function resultText({ rejection, subject }: ReviewAnswer): string {
  if (rejection || subject?.undecided !== undefined) return 'undecided';
  const { allowed, reason, operations, warnings }: Partial<ReviewSubject> = subject ?? {};

  const parts = [allowed ? 'allowed' : `denied (${reason ?? ''})`];
  if (operations !== undefined) parts.push(operations === 1 ? '1 change' : `${operations} changes`);
  if (warnings !== undefined) parts.push(warnings === 1 ? '1 warning' : `${warnings} warnings`);
  return parts.join(', ');
}
