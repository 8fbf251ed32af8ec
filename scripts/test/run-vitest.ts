/** Runs vitest, and prints the end of a run of tests. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { recordedTimes } from '../../test/support/times.ts';
import { failureLines, type Report } from './failures.ts';
import { slowestFiles } from './times-table.ts';

export interface VitestRun {
  /** The exit code, or null after a signal. */
  readonly status: number | null;
  /** It is empty if vitest has not come as far as its report. */
  readonly report: Report;
  /** The lines that this run has added to the file of times. */
  readonly times: string;
}

export function runVitest(config: string, args: readonly string[]): VitestRun {
  const reportFile = `node_modules/.postern-report-${process.pid}.json`;
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${reportFile}`];
  const earlierTimes = recordedTimes();

  const command = ['node_modules/vitest/vitest.mjs', 'run', '--config', config, ...reporters, ...args];
  const { status } = spawnSync(process.execPath, command, { stdio: 'inherit' });

  const report = existsSync(reportFile) ? JSON.parse(readFileSync(reportFile, 'utf8')) : {};
  rmSync(reportFile, { force: true });
  return { status, report, times: recordedTimes().slice(earlierTimes.length) };
}

/**
 * Prints the slowest files, a line for each failure, and the counts, and returns the exit code. Each of `failedChecks`
 * counts as one failure, and so does a run that has failed without a failed test.
 */
export function printEnd({ status, report, times }: VitestRun, failedChecks: readonly string[] = []): number {
  const { numPassedTests = 0, numFailedTests = 0, numPendingTests = 0 } = report;
  const failedTests = status === 0 ? 0 : Math.max(numFailedTests, 1);
  const failed = failedTests + failedChecks.length;

  const lines = [
    ...slowestFiles(times),
    ...failedChecks.map((name) => `failed: ${name}`),
    ...failureLines(report, process.cwd()),
    `${numPassedTests} passed, ${failed} failed, ${numPendingTests} skipped`,
  ];
  console.log(lines.join('\n'));
  return failed === 0 ? 0 : 1;
}
