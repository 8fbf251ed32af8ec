/**
 * `npm test`, `npm run test:long` and `npm run test:all`. The first argument is `fast`, `long` or `all`, and the others go to vitest.
 * The static checks run side by side, and then the tests, also after a check has failed. The counts come last.
 * With a filter, `npm test` runs no static check, because those take longer than a test file.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parseCLI } from 'vitest/node';
import { importSource, root } from '../bundle-module.mjs';

const report = join(root, 'node_modules', '.postern-test-report.json');
const bin = (name) => join(root, 'node_modules', '.bin', name);

const [part, ...vitestArgs] = process.argv.slice(2);

const vitest = (...projects) => [
  'tests',
  bin('vitest'),
  [
    'run',
    '--config',
    'test/vitest.config.ts',
    ...projects.map((project) => `--project=${project}`),
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${report}`,
    ...vitestArgs,
  ],
];
const fastChecks = [
  ['format, lint and import rules', bin('biome'), ['check', '.']],
  ['types: all', bin('tsc'), []],
];
const longChecks = [
  ['types: core', bin('tsc'), ['-p', 'src/tsconfig.core.json']],
  ['types: edge', bin('tsc'), ['-p', 'src/tsconfig.edge.json']],
  ['dead code', bin('knip'), []],
];

const hasFilter = parseCLI(['vitest', 'run', ...vitestArgs], { allowUnknownOptions: true }).filter.length > 0;

const stages = {
  fast: hasFilter ? [[vitest('fast*', 'medium*')]] : [fastChecks, [vitest('fast*')]],
  long: [longChecks, [vitest('medium*', 'long*')]],
  all: [[...fastChecks, ...longChecks], [vitest('fast*', 'medium*', 'long*')]],
}[part];

const broken = [];

async function runStep([name, command, args]) {
  const started = performance.now();
  const [status] = await once(spawn(command, args, { cwd: root, stdio: 'inherit' }), 'exit');

  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  console.log(`${status === 0 ? 'ok    ' : 'FAILED'}  ${name}, ${seconds} s`);
  if (status !== 0) broken.push(name);
}

/** Says what `npm test` has not run. `ran` is the number of its test files. */
async function printWhatIsLeft(ran) {
  const files = await readdir(join(root, 'test'), { recursive: true });
  const countOf = (ending) => files.filter((name) => name.endsWith(ending)).length;
  const checks = [...(hasFilter ? fastChecks : []), ...longChecks].map(([name]) => `"${name}"`).join(', ');

  console.log(`left to \`npm run test:all\`: ${countOf('.test.ts') - ran} test files, and the checks ${checks}`);
  console.log(`left to \`npm run test:cluster\`: ${countOf('.cluster.ts')} test files with a real API server`);
}

await rm(report, { force: true });
for (const steps of stages) await Promise.all(steps.map(runStep));

const counts = await readFile(report, 'utf8').then(
  (text) => JSON.parse(text),
  () => ({ numPassedTests: 0, numFailedTests: 0, numPendingTests: 0, testResults: [] }),
);
// A check that is not a test, and a test file that could not be run, count as one failure each.
const others =
  broken.filter((name) => name !== 'tests').length + (broken.includes('tests') && counts.numFailedTests === 0 ? 1 : 0);
if (part === 'fast') await printWhatIsLeft(counts.testResults.length);
if (broken.length > 0) {
  const { failureLines } = await importSource('scripts/test/failures.ts');
  console.log([`failed: ${broken.join(', ')}`, ...failureLines(counts, root)].join('\n'));
}
console.log(
  `${counts.numPassedTests} passed, ${counts.numFailedTests + others} failed, ${counts.numPendingTests} skipped`,
);
process.exitCode = broken.length > 0 ? 1 : 0;
