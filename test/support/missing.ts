/** What happens to tests whose program is missing. */
import { spawnSync } from 'node:child_process';

/** Says why the caller's tests are skipped. `.ci/run` sets `POSTERN_TEST_NO_SKIP`, and then this throws: CI must not pass by skipping. */
export function missing(what: string): undefined {
  if (process.env['POSTERN_TEST_NO_SKIP']) throw new Error(`these tests need ${what}`);
  console.warn(`skipped: the tests that need ${what}`);
  return undefined;
}

/** The name of a program that is on the path, or the result of `missing`. */
export function onPath(program: string): string | undefined {
  const { status } = spawnSync('sh', ['-c', 'command -v "$0"', program]);
  return status === 0 ? program : missing(`${program} on the path`);
}
