/** Keeps a new project from sharing its workflow, and with that all other names, with another project of the repository. */
import { basename, join, resolve } from 'node:path';
import { InputError } from '#engine/diagnostics';
import { PROJECT_NAME, PROJECT_NAME_RULE } from '#fleet/project';
import { CI_SYSTEMS, workflowPath } from './ci/systems.ts';
import { readTextIfPresent } from './disk.ts';
import type { CiName } from './values.ts';

/** The `given` name; else none if the usual workflow is free, and otherwise that of the folder. Throws `InputError`. */
export async function chooseName(
  folder: string,
  ci: CiName,
  subfolder: string | undefined,
  given: string | undefined,
): Promise<string | undefined> {
  if (given !== undefined && !PROJECT_NAME.test(given))
    throw new InputError(`--name must have ${PROJECT_NAME_RULE}, not \`${given}\``);
  const ofFolder = basename(resolve(folder))
    .toLowerCase()
    .replace(/[^a-z\d]/g, '');
  const candidates = given === undefined ? [undefined, ...(PROJECT_NAME.test(ofFolder) ? [ofFolder] : [])] : [given];
  const pathOf = (name: string | undefined): string => join(folder, workflowPath({ ci, subfolder, name }));
  for (const name of candidates) if (await isFree(pathOf(name), ci, subfolder)) return name;
  throw new InputError(
    `\`${pathOf(candidates.at(-1))}\` runs for another folder: give this project a name of its own, like --name staging`,
  );
}

/** A workflow that runs in this project's folder is from an `init` that was interrupted. */
async function isFree(workflow: string, ci: CiName, subfolder = '.'): Promise<boolean> {
  const text = await readTextIfPresent(workflow);
  return text === undefined || CI_SYSTEMS[ci].projectOf(text) === subfolder;
}
