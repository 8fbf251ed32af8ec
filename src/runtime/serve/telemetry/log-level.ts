/** Which records are written. On serverless platforms, a line for each review is a large part of the bill. */
import type { LogRecord } from './log.ts';

/**
 * `info`: everything. `warn`: no reviews that were admitted without objection or a long wait. `error`: of the reviews,
 * only undecided and invalid ones.
 */
export const LOG_LEVELS = ['info', 'warn', 'error'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

export type Log = (record: LogRecord) => void;

/** Writes the records of a level, and a random share of the others, from 0 to 1. Those say the share in `sampled`. */
export function filterLog(write: Log, level: LogLevel, sample: number): Log {
  const least = LOG_LEVELS.indexOf(level);
  return (record) => {
    if (record.event !== 'review' || LOG_LEVELS.indexOf(reviewLogLevel(record)) >= least) write(record);
    else if (Math.random() < sample) write({ ...record, sampled: sample });
  };
}

/** Well above the read of the store that a new instance begins with. */
const LONG_WAIT_SECONDS = 0.5;

function reviewLogLevel({ result, warnings, decisions, waited }: Extract<LogRecord, { event: 'review' }>): LogLevel {
  if (result !== 'allowed') return result === 'denied' ? 'warn' : 'error';

  const isSlow = waited && Object.values(waited).reduce((sum, seconds) => sum + seconds, 0) >= LONG_WAIT_SECONDS;
  return warnings || decisions || isSlow ? 'warn' : 'info';
}
