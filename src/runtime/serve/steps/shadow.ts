/**
 * Compares a review's answer with that of the shadow: a bundle of new policies that decides the same reviews, but is
 * not enforced (`postern sync --shadow`). It runs after the real decision, and a difference only goes to the log.
 */
import { plural } from '#engine/values';
import { PATCHES_ANNOTATION } from '#runtime/admission';
import { isHttpError, type ReviewAnswer, rejectionIn } from '../decider/answer.ts';
import type { Decider, ReviewTask } from '../decider/decider.ts';
import type { Instance } from '../instance.ts';
import { type LogRecord, type ReviewSubject, requestIn, stackOf } from '../telemetry/log.ts';

/** The time limit for the shadow. Where nothing can run after a response, the response waits for it. */
const LONGEST_SHADOW_MS = 1_000;

/** Logs where the bundle whose digest is `shadow` decides a task otherwise, within `leftMs`. Never rejects. */
export async function logShadow(
  { decider, log }: Instance,
  { task, answer }: { readonly task: ReviewTask; readonly answer: ReviewAnswer },
  shadow: string,
  leftMs: number,
): Promise<void> {
  try {
    const budgetMs = Math.min(LONGEST_SHADOW_MS, leftMs);
    const difference = await compareShadow(decider, { ...task, budgetMs }, shadow, answer);
    if (difference) log(difference);
  } catch (error) {
    log({ event: 'error', message: stackOf(error) });
  }
}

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
  if (active.isOverloaded) return undefined;

  const shadowAnswer = await decider.decide({ ...task, digest: shadow });
  if (shadowAnswer.isOverloaded || isSameResponse(active, shadowAnswer)) return undefined;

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
  if (rejectionIn(active)?.message !== rejectionIn(shadowAnswer)?.message) return false;
  if (isHttpError(active) || isHttpError(shadowAnswer)) return isHttpError(active) && isHttpError(shadowAnswer);

  if (active.body === shadowAnswer.body) return true;
  if (!active.findings?.patches.length || !shadowAnswer.findings?.patches.length) return false;

  const withoutNames = (body: string): string =>
    JSON.stringify(JSON.parse(body, (key, value: unknown) => (key === PATCHES_ANNOTATION ? undefined : value)));
  return withoutNames(active.body) === withoutNames(shadowAnswer.body);
}

/** Sums up an answer for the log: `allowed`, `allowed, 2 changes, 3 warnings`, `denied (Invalid)` or `undecided`. */
function resultText({ kind, subject }: ReviewAnswer): string {
  if (kind !== 'allowed' && kind !== 'denied') return 'undecided';
  const { reason, operations, warnings }: Partial<ReviewSubject> = subject ?? {};

  const parts = [kind === 'allowed' ? 'allowed' : `denied (${reason ?? ''})`];
  if (operations !== undefined) parts.push(plural(operations, 'change'));
  if (warnings !== undefined) parts.push(plural(warnings, 'warning'));
  return parts.join(', ');
}
