/** `npm run mutate`: plants small faults in a copy of the sources, and lists those that no test notices. */
import { parseArgs } from 'node:util';
import { formatReport } from './report.ts';
import { drawSample } from './sample.ts';
import { loadStryker } from './stryker.ts';
import { changedLines, type Lines, linesOfPaths, UsageError } from './targets.ts';
import { chooseTests } from './tests.ts';

const USAGE = `Usage: npm run mutate -- [<file, file:from-to or folder>...] [options]

  --since <commit>   only the lines that differ from this commit, also those that are not committed
  --sample <count>   only random lines, with at least this many mutants
  --seed <number>    which random lines (default: 1)
  --tests <path>     a test file or folder to use, instead of the folder that mirrors the source; can be repeated`;

const OPTIONS = {
  since: { type: 'string' },
  sample: { type: 'string' },
  seed: { type: 'string', default: '1' },
  tests: { type: 'string', multiple: true },
  help: { type: 'boolean' },
} as const;

async function mutate(root: string, args: string[]): Promise<string> {
  const { values, positionals } = parseArgs({ args, options: OPTIONS, allowPositionals: true });
  if (values.help) return USAGE;
  if (positionals.length === 0 && values.since === undefined && values.sample === undefined)
    throw new UsageError('Name the sources to mutate, or pass --since or --sample.');

  const count = values.sample === undefined ? undefined : wholeNumber('--sample', values.sample);
  const seed = wholeNumber('--seed', values.seed);
  const named = linesOfPaths(root, positionals.length > 0 ? positionals : ['src']);
  const candidates = values.since === undefined ? named : changedLines(root, values.since, named);

  const stryker = await loadStryker(root);
  const lines: readonly Lines[] =
    count === undefined ? candidates : await drawSample(candidates, { count, seed }, stryker.countMutantsByLine);
  if (lines.length === 0) return 'There is no line to mutate.';

  const sources = [...new Set(lines.map(({ file }) => file))];
  return formatReport(root, await stryker.run(lines, chooseTests(root, sources, values.tests)));
}

function wholeNumber(flag: string, text: string): number {
  if (!/^\d+$/.test(text)) throw new UsageError(`${flag} takes a whole number, and got "${text}".`);
  return Number(text);
}

function isUsageError(error: unknown): boolean {
  return error instanceof UsageError || String((error as { code?: unknown }).code).startsWith('ERR_PARSE_ARGS');
}

try {
  console.log(await mutate(process.cwd(), process.argv.slice(2)));
} catch (error) {
  const { message } = error as Error;
  console.error(isUsageError(error) ? `${message}\n\n${USAGE}` : `The mutants were not checked: ${message}`);
  process.exitCode = isUsageError(error) ? 2 : 3;
}
