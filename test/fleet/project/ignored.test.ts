/** Files with secrets are written where Git does not take them. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { keepOutOfGit, privatePathFor } from '#fleet/project';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const io = { env: process.env };

function projectWith({ isRepository = true, rules = '/*-webhooks.yaml' } = {}) {
  const folder = temporaryFolder('ignored');
  const git = (...args) => String(execFileSync('git', ['-C', folder, ...args]));
  mkdirSync(join(folder, 'policies'));
  writeFileSync(join(folder, '.gitignore'), rules);
  if (isRepository) git('init', '--quiet');
  return { folder, git };
}

it.each([
  ['the root', '.', {}, ''],
  ['a subfolder', 'policies', {}, ''],
  ['a subfolder, before `git init`', 'policies', { isRepository: false }, ''],
  ['a subfolder that Git ignores', 'policies', { rules: '*-webhooks.yaml' }, 'policies'],
  ["a project with the team's own rules", '.', { rules: '' }, '.postern'],
])('the webhooks of a command in %s', async (_, place, settings, expected) => {
  const { folder } = projectWith(settings);
  const workingDirectory = vi.spyOn(process, 'cwd').mockReturnValue(join(folder, place));
  onTestFinished(() => workingDirectory.mockRestore());

  const file = await privatePathFor('prod-webhooks.yaml', { folder }, io);

  expect(relative(folder, resolve(file))).toBe(join(expected, 'prod-webhooks.yaml'));
});

it('a file that is kept out of Git leaves nothing to commit, and a tracked one is refused', async () => {
  const { folder, git } = projectWith();
  const file = join(folder, 'policies/secret');

  await keepOutOfGit(file, io);
  writeFileSync(file, 'token');
  expect(git('status', '--short', 'policies')).toBe('');

  git('add', '--force', file);
  await expect(keepOutOfGit(file, io)).rejects.toThrow('Git tracks it');
});
