/** Compares the bundle in use with a shadow: another bundle that decides the same reviews without answering them. */
import type { ReviewAnswer } from '../decide/answer-review.ts';
import type { Decider, ReviewTask } from '../decide/decider.ts';
import { type LogRecord, type ReviewSubject, requestIn } from '../telemetry/log.ts';

/**
 * The record of a review that the shadow decides otherwise; `undefined` when both responses are the same, and in an
 * overload.
 */
export async function compareShadow(
  decider: Decider,
  task: ReviewTask,
  shadow: string,
  active: ReviewAnswer,
): Promise<LogRecord | undefined> {
  if (active.subject?.overloaded) return undefined;

  const other = await decider.decide({ ...task, digest: shadow });
  if (other.subject?.overloaded) return undefined;
  if (other.body === active.body && other.rejection?.message === active.rejection?.message) return undefined;

  return {
    event: 'shadow',
    cluster: task.cluster,
    phase: task.phase,
    ...requestIn(active.subject),
    active: resultText(active),
    shadow: resultText(other),
  };
}

/** `allowed`, `allowed, 2 changes, 1 warning`, `denied (Invalid)`, `undecided`. */
function resultText({ rejection, subject }: ReviewAnswer): string {
  if (rejection || subject?.undecided !== undefined) return 'undecided';
  const { allowed, reason, operations, warnings }: Partial<ReviewSubject> = subject ?? {};
  return [
    allowed ? 'allowed' : `denied (${reason ?? ''})`,
    ...(operations === undefined ? [] : [`${operations} changes`]),
    ...(warnings === undefined ? [] : [`${warnings} warnings`]),
  ].join(', ');
}
