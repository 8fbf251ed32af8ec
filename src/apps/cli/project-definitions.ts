/** Finds the CustomResourceDefinitions of the project that some files belong to. */
import { dirname, resolve } from 'node:path';
import { readDefinitionFiles } from '#authoring/files';
import type { Io } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { findProject, loadProject } from '#fleet/project';

/** Reads the definitions at the paths, and among the policies of the project around the first of them. */
export async function readPathDefinitions(
  paths: readonly string[],
  io: Io,
  exclude: readonly string[] = [],
): Promise<readonly Manifest[]> {
  const files = paths.filter((path) => path !== '-');
  const [first] = files;
  if (first === undefined) return [];

  const ofProject = (await findPolicyPaths(resolve(first))).filter((path) => !files.includes(path));
  const found = await Promise.all([files, ofProject].map((some) => readDefinitionFiles(some, io, exclude)));
  return found.flat();
}

/** Reads the definitions among the policies of the project around a folder. */
export async function readProjectDefinitions(folder: string, io: Io): Promise<readonly Manifest[]> {
  return readDefinitionFiles(await findPolicyPaths(resolve(folder)), io);
}

/** Empty without a project, and for one whose settings have an error: tests and editors need no settings. */
async function findPolicyPaths(path: string): Promise<readonly string[]> {
  if ((await findProject(path)) === undefined) return dirname(path) === path ? [] : findPolicyPaths(dirname(path));

  try {
    return (await loadProject(path)).policies;
  } catch (error) {
    if (error instanceof InputError) return [];
    throw error;
  }
}
