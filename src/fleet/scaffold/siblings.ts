/** Keeps a new project out of the store of another one in its repository. Each would refuse what the other has signed. */
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import { InputError } from '#engine/diagnostics';
import { PROJECT_FILE, repositoryOf } from '#fleet/project';

/** `store` is the address of a bucket. Throws `InputError`. */
export async function refuseSiblingStore(folder: string, store: string): Promise<void> {
  const withoutSlash = (address: string): string => address.replace(/\/+$/, '');

  for (const sibling of await siblingFolders(resolve(folder))) {
    const taken = await fieldOf(join(sibling, PROJECT_FILE), 'store');
    if (withoutSlash(taken) === withoutSlash(store))
      throw new InputError(`the project in \`${sibling}\` has the store ${taken} already: give --store another bucket`);
  }
}

/** Where other projects can be, without a search of the whole repository: its root, beside `folder`, and where workflows run. */
async function siblingFolders(folder: string): Promise<readonly string[]> {
  const root = repositoryOf(folder);
  if (root === undefined) return [];

  const folders = [root, ...(await pathsIn(root === folder ? root : dirname(folder)))];
  for (const workflow of await pathsIn(join(root, '.github/workflows')))
    folders.push(join(root, await fieldOf(workflow, 'defaults', 'run', 'working-directory')));
  return folders;
}

async function pathsIn(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder).catch(() => []);
  return names.map((name) => join(folder, name));
}

/** Empty if the YAML file or the field is missing. */
async function fieldOf(file: string, ...path: readonly string[]): Promise<string> {
  const text = await readFile(file, 'utf8').catch(() => '');
  return String(parseDocument(text).getIn(path) ?? '');
}
