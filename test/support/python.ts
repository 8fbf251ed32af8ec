/** Test programs from PyPI, installed once into the user's cache. */

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { missing } from './missing.ts';
import { timedBuild } from './times.ts';

const run = promisify(execFile);

/**
 * The `bin` folder of a virtual environment with these packages, each as `name==version`. `undefined` without Python 3.10 and its
 * module `venv`: the caller skips its tests, and the skips are counted. A failed installation rejects.
 */
export async function pythonPrograms(...packages: readonly string[]): Promise<string | undefined> {
  const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'postern', 'python');
  const link = join(cache, packages.join('+').replace(/[^\w.+]+/g, '-'));
  if (existsSync(link)) return join(link, 'bin');
  const check = run('python3', ['-c', 'import ensurepip, sys, venv; assert sys.version_info >= (3, 10)']);
  if (!(await check.catch(() => undefined))) return missing('Python 3.10 with its module venv');
  await mkdir(cache, { recursive: true });
  // A short name: it stands in the first line of each script.
  const folder = await mkdtemp(join(cache, 'env.'));
  try {
    await run('python3', ['-m', 'venv', folder]);
    const args = ['install', '--quiet', '--no-compile', ...packages];
    await timedBuild(packages.join(' '), () => run(join(folder, 'bin/pip'), args));
    // The link appears last, so an interrupted or parallel installation is never used.
    await symlink(folder, link);
  } catch (error) {
    await rm(folder, { recursive: true, force: true });
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
  return join(link, 'bin');
}
