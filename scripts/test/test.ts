/**
 * `npm test`, `npm run test:long` and `npm run test:all`. The first argument is `fast`, `long` or `all`, and the others go to vitest.
 * The static checks run side by side, and then the tests, also after a check has failed. The counts come last.
 * With a filter, `npm test` runs no static check, because those take longer than a test file.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { parseCLI } from 'vitest/node';
import { testFiles } from '../../test/suites.ts';
import { printEnd, runVitest } from './run-vitest.ts';

type Check = readonly [name: string, program: string, ...args: string[]];

interface Part {
  readonly checks: readonly Check[];
  /** Tiers of test/suites.ts. */
  readonly tiers: readonly string[];
}

const FAST_CHECKS: readonly Check[] = [
  ['format, lint and import rules', 'biome', 'check', '.'],
  ['types: all', 'tsc'],
];
const LONG_CHECKS: readonly Check[] = [
  ['types: core', 'tsc', '-p', 'src/tsconfig.core.json'],
  ['types: edge', 'tsc', '-p', 'src/tsconfig.edge.json'],
  ['dead code', 'knip'],
];
const ALL_CHECKS = [...FAST_CHECKS, ...LONG_CHECKS];

function partNamed(name: string | undefined, hasFilter: boolean): Part {
  if (name === 'all') return { checks: ALL_CHECKS, tiers: ['fast', 'medium', 'long'] };
  if (name === 'long') return { checks: LONG_CHECKS, tiers: ['medium', 'long'] };
  return hasFilter ? { checks: [], tiers: ['fast', 'medium'] } : { checks: FAST_CHECKS, tiers: ['fast'] };
}

/** Resolves to the name of the check if it has failed. */
async function runCheck([name, program, ...args]: Check): Promise<string[]> {
  const started = performance.now();
  const [status] = await once(spawn(`node_modules/.bin/${program}`, args, { stdio: 'inherit' }), 'exit');

  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  console.log(`${status === 0 ? 'ok    ' : 'FAILED'}  ${name}, ${seconds} s`);
  return status === 0 ? [] : [name];
}

/** Says what `npm test` has not run. `ran` is the number of its test files. */
function printWhatIsLeft({ checks }: Part, ran: number): void {
  const countOf = (ending: string): number => testFiles('.').filter((file) => file.endsWith(ending)).length;
  const leftChecks = ALL_CHECKS.filter((check) => !checks.includes(check));
  const names = leftChecks.map(([name]) => `"${name}"`).join(', ');

  console.log(`left to \`npm run test:all\`: ${countOf('.test.ts') - ran} test files, and the checks ${names}`);
  console.log(`left to \`npm run test:cluster\`: ${countOf('.cluster.ts')} test files with a real API server`);
}

const [name, ...vitestArgs] = process.argv.slice(2);
const { filter } = parseCLI(['vitest', 'run', ...vitestArgs], { allowUnknownOptions: true });
const part = partNamed(name, filter.length > 0);

const failedChecks = (await Promise.all(part.checks.map(runCheck))).flat();
const run = runVitest('test/vitest.config.ts', [...part.tiers.map((tier) => `--project=${tier}*`), ...vitestArgs]);

if (name === 'fast') printWhatIsLeft(part, run.report.testResults?.length ?? 0);
process.exitCode = printEnd(run, failedChecks);
