/**
 * Writes the Node server's log to standard output. A reader that is slow or gone must not hold up reviews, so lines are
 * then dropped. A later `lost-lines` record says how many were dropped for a slow one.
 */
import type { Writable } from 'node:stream';
import { type LogRecord, logLine } from '../telemetry/log.ts';

/** The most bytes that may wait for a slow reader. Further records are dropped. */
const MAX_WAITING = 4 * 1024 * 1024;

/** Creates the log. It writes the lines of one turn of the event loop together, which is much faster. */
export function createLog(output: Writable = process.stdout): (record: LogRecord) => void {
  let waiting = '';
  let lost = 0;

  const flush = (): void => {
    const text = waiting;
    waiting = '';
    if (text !== '') output.write(text);
  };
  const add = (record: LogRecord): void => {
    if (waiting === '') setImmediate(flush);
    waiting += `${logLine(record, Date.now())}\n`;
  };

  process.once('exit', flush);
  // Without a listener, the error of a closed pipe ends the process.
  output.on('error', () => undefined);

  return (record) => {
    if (output.writableLength > MAX_WAITING) {
      lost += 1;
      return;
    }

    if (lost > 0) add({ event: 'lost-lines', count: lost });
    lost = 0;
    add(record);
  };
}
