/**
 * Finds kustomizations and Helm charts that change or make policies. The import reads their files as they are, so it
 * would miss that, and the report asks the user to import their output.
 */

import { resolve } from 'node:path';
import {
  findManifests,
  findPackages,
  isHidden,
  type Package,
  readBytes,
  textChunks,
  withParents,
} from '#authoring/files';

const ENGINE_GROUP = /\b(?:kyverno\.io|gatekeeper\.sh)\b/;

/** Returns the kustomizations and charts that need rendering, in the folders among `paths`. Throws `InputError`. */
export async function unrenderedPackages(paths: readonly string[]): Promise<readonly Package[]> {
  const found = await findManifests(paths, [], isHidden);
  const files = found.flatMap(({ path, isDiscovered }) => (isDiscovered ? [resolve(path)] : []));
  const known = await findPackages(files);
  const packages = files.flatMap((file) => known.definedBy(file) ?? []);
  const changing = packages.filter(({ isPlain }) => !isPlain);
  if (changing.length === 0) return [];

  // The files that name an engine, and the folders above them.
  const withPolicies = new Set<string>();
  for (const file of files) {
    const text = [...textChunks(await readBytes(file), file)].join('');
    // A file of a chart without placeholders is imported whole.
    const isWhole = (known.ownerOf(file) ?? known.definedBy(file))?.kind === 'chart' && !text.includes('{{');
    if (ENGINE_GROUP.test(text) && !isWhole) for (const path of withParents(file)) withPolicies.add(path);
  }

  return changing.filter((candidate) => reachedBy(candidate, packages).some((path) => withPolicies.has(path)));
}

/** Lists the files and folders that a package reads, also through other packages. */
function reachedBy(start: Package, packages: readonly Package[]): readonly string[] {
  const reached = new Set([start]);
  // A Set's iterator also visits what is added meanwhile.
  for (const { resources } of reached)
    for (const other of packages) if (resources.includes(other.folder)) reached.add(other);
  return [...reached].flatMap(({ file, resources, parts }) => [file, ...resources, ...parts]);
}
