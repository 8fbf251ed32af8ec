/**
 * Keeps a new project out of the store of another one in its repository. Each would refuse what the other has signed.
 */

import { readdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { readYamlValues } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { stringAt } from '#engine/values';
import { PROJECT_FILE, repositoryOf } from '#fleet/project';
import { CI_SYSTEMS } from './ci/systems.ts';
import { readTextIfPresent } from './disk.ts';

/** `store` is the address of a bucket. Throws `InputError`. */
export async function refuseSiblingStore(folder: string, store: string): Promise<void> {
  const withoutSlash = (address: string): string => address.replace(/\/+$/, '');

  for (const sibling of await siblingFolders(resolve(folder))) {
    const taken = await storeOf(sibling);
    if (withoutSlash(taken) === withoutSlash(store))
      throw new InputError(`the project in \`${sibling}\` has the store ${taken} already: give --store another bucket`);
  }
}

/**
 * Where other projects can be, without a search of the whole repository: its root, beside `folder`, and where workflows
 * run.
 */
async function siblingFolders(folder: string): Promise<readonly string[]> {
  const root = repositoryOf(folder);
  if (root === undefined) return [];

  const folders = [root, ...(await pathsIn(root === folder ? root : dirname(folder)))];
  for (const system of Object.values(CI_SYSTEMS))
    for (const workflow of await pathsIn(join(root, system.folder)))
      folders.push(join(root, system.projectOf((await readTextIfPresent(workflow)) ?? '')));
  return folders;
}

async function pathsIn(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder).catch(() => []);
  return names.map((name) => join(folder, name));
}

/** Empty if the folder has no project. */
async function storeOf(folder: string): Promise<string> {
  const text = await readTextIfPresent(join(folder, PROJECT_FILE));
  return stringAt(readYamlValues(text ?? '')[0], 'store');
}
