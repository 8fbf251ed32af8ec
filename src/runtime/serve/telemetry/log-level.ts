/**
 * Filters the log by level, because on serverless platforms a line for each review is a large part of the bill. Only
 * `review` records are filtered. All other events are always written.
 */
import type { LogRecord } from './log.ts';

/**
 * The levels, from the most verbose to the least. `filterLog` relies on this order.
 *
 * - `info`: all reviews.
 * - `warn`: all but those that were admitted without a warning, a policy's objection or a long wait.
 * - `error`: only undecided and invalid reviews.
 */
export const LOG_LEVELS = ['info', 'warn', 'error'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

export type Log = (record: LogRecord) => void;

/**
 * Wraps `write`, so that it gets the records of `level` or above. Of the others it gets a random share, `sample`, from
 * 0 to 1. Those have that share in `sampled`, so that a reader can estimate the total.
 */
export function filterLog(write: Log, level: LogLevel, sample: number): Log {
  const least = LOG_LEVELS.indexOf(level);
  return (record) => {
    if (record.event !== 'review' || LOG_LEVELS.indexOf(reviewLogLevel(record)) >= least) write(record);
    else if (Math.random() < sample) write({ ...record, sampled: sample });
  };
}

/** A review that has waited this long in all is a `warn`. It is well above a new instance's first read of the store. */
const LONG_WAIT_SECONDS = 0.5;

function reviewLogLevel({ result, warnings, decisions, waited }: Extract<LogRecord, { event: 'review' }>): LogLevel {
  if (result !== 'allowed') return result === 'denied' ? 'warn' : 'error';

  const isSlow = waited && Object.values(waited).reduce((sum, seconds) => sum + seconds, 0) >= LONG_WAIT_SECONDS;
  return warnings || decisions || isSlow ? 'warn' : 'info';
}
