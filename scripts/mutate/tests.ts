/** Chooses the test files that have to notice the mutants. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { neededBuild } from '../../test/suites.ts';
import { filesBelow, UsageError } from './targets.ts';

/** The tests of the whole function are in `test/runtime/serve`, and they run the sources of all these folders. */
const FUNCTION_FOLDERS = ['bundle', 'facts', 'admission', 'serve'].map((name) => `test/runtime/${name}`);
const FUNCTION_SIMULATION = 'test/scenarios/function-simulation';

/**
 * Returns the test files at `paths`, or by default those of the folders that mirror the sources. It leaves out long
 * tests, and those that run `dist/`, which has no mutants.
 *
 * A mutant's run ends at the first failure, so the cheap files come first: those with a source's name, then the small ones.
 */
export function chooseTests(root: string, sources: readonly string[], paths?: readonly string[]): string[] {
  const folders = new Set(paths ?? sources.flatMap((source) => mirrorPaths(root, source)));
  const files = [...new Set([...folders].flatMap((path) => filesBelow(root, path)))].filter(
    (file) => /(?<!\.long)\.test\.ts$/.test(file) && neededBuild([file]) === 'nothing',
  );
  if (files.length === 0) throw new UsageError(`There is no fast test in ${[...folders].join(', ')}. Pass --tests.`);

  const direct = new Set(sources.map((source) => source.replace(/^src\/(.*)\.ts$/, 'test/$1.test.ts')));
  const sizeOf = (file: string): number => statSync(join(root, file)).size;
  return files.sort((a, b) => Number(direct.has(b)) - Number(direct.has(a)) || sizeOf(a) - sizeOf(b));
}

/**
 * The folder of `test/` that is nearest to a source: `test/engine/cel` for `src/engine/cel/plan/calls.ts`, if it has no
 * `plan`. The tests directly in the folders above it count too, because each exercises several subfolders.
 */
function mirrorPaths(root: string, source: string): readonly string[] {
  let folder = posix.dirname(source).replace(/^src/, 'test');
  if (FUNCTION_FOLDERS.some((name) => `${folder}/`.startsWith(`${name}/`)))
    return [...FUNCTION_FOLDERS, FUNCTION_SIMULATION];

  while (!existsSync(join(root, folder))) folder = posix.dirname(folder);
  return [folder, ...testsAbove(root, folder)];
}

/** The test files directly in the folders above `folder`, without those of `test/` itself. */
function testsAbove(root: string, folder: string): string[] {
  const parent = posix.dirname(folder);
  if (!parent.startsWith('test/')) return [];

  const names = readdirSync(join(root, parent)).filter((name) => name.endsWith('.test.ts'));
  return [...names.map((name) => `${parent}/${name}`), ...testsAbove(root, parent)];
}
