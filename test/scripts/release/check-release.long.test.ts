/** `npm run release:check` notices each step of docs/maintainers/releasing.md that was left out. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { releaseProblems, versionProblems } from '../../../scripts/release/checks.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

type Files = Readonly<Record<string, string>>;

const lockFile = (inner: string): string =>
  JSON.stringify({ name: 'postern', version: '1.1.0', packages: { '': { name: 'postern', version: inner } } }, null, 2);

const READY: Files = {
  'package.json': '{"version": "1.1.0", "devDependencies": {"a": "1.0.0", "b": "1.0.0-beta.0"}}',
  'package-lock.json': lockFile('1.1.0'),
  'deploy/chart/Chart.yaml': 'version: 1.1.0\n',
  'CHANGELOG.md': '## 1.1.0 - 2027-01-02\n\nStore format 7.\n',
  'test/compat/fixtures/format-7/bundle': '',
};

function git(root: string, ...args: readonly string[]): void {
  const env = { PATH: process.env['PATH'], HOME: root };
  execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], { cwd: root, env });
}

function repositoryWith(changes: Files = {}): string {
  const root = temporaryFolder('release');
  for (const [name, text] of Object.entries({ ...READY, ...changes })) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  git(root, 'init', '-q', '-b', 'main');
  git(root, 'add', '.');
  git(root, 'commit', '-qm', 'release');
  return root;
}

it('this repository has one version, and exact dependencies', () => {
  expect(versionProblems('.')).toEqual([]);
});

const FIRST_SECTION = 'begin with the section "1.1.0 - <date>" and the line "Store format 7."';

it.each([
  ['package-lock.json', lockFile('1.0.0'), 'write the version 1.1.0'],
  ['deploy/chart/Chart.yaml', 'version: 1.0.0\n', 'write the version 1.1.0'],
  ['package.json', '{"version": "1.1.0", "dependencies": {"a": "~1.0.0"}}', 'give a an exact version, not ~1.0.0'],
  ['package.json', '{"version": "1.1.0", "devDependencies": {"a": "^1.0.0"}}', 'give a an exact version, not ^1.0.0'],
  ['CHANGELOG.md', `## Unreleased\n${READY['CHANGELOG.md']}`, FIRST_SECTION],
  ['CHANGELOG.md', '## 1.1.0\n\nStore format 7.\n', FIRST_SECTION],
])('names a wrong %s', (file, text, problem) => {
  expect(releaseProblems(repositoryWith({ [file]: text }), 7)).toEqual([`${file}: ${problem}`]);
});

it('a new store format needs its heading and its fixture', () => {
  expect(releaseProblems(repositoryWith(), 8)).toEqual([
    'CHANGELOG.md: begin with the section "1.1.0 - <date>" and the line "Store format 8."',
    'test/compat/fixtures/format-8: freeze an example of the new store format',
  ]);
});

it('a release is one clean commit, with the tag of its version', () => {
  const root = repositoryWith();
  expect(releaseProblems(root, 7)).toEqual([]);
  git(root, 'tag', 'v1.1.0');
  expect(releaseProblems(root, 7, 'v1.1.0')).toEqual([]);
  expect(releaseProblems(root, 7, 'v1.2.0')).toEqual(['the tag must be v1.1.0, not v1.2.0']);
  writeFileSync(join(root, 'new'), '');
  expect(releaseProblems(root, 7)).toEqual(['commit or remove the changes in the working tree']);
  git(root, 'add', '.');
  git(root, 'commit', '-qm', 'later');
  expect(releaseProblems(root, 7)).toEqual(['v1.1.0 is the tag of another commit: choose a new version']);
});
