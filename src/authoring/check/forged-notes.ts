/** A message can quote an object, whose author can make it end like the note of an exception. Such a finding must not count as excepted. */
import type { Decision } from '#engine/policy';
import { isUncovered } from './failing-containers.ts';

const NO_EXCEPTION = '(this is the message, and no exception)';

/** `withoutExceptions` decides the same request by policies that have none: a note that is still there is a part of the message. */
export async function withoutForgedNotes(
  decisions: readonly Decision[],
  withoutExceptions: () => Promise<readonly Decision[]>,
): Promise<readonly Decision[]> {
  const hasNote = (one: Decision): boolean => !one.ignored && !isUncovered(one);
  if (!decisions.some(hasNote)) return decisions;
  const plain = await withoutExceptions();
  const isForged = (one: Decision): boolean =>
    hasNote(one) && plain.some(({ policy, message }) => policy === one.policy && message === one.message);
  return decisions.map((one) => (isForged(one) ? { ...one, message: `${one.message} ${NO_EXCEPTION}` } : one));
}
