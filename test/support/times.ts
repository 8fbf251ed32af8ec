/** Records where the time of a run goes. `npm run test:times` prints it. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';

/**
 * One line for each measurement, with tabs between the fields: kind, name, elapsed seconds, user CPU seconds and system CPU seconds.
 * `.ci/run` appends its steps in the same form.
 */
const TIMES_FILE = process.env['POSTERN_TEST_TIMES'] ?? 'test/times.tsv';

/** The lines of all measurements so far. */
export function recordedTimes(): string {
  return existsSync(TIMES_FILE) ? readFileSync(TIMES_FILE, 'utf8') : '';
}

/** Linux gives the times in /proc in hundredths of a second (`USER_HZ`, see proc(5)). */
const TICKS_PER_SECOND = 100;

/** Elapsed, user and system seconds of this process. On Linux they include the child processes that have ended. */
function readClocks(): number[] {
  const { user, system } = process.cpuUsage();
  const stat = existsSync('/proc/self/stat') ? readFileSync('/proc/self/stat', 'utf8') : '';
  // The fields `cutime` and `cstime`, counted from the end of the process's name, which may have spaces.
  const [childUser = 0, childSystem = 0] = stat
    .slice(stat.lastIndexOf(') ') + 2)
    .split(' ')
    .slice(13, 15)
    .map(Number);
  return [process.uptime(), user / 1e6 + childUser / TICKS_PER_SECOND, system / 1e6 + childSystem / TICKS_PER_SECOND];
}

/** Starts a measurement. The returned function ends it, and records it under a kind and a name. */
export function startTimer(): (kind: string, name: string) => void {
  const before = readClocks();
  return (kind, name) => {
    const seconds = readClocks().map((now, index) => (now - Number(before[index])).toFixed(2));
    appendFileSync(TIMES_FILE, `${[kind, name, ...seconds].join('\t')}\n`);
  };
}

/** Records the time of a build or an installation. */
export async function timedBuild<T>(name: string, build: () => Promise<T>): Promise<T> {
  const record = startTimer();
  const result = await build();
  record('build', name);
  return result;
}
