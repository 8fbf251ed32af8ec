/** Remembers how large a snapshot the function can read, because each question is a billed call. */

import { MINUTE_MS, timeSince } from '#engine/values';
import { askReadLimit, type Fleet, type ReadLimit } from '#fleet/operations/for-sender.ts';

/** How long an answer of the function is used. */
const ANSWER_MS = 5 * MINUTE_MS;

/** Returns a function like `askReadLimit`. If the function does not answer, its last answer stays in use. */
export function cachedReadLimit(fleet: Fleet): () => Promise<ReadLimit | undefined> {
  let limit: ReadLimit | undefined;
  let askedAt = 0;

  return async () => {
    if (limit && timeSince(askedAt, fleet.now()) < ANSWER_MS) return limit;

    limit = (await askReadLimit(fleet)) ?? limit;
    askedAt = fleet.now();
    return limit;
  };
}
