import { execSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { releaseOf } from '../../scripts/build/release.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

it('a build is named by its version and its own commit', () => {
  const root = temporaryFolder('release');
  const git = (line) => String(execSync(`git -c user.name=test -c user.email=test@example.com ${line}`, { cwd: root }));
  mkdirSync(join(root, 'vendored'));
  for (const folder of ['.', 'vendored']) writeFileSync(join(root, folder, 'package.json'), '{"version": "1.2.3"}');
  git('init -q');
  expect(releaseOf(root)).toBe('1.2.3');
  for (const line of ['add .', 'commit -qm test', 'tag -am test v1']) git(line);
  const commit = git('rev-parse HEAD').slice(0, 7);
  expect([releaseOf(root), releaseOf(join(root, 'vendored'))]).toEqual([`1.2.3+${commit}`, '1.2.3']);
  writeFileSync(join(root, 'package.json'), '{"version": "1.2.4"}');
  expect(releaseOf(root)).toBe(`1.2.4+${commit}.dirty`);
});
