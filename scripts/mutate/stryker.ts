/** Installs StrykerJS on first use, and runs it on a copy of the project in a temporary folder. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { TEST_PROCESS_FLAGS } from '../../test/support/short-lived-node.ts';
import type { MutantResult } from './report.ts';
import type { CountMutants } from './sample.ts';
import type { Lines } from './targets.ts';

export interface Stryker {
  readonly countMutantsByLine: CountMutants;
  /** Runs each mutant of the lines against the test files, in their order. Rejects if a test fails without a mutant. */
  run(lines: readonly Lines[], tests: readonly string[]): Promise<MutantResult[]>;
}

/** The part of the instrumenter's mutants that the count reads. */
interface FoundMutant {
  /** Its lines are counted from 0. */
  readonly location: MutantResult['location'];
  readonly status?: 'Ignored';
}

/** These mostly change the wording of messages, or code that the type checker would refuse. */
const EXCLUDED_MUTATORS = ['StringLiteral', 'ObjectLiteral', 'ArrayDeclaration', 'OptionalChaining', 'Regex'];

const SILENT_LOGGER = { debug() {}, info() {}, warn() {}, isDebugEnabled: () => false, isInfoEnabled: () => false };

export async function loadStryker(root: string): Promise<Stryker> {
  const folder = install(root);
  const entryOf = (name: string): string =>
    pathToFileURL(join(folder, 'node_modules/@stryker-mutator', name, 'dist/src/index.js')).href;

  async function countMutantsByLine(file: string): Promise<Map<number, number>> {
    const { Instrumenter } = await import(entryOf('instrumenter'));
    const source = { name: file, content: readFileSync(join(root, file), 'utf8'), mutate: true };
    const options = { plugins: null, excludedMutations: EXCLUDED_MUTATORS, ignorers: [] };
    const found: FoundMutant[] = (await new Instrumenter(SILENT_LOGGER).instrument([source], options)).mutants;

    const counts = new Map<number, number>();
    for (const { location, status } of found) {
      const line = location.start.line + 1;
      if (status !== 'Ignored' && location.end.line === location.start.line)
        counts.set(line, (counts.get(line) ?? 0) + 1);
    }
    return counts;
  }

  async function run(lines: readonly Lines[], tests: readonly string[]): Promise<MutantResult[]> {
    const { Stryker: Core } = await import(entryOf('core'));
    const tempDirName = mkdtempSync(join(tmpdir(), 'postern-mutants-'));
    process.once('exit', () => rmSync(tempDirName, { recursive: true, force: true }));
    process.env['POSTERN_MUTANT_TESTS'] = JSON.stringify(tests);

    return new Core({
      mutate: lines.map(({ file, from, to }) => `${file}:${from}-${to}`),
      mutator: { excludedMutations: EXCLUDED_MUTATORS },
      plugins: [entryOf('vitest-runner')],
      testRunner: 'vitest',
      vitest: { configFile: 'test/mutants/vitest.config.ts', related: false },
      testRunnerNodeArgs: TEST_PROCESS_FLAGS,
      tempDirName,
      ignorePatterns: ['/dist', '/site', '/coverage'],
      // Stryker would rewrite these with TypeScript's old API, which version 7 lacks.
      tsconfigFile: 'no-such-file.json',
      disableTypeChecks: false,
      ignoreStatic: true,
      // A timeout counts as a kill, so a busy machine must not cause one. Stryker ends an endless loop by a count.
      timeoutMS: 40_000,
      dryRunTimeoutMinutes: 30,
      concurrency: availableParallelism(),
      reporters: [process.stdout.isTTY ? 'progress' : 'progress-append-only'],
      allowConsoleColors: process.stdout.isTTY === true,
      logLevel: 'warn',
    }).runMutationTest();
  }

  return { countMutantsByLine, run };
}

/** Installs the packages of `stryker/` below the project's `node_modules`, where they find its vitest. Returns the folder. */
function install(root: string): string {
  const manifests = join(root, 'scripts/mutate/stryker');
  const folder = join(root, 'node_modules/.cache/postern-stryker');
  const lock = readFileSync(join(manifests, 'package-lock.json'), 'utf8');

  // The stamp is written last, so a killed installation is made again.
  const stamp = join(folder, 'installed-lock.json');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === lock) return folder;

  console.log('Installing StrykerJS');
  cpSync(manifests, folder, { recursive: true });
  const { status } = spawnSync('npm', ['ci'], { cwd: folder, stdio: 'inherit', shell: process.platform === 'win32' });
  if (status !== 0) throw new Error('npm could not install StrykerJS');

  writeFileSync(stamp, lock);
  return folder;
}
