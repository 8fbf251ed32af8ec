/**
 * How many batches of a cluster's violations one frozen instance may write ahead of its regular pace: a token bucket.
 */

/** Enough for a large deployment, and a small part of the `VIOLATION_SLOTS` of an hour. */
const BURST_WRITES = 300;
/** So many of them may go to repeated denials, which a person who tries again expects to find counted. */
const SPARE_WRITES = 30;
const MS_PER_WRITE = 20_000;

export interface WriteAllowance {
  isEmpty(): boolean;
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
