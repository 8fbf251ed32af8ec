/** Finds the files that a command line names: files, folders and everything below them, and patterns such as `policies/*.yaml`. */
import { readdir, realpath, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { InputError } from '#engine/diagnostics';
import { unreadable } from './file-fault.ts';
import { folderOf, isGlob, partMatcher, pathMatcher } from './glob.ts';

export interface FileSearch {
  /** Matches the names of the wanted files. A file that is named itself may have any name. */
  readonly names: RegExp;
  /** Whether a file or folder is left out. */
  ignores(path: string): boolean;
}

export interface FoundFile {
  /** `-` is standard input. */
  readonly path: string;
  /** Whether it was found in a folder or by a pattern, not named itself. */
  readonly isDiscovered: boolean;
}

/** The extensions that kubectl reads, and the one name of a kustomization that has none. */
export const MANIFESTS = /\.(?:ya?ml|json)$|^Kustomization$/;
/** Matches the names of policy files. postern itself delivers those, so `e.YAML` must not be left out. */
export const MANIFESTS_IN_ANY_CASE = new RegExp(MANIFESTS, 'i');
/** Near misses of those: `.yam`, `.ymal`, `.jsn`, a space at the end, and the `.txt` that Notepad adds. */
const NEAR_MISSES = /\.(?:y[aml]{2,4}|js[no]{1,3})(?:\.txt| +)?$/i;

/** Whether a file was probably meant as a manifest, but is not read under this name. */
export function hasMistypedExtension(path: string): boolean {
  return NEAR_MISSES.test(path) && !MANIFESTS_IN_ANY_CASE.test(path);
}

/** A path has no file with a Kubernetes object. */
export class NoManifests extends InputError {}

/** The YAML and JSON files at some paths, each once: in the order given, those of a folder by name. Throws `InputError`. */
export async function findManifests(
  paths: readonly string[],
  exclude: readonly string[],
  ignores: FileSearch['ignores'],
  names: RegExp = MANIFESTS,
): Promise<readonly FoundFile[]> {
  const isExcluded = excluding(exclude);
  const search = { names, ignores: (path: string) => isExcluded(path) || ignores(path) };
  const found = new Map<string, FoundFile>();
  for (const given of paths.filter((path) => !isExcluded(basename(path)))) {
    const files = given === '-' ? ['-'] : await filesAt(given, search);
    if (files.length === 0 && isGlob(given)) throw new NoManifests(`no file matches \`${given}\``);
    if (files.length === 0) throw new NoManifests(`found no YAML or JSON file in \`${given}\``);
    for (const path of files) found.set(join(path), { path, isDiscovered: !paths.includes(path) });
  }
  return [...found.values()];
}

/** Matches the paths that the patterns of `--exclude` leave out. Throws `InputError`. */
export function excluding(patterns: readonly string[]): (path: string) => boolean {
  const matchers = patterns.map(partMatcher);
  return (path) => matchers.some((matches) => matches(path));
}

/** Lists the files that a file's path, a folder or a glob stands for. Throws `InputError`. */
export async function filesAt(path: string, search: FileSearch): Promise<readonly string[]> {
  const found = await stat(path).catch((error: unknown) => {
    if (isGlob(path)) return undefined;
    throw unreadable(path, error);
  });
  if (!found) {
    const matches = pathMatcher(path);
    return (await filesBelow(folderOf(path), search)).filter(matches);
  }
  return found.isDirectory() ? filesBelow(path, search) : [path];
}

/** `above` are the real paths of the folders around it: a link to one of them is not followed. */
async function filesBelow(
  folder: string,
  search: FileSearch,
  above: readonly string[] = [],
): Promise<readonly string[]> {
  const real = await realpath(folder).catch(() => folder);
  if (above.includes(real)) return [];
  const files: (readonly string[])[] = [];
  const entries = await readdir(folder, { withFileTypes: true }).catch((error: unknown) => {
    throw unreadable(folder, error);
  });
  for (const entry of entries.sort((left, right) => (left.name < right.name ? -1 : 1))) {
    const path = join(folder, entry.name);
    if (search.ignores(path)) continue;
    // A link that leads nowhere counts as a file: reading it gives the error.
    const target = entry.isSymbolicLink() ? await stat(path).catch(() => entry) : entry;
    if (target.isDirectory()) files.push(await filesBelow(path, search, [...above, real]));
    else if (search.names.test(entry.name)) files.push([path]);
  }
  return files.flat();
}
