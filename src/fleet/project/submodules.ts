/** A Git submodule that is not checked out is an empty folder, so its policies would look deleted. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { excluding, folderOf, isHidden } from '#authoring/files';
import { type Io, someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { gitIn, repositoryOf } from './git.ts';

/**
 * Throws `InputError` if a submodule at or below one of these paths is not checked out. `exclude` has the patterns of
 * `--exclude`. Outside a repository, and without Git, it finds none.
 */
export async function requireSubmodules(paths: readonly string[], exclude: readonly string[], io: Io): Promise<void> {
  const isExcluded = excluding(exclude);
  const missing: string[] = [];
  for (const folder of paths.flatMap(searchedFolders)) {
    const isRead = (path: string): boolean => !isExcluded(path) && !relative(folder, path).split(sep).some(isHidden);
    missing.push(...(await findMissing(folder, io)).filter(isRead));
  }
  if (missing.length === 0) return;

  const names = someOf([...new Set(missing.map((path) => relative('.', path)))], 'submodules');
  throw new InputError(
    `the Git submodule ${names} is not checked out, so its policies would be left out. Run \`git submodule update --init --recursive\`; in CI, let the checkout fetch submodules`,
  );
}

/** Returns the folder whose subfolders a path or a glob reaches into, if there is one. */
function searchedFolders(path: string): readonly string[] {
  if (isFolder(path)) return [path];

  const base = folderOf(path);
  return isFolder(base) && /[\\/]|\*\*/.test(relative(base, path)) ? [base] : [];
}

/** Lists the submodules at or below a folder that have no files, also those inside other submodules. */
async function findMissing(folder: string, io: Io): Promise<readonly string[]> {
  if (repositoryOf(folder) === undefined) return [];

  // An entry is `<mode> <object> <stage>\t<path>`, and a submodule has the mode 160000.
  const entries = (await gitIn(folder, io)('ls-files', '--stage', '-z')).split('\0');
  const submodules = entries
    .filter((entry) => entry.startsWith('160000 '))
    .map((entry) => join(folder, entry.slice(entry.indexOf('\t') + 1)));

  const missing: string[] = [];
  for (const path of submodules) {
    if (!isFolder(path) || readdirSync(path).every((name) => name === '.git')) missing.push(path);
    else if (existsSync(join(path, '.git'))) missing.push(...(await findMissing(path, io)));
  }
  return missing;
}

function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}
