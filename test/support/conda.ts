/** Test programs from conda-forge, installed once into the user's cache. */

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { missing } from './missing.ts';
import { timedBuild } from './times.ts';

/**
 * The `bin` folder with these packages, each as `name=version`. `undefined` without micromamba: the caller skips its tests, and the
 * skips are counted. A failed installation rejects.
 */
export async function condaPrograms(...packages: readonly string[]): Promise<string | undefined> {
  const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'postern', 'conda');
  const link = join(cache, packages.join('+').replaceAll('=', '-'));
  if (existsSync(link)) return join(link, 'bin');
  await mkdir(cache, { recursive: true });
  const folder = await mkdtemp(`${link}.`);
  const prefix = join(folder, 'env');
  try {
    const args = ['create', '-qy', '-p', prefix, '-c', 'conda-forge', ...packages];
    await timedBuild(packages.join(' '), () => promisify(execFile)('micromamba', args));
    // The link appears last, so an interrupted or parallel installation is never used.
    await symlink(prefix, link);
  } catch (error) {
    await rm(folder, { recursive: true, force: true });
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return missing(`micromamba, which installs ${packages.join(' and ')}`);
    if (code !== 'EEXIST') throw error;
  }
  return join(link, 'bin');
}
