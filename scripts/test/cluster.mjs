/**
 * `npm run test:cluster`: the tests with a real API server. Without Go each file counts as one skipped test. The counts come last.
 * `--kubernetes 1.32` runs the comparisons with the API server of that version. `--build-only` builds the Go programs, and runs no test.
 */
import { spawnSync } from 'node:child_process';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { importSource, root } from '../bundle-module.mjs';

process.env.POSTERN_TEST_QUICK_BUILD = '1';
const args = process.argv.slice(2).flatMap((arg) => (arg.startsWith('--kubernetes=') ? arg.split('=') : arg));
const flag = args.indexOf('--kubernetes');
if (flag >= 0) process.env.POSTERN_TEST_KUBERNETES = args.splice(flag, 2)[1] ?? '';

if (args.includes('--build-only')) {
  const { clusterPrograms } = await importSource('test/cluster/harness/programs.ts');
  const { TEST_PROGRAMS } = await importSource('test/cluster/harness/setup.ts');
  await clusterPrograms(console.log, TEST_PROGRAMS);
  process.exit(0);
}

const report = join(root, 'node_modules', '.postern-cluster-report.json');
await rm(report, { force: true });
const { status } = spawnSync(
  join(root, 'node_modules', '.bin', 'vitest'),
  [
    'run',
    '--config',
    'test/cluster/vitest.config.ts',
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${report}`,
    ...args,
  ],
  { cwd: root, stdio: 'inherit' },
);
if (status === (await importSource('test/cluster/harness/setup.ts')).SKIPPED) {
  const files = await readdir(join(root, 'test/cluster'), { recursive: true });
  console.log(`0 passed, 0 failed, ${files.filter((name) => name.endsWith('.cluster.ts')).length} skipped`);
  process.exit(0);
}
const counts = await readFile(report, 'utf8').then(JSON.parse, () => ({
  numPassedTests: 0,
  numFailedTests: 0,
  numPendingTests: 0,
}));
// A file that could not be run counts as one failure.
const failed = counts.numFailedTests || (status === 0 ? 0 : 1);
const { failureLines } = await importSource('scripts/test/failures.ts');
for (const line of failureLines(counts, root)) console.log(line);
console.log(`${counts.numPassedTests} passed, ${failed} failed, ${counts.numPendingTests} skipped`);
process.exitCode = status ?? 1;
