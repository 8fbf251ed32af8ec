/** An earlier release of postern, built from Git into the user's cache with the present node_modules. */

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, symlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { missing } from '../../support/missing.ts';
import { timedBuild } from '../../support/times.ts';

const run = promisify(execFile);

const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'postern', 'releases');

/** Where the release is, once it is built. */
export function releaseFolder(commit: string): string {
  return join(cache, commit);
}

/** The path of its command. `undefined` when the clone lacks the commit: the caller skips its tests. A failed build rejects. */
export async function oldRelease(commit: string): Promise<string | undefined> {
  const command = join(releaseFolder(commit), 'dist/postern.mjs');
  if (existsSync(command)) return command;
  if (!(await run('git', ['cat-file', '-e', `${commit}^{commit}`]).catch(() => undefined)))
    return missing(`the commit ${commit}: fetch the whole history`);
  await mkdir(cache, { recursive: true });
  const folder = await mkdtemp(join(cache, `${commit}.`));
  try {
    await run('git', ['archive', `--output=${join(folder, 'source.tar')}`, commit, '--', '.', ':!test']);
    await run('tar', ['-xf', 'source.tar'], { cwd: folder });
    await symlink(resolve('node_modules'), join(folder, 'node_modules'));
    await timedBuild(`postern ${commit}`, () => run(process.execPath, ['scripts/build.mjs'], { cwd: folder }));
    await Promise.all(['node_modules', 'source.tar'].map((name) => rm(join(folder, name))));
    // The folder gets its name last, so an interrupted or parallel build is never used.
    await rename(folder, releaseFolder(commit));
  } catch (error) {
    await rm(folder, { recursive: true, force: true });
    if (!existsSync(command)) throw error;
  }
  return command;
}
