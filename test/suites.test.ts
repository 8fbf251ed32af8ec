import { expect, it } from 'vitest';
import { neededBuild, settingsOf, testFiles, unusedPatterns } from './suites.ts';

const FILES = testFiles('.');

it('test/suites.ts names no file that does not exist', () => {
  expect(unusedPatterns(FILES)).toEqual([]);
});

it('a file that is gone leaves its pattern unused', () => {
  const others = FILES.filter((file) => file !== 'test/cluster/equal/equal.cluster.ts');

  expect(unusedPatterns(others)).toContain('cluster/equal/equal');
});

it('only the files named `*.cluster.ts` get an API server', () => {
  const withServer = FILES.filter((file) => ['cluster', 'repeat'].includes(settingsOf(file).tier));

  expect(withServer).toEqual(FILES.filter((file) => file.endsWith('.cluster.ts')));
});

it.each([
  { build: 'nothing', files: ['test/runtime/serve/app.test.ts', 'test/runtime/serve/slow-store.long.test.ts'] },
  { build: 'workers', files: ['test/runtime/serve/app.test.ts', 'test/runtime/store/worker-store.test.ts'] },
  { build: 'everything', files: ['test/e2e/built-worker.test.ts', 'test/dist/proxy.test.ts'] },
  { build: 'everything', files: ['test/manual.long.test.ts'] },
  { build: 'everything', files: ['test/cluster/docs.cluster.ts'] },
])('a run of $files builds $build', ({ files, build }) => {
  expect(neededBuild(files)).toBe(build);
});
