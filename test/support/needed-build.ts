/** Which part of `dist/` each test file needs. A file without a row gets none, and fails if it needs one. */
import picomatch from 'picomatch';

export type Build = 'nothing' | 'workers' | 'everything';

/** The first row that matches a file counts. */
const NEEDS: readonly (readonly [pattern: string, Build])[] = [
  ['test/{e2e/built-worker,runtime/store/worker-store}.test.ts', 'workers'],
  ['test/{compiler,engine,runtime,snapshots}/**', 'nothing'],
  ['test/scenarios/{facts,function}-simulation/**', 'nothing'],
  ['test/**/*.{long.test,cluster}.ts', 'everything'],
  [
    'test/{dist/*,apps/cli/{editor/lsp,outside-files},apps/console/play,authoring/check/judge/threads}.test.ts',
    'everything',
  ],
];

/** The smallest build that serves all of these test files, which are given by their paths from the project's root. */
export function neededBuild(files: readonly string[]): Build {
  const needs = new Set(files.map((file) => NEEDS.find(([pattern]) => picomatch.isMatch(file, pattern))?.[1]));

  if (needs.has('everything')) return 'everything';
  return needs.has('workers') ? 'workers' : 'nothing';
}
