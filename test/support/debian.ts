/** Test programs from Debian. They are only unpacked into the user's cache, because installing them would start services. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { missing } from './missing.ts';

/** A new machine has no lists of packages, or old ones. Lists in a folder of our own need no root. */
const UNPACK = `
apt-get download -qq "$@" || {
  mkdir -p lists/partial
  own=(-qq -o "Dir::State::Lists=$PWD/lists" -o "Dir::Cache=$PWD/lists")
  apt-get "\${own[@]}" update
  apt-get "\${own[@]}" download "$@"
}
for one in *.deb; do dpkg -x "$one" .; done
rm -rf lists *.deb`;

/** The folder with the files of these packages, without their dependencies. `undefined` without apt. A failed download rejects. */
export async function debianPackages(...packages: readonly string[]): Promise<string | undefined> {
  const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'postern', 'debian');
  const link = join(cache, packages.join('+'));
  if (existsSync(link)) return link;
  if (!existsSync('/usr/bin/apt-get')) return missing(`apt, which downloads ${packages.join(' and ')}`);
  await mkdir(cache, { recursive: true });
  const cwd = await mkdtemp(`${link}.`);
  try {
    await promisify(execFile)('bash', ['-ec', UNPACK, 'unpack', ...packages], { cwd });
    // The link appears last, so an interrupted or parallel download is never used.
    await symlink(cwd, link);
  } catch (error) {
    await rm(cwd, { recursive: true, force: true });
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
  return link;
}
