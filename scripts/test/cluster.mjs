/**
 * `npm run test:cluster`: the tests with a real API server. Without Go each file counts as one skipped test. The counts come last.
 * `--kubernetes 1.32` runs the comparisons with the API server of that version. `--build-only` builds the Go programs, and runs no test.
 */
import { testFiles } from '../../test/suites.ts';
import { printEnd, runVitest } from './run-vitest.ts';

process.env.POSTERN_TEST_QUICK_BUILD = '1';
const args = process.argv.slice(2).flatMap((arg) => (arg.startsWith('--kubernetes=') ? arg.split('=') : arg));
const flag = args.indexOf('--kubernetes');
if (flag >= 0) process.env.POSTERN_TEST_KUBERNETES = args.splice(flag, 2)[1] ?? '';

// These read the environment as they load.
const { clusterPrograms } = await import('../../test/cluster/harness/programs.ts');
const { SKIPPED, TEST_PROGRAMS } = await import('../../test/cluster/harness/setup.ts');

if (args.includes('--build-only')) {
  await clusterPrograms(console.log, TEST_PROGRAMS);
  process.exit(0);
}

const run = runVitest('test/cluster/vitest.config.ts', args);
if (run.status === SKIPPED) {
  console.log(`0 passed, 0 failed, ${testFiles('.').filter((file) => file.endsWith('.cluster.ts')).length} skipped`);
} else {
  process.exitCode = printEnd(run);
}
