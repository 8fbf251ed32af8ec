/** A submodule below the policy paths must be checked out. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { requireSubmodules } from '#fleet/project';
import { testIo } from '../../support/fake-io.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** Makes `folder` a repository whose index has these submodules. Their folders are empty, as after a plain clone. */
function repositoryWith(folder, ...submodules) {
  const git = (...args) => execFileSync('git', ['-C', folder, ...args], { env: { PATH: process.env.PATH } });
  git('init', '--quiet', '--initial-branch=main');
  for (const path of submodules) {
    git('update-index', '--add', '--cacheinfo', `160000,${'1'.repeat(40)},${path}`);
    mkdirSync(join(folder, path), { recursive: true });
  }
}

const root = temporaryFolder('submodules');
repositoryWith(root, 'policies/shared', 'full/shared', 'nested/outer', 'hidden/.tools', 'themes/dark');
writeFileSync(join(root, 'full/shared/a.yaml'), '');
repositoryWith(join(root, 'nested/outer'), 'inner');

it.each([
  ['an empty one below the path', 'policies', [], 'policies/shared'],
  ['one that a glob reaches', 'policies/**/*.yaml', [], 'policies/shared'],
  ['one inside another', 'nested', [], 'nested/outer/inner'],
  ['one that is checked out, beside empty ones elsewhere', 'full', [], undefined],
  ['one that a glob cannot reach', 'policies/*.yaml', [], undefined],
  ['a hidden one', 'hidden', [], undefined],
  ['one that --exclude leaves out', 'policies', ['shared'], undefined],
])('whether a command stops for %s', async (_, path, exclude, missing) => {
  const io = { ...testIo(), env: { PATH: process.env.PATH } };

  const outcome = await requireSubmodules([join(root, path)], exclude, io).then(() => 'goes on', String);

  expect(outcome).toContain(missing ? `${missing} is not checked out` : 'goes on');
});
