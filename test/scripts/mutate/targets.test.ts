import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { changedLines, linesOfPaths } from '../../../scripts/mutate/targets.ts';
import { projectWith, writeFiles } from '../project.ts';

const FILES = { 'src/a.ts': '1\n2\n3\n4\n5\n', 'src/b/c.ts': '1\n', 'src/b/types.d.ts': '', 'notes/a.txt': '' };
const asText = (lines) => lines.map(({ file, from, to }) => `${file}:${from}-${to}`);

it.each([
  { path: 'src', lines: ['src/a.ts:1-6', 'src/b/c.ts:1-2'] },
  { path: './src/b/', lines: ['src/b/c.ts:1-2'] },
  { path: 'src/a.ts:3', lines: ['src/a.ts:3-3'] },
  { path: 'src/a.ts:2-4', lines: ['src/a.ts:2-4'] },
])('$path names $lines', ({ path, lines }) => {
  expect(asText(linesOfPaths(projectWith(FILES), [path]))).toEqual(lines);
});

it.each([
  { path: 'src/mistyped.ts', error: 'src/mistyped.ts does not exist' },
  { path: 'notes', error: 'notes is not a TypeScript file of src/' },
])('$path is refused by name', ({ path, error }) => {
  expect(() => linesOfPaths(projectWith(FILES), [path])).toThrow(error);
});

it('the changed lines are the edited ones and those of new files, within the named paths', () => {
  const root = projectWith(FILES);
  const git = (...args) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], { cwd: root });
  git('init', '--quiet');
  git('add', '.');
  git('commit', '--quiet', '--no-gpg-sign', '--message=first');
  writeFiles(root, { 'src/a.ts': '2\nthree\n3.5\n4\n5\nsix\n', 'src/new.ts': '1\n' });

  const changedIn = (path, commit = 'HEAD') => asText(changedLines(root, commit, linesOfPaths(root, [path])));
  expect(changedIn('src')).toEqual(['src/a.ts:2-3', 'src/a.ts:6-6', 'src/new.ts:1-2']);
  expect(changedIn('src/a.ts:3-5')).toEqual(['src/a.ts:3-3']);
  expect(() => changedIn('src', 'mistyped')).toThrow('--since needs Git and a commit of this clone');
});
