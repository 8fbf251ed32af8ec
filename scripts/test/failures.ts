/** Names the failures of a vitest run, one on each line. `.ci/run` repeats these lines at its end, because a long log is often cut. */
import { relative } from 'node:path';

/** The fields that we read of vitest's JSON report. */
export interface Report {
  readonly numPassedTests?: number;
  readonly numFailedTests?: number;
  readonly numPendingTests?: number;
  readonly testResults?: readonly FileResult[];
}

interface FileResult {
  /** The absolute path of the test file. */
  readonly name: string;
  readonly status: string;
  /** The error of an import or a hook. It is empty if only tests failed. */
  readonly message: string;
  readonly assertionResults: readonly TestResult[];
}

interface TestResult {
  readonly fullName: string;
  readonly status: string;
  readonly failureMessages: readonly string[] | null;
}

/** The message of a failed comparison can hold a whole object. */
const LONGEST_MESSAGE = 300;

/** Returns a line such as `failed: test/a.test.ts > adds: expected 3 to be 4` for each failed test, and for each file that could not run. */
export function failureLines({ testResults = [] }: Report, root: string): string[] {
  return testResults
    .filter((file) => file.status === 'failed')
    .flatMap((file) => failuresIn(file, relative(root, file.name)))
    .map((failure) => `failed: ${failure}`);
}

function failuresIn(file: FileResult, path: string): string[] {
  const failedTests = file.assertionResults.filter((test) => test.status === 'failed');
  if (failedTests.length === 0) return [`${path}: ${shortened(file.message)}`];

  return failedTests.map((test) => `${path} > ${test.fullName}: ${shortened(test.failureMessages?.[0] ?? '')}`);
}

function shortened(message: string): string {
  return message.replace(/\s+/g, ' ').slice(0, LONGEST_MESSAGE);
}
