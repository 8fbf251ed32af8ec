/** The flag `--project`. */
import { type Io, oneLine } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { findProject, loadProject, PROJECT_FILE, type Project, refuseBroken } from '#fleet/project';
import type { Arguments, Flag } from './arguments.ts';

/** The flag that all verbs for a fleet have. */
export const PROJECT_FLAG: Flag = {
  short: 'C',
  value: 'folder',
  help: `the folder of ${PROJECT_FILE}; by default this one or the next one above that has it`,
};

/** Reads the project. An error in a cluster's file stops only a command for that `cluster`. Throws `InputError`. */
export async function readChosenProject(args: Arguments<'project'>, cluster?: string): Promise<Project> {
  const project = await loadProject(args.text('project'));
  if (cluster !== undefined) refuseBroken(project, cluster);
  return project;
}

/**
 * Reads the project in an emergency: an error gets only a warning, unless it is in a field of postern.yaml that the
 * command `needs`. `skipped` has the clusters whose settings are not known. Throws `InputError`.
 */
export async function readUsableProject(
  args: Arguments<'project'>,
  io: Io,
  needs: readonly string[],
): Promise<{ readonly project: Project; readonly skipped: readonly string[]; readonly hasErrors: boolean }> {
  let hasErrors = false;
  const warn = (message: string): void => {
    hasErrors = true;
    io.err(`warning: skipped ${oneLine(message)}\n`);
  };
  const project = await loadProject(args.text('project'), { needs, warn });
  project.broken?.forEach(warn);

  const skipped = [...(project.broken?.keys() ?? [])].filter((name) => !Object.hasOwn(project.clusters, name));
  return { project, skipped, hasErrors };
}

/** The paths that a verb was given, or else the policies of the project. Throws `InputError`. */
export async function policyPaths(args: Arguments<'project'>): Promise<readonly string[]> {
  if (args.paths.length > 0) return args.paths;
  const given = args.text('project');
  if (given === undefined && (await findProject(given)) === undefined)
    throw new InputError(`no file or folder is given, and this folder has no ${PROJECT_FILE} that names policies`);
  return (await readChosenProject(args)).policies;
}
