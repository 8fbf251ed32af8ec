/**
 * The step after the decision that warns if the snapshot's facts may be out of date, and names the cause. It never
 * changes the verdict. docs/reference/differences.md states that facts are at most three seconds old, and this covers
 * two exceptions: the instance could not read the store in time, or the sender says that a source lags.
 *
 * A source that counts as old has its own message (`decider/old-facts.ts`).
 */

import { UNREADABLE_FACTS_PREFIX } from '../clusters/read-facts.ts';
import { isHttpError, type ReviewAnswer } from '../decider/answer.ts';
import type { FactsReference } from '../decider/fact-sources.ts';
import { ageText } from '../decider/old-facts.ts';
import { addWarnings } from './add-warnings.ts';
import { type Attempt, RECHECK_MS } from './fresh-facts.ts';

/**
 * A review warns if the store was last seen to have its snapshot longer than this before it arrived. A read that is
 * `RECHECK_MS` old is normal. With the margin, this is half of the three seconds, and the other half is the sender's.
 */
const LATE_READ_MS = RECHECK_MS + 500;

/**
 * Returns the answer, with a warning if this instance has not seen the store's snapshot lately, or a source lags.
 * `arrivedAt` is when the review came. Both times are in milliseconds since the epoch.
 */
export function withLateFactsWarning({ task, answer }: Attempt, arrivedAt: number, now: number): ReviewAnswer {
  const { subject, snapshotUse } = answer;
  if (!snapshotUse || snapshotUse.isEvicted) return answer;

  const text = (task.facts && lateReadText(task.facts, arrivedAt, now)) ?? snapshotUse.lag;
  if (text === undefined) return answer;

  // An error response cannot carry warnings, so the text goes into its message.
  if (isHttpError(answer))
    return { ...answer, rejection: { ...answer.rejection, message: `${answer.rejection.message}; ${text}` } };

  return {
    ...answer,
    body: addWarnings(answer.body, [`postern: ${text}`]),
    ...(subject && { subject: { ...subject, warnings: (subject.warnings ?? 0) + 1, lateFacts: text } }),
  };
}

/** Says why the facts may be out of date; `undefined` if the store had no newer snapshot shortly before the review. */
function lateReadText(facts: FactsReference, arrivedAt: number, now: number): string | undefined {
  const { seenInStoreAt } = facts;
  if (seenInStoreAt === undefined) return undefined;

  const wasClockSetBack = seenInStoreAt > now + LATE_READ_MS;
  if (!wasClockSetBack && arrivedAt - seenInStoreAt <= LATE_READ_MS) return undefined;

  const age = wasClockSetBack ? '' : ` by up to ${ageText(now - seenInStoreAt)}`;
  return `the facts may be out of date${age}, because ${explainLateFacts(facts)}`;
}

/** Words the cause for the user who sent the request. */
function explainLateFacts({ refused, failure }: FactsReference): string {
  if (failure === undefined && refused)
    return 'the store now has a snapshot with an earlier date, after a restore or from a wrong clock';

  // Cut off the provider's own message, which follows a semicolon and can name roles and hosts. Remove control
  // characters, or the API server would drop the warning.
  const [reason = 'no answer in time'] = failure?.split(';') ?? [];
  const detail = reason.replace(UNREADABLE_FACTS_PREFIX, '').replace(/\p{Cc}+/gu, ' ');
  return `the function could not read a newer snapshot from the store: ${detail}`;
}
