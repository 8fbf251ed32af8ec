/**
 * Limits the extra writes of one cluster's violations, for `violation-log.ts`. A platform that freezes instances, such
 * as Lambda, may never run one again, so there a new record is written before the response and not with the next
 * regular batch. This token bucket bounds how often that happens.
 */

/** The size of the bucket: enough for a large deployment, and a small part of the `VIOLATION_SLOTS` of an hour. */
const BURST_WRITES = 300;
/**
 * Repeated denials may write only while at most so many tokens are spent. A person who tries again expects to find that
 * counted, but the rest of the bucket is for new records.
 */
const SPARE_WRITES = 30;
/** The bucket regains one write in this time. */
const MS_PER_WRITE = 20_000;

export interface WriteAllowance {
  isEmpty(): boolean;
  /** Whether a repeated denial may be written at once. */
  hasSpare(): boolean;
  /** Uses up one write, if one is left. */
  spend(): void;
}

/** `now` gives milliseconds. */
export function createWriteAllowance(now: () => number): WriteAllowance {
  /** When the bucket will be full again. Each write moves that `MS_PER_WRITE` further into the future. */
  let fullAt = Number.NEGATIVE_INFINITY;
  const isEmpty = (): boolean => fullAt - now() > (BURST_WRITES - 1) * MS_PER_WRITE;

  return {
    isEmpty,
    hasSpare: () => fullAt - now() <= SPARE_WRITES * MS_PER_WRITE,
    spend() {
      if (!isEmpty()) fullAt = Math.max(fullAt, now()) + MS_PER_WRITE;
    },
  };
}
