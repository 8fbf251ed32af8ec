/** The flag `--project`. */
import { type Io, oneLine } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { findProject, loadProject, PROJECT_FILE, type Project } from '#fleet/project';
import type { Arguments, Flag } from './arguments.ts';

/** The flag that all verbs for a fleet have. */
export const PROJECT_FLAG: Flag = {
  short: 'C',
  value: 'folder',
  help: `the folder of ${PROJECT_FILE}; by default this one or the next one above that has it`,
};

/** Reads the project. Throws `InputError`. */
export function readProject(args: Arguments<'project'>): Promise<Project> {
  return loadProject(args.text('project'));
}

/** For an emergency: a cluster's file with an error gets a warning, and does not stop the command. `skipped` has its name. Throws `InputError`. */
export async function readUsableProject(
  args: Arguments<'project'>,
  io: Io,
): Promise<{ readonly project: Project; readonly skipped: readonly string[] }> {
  const skipped: string[] = [];
  const project = await loadProject(args.text('project'), (name, message) => {
    skipped.push(name);
    io.err(`warning: skipped ${oneLine(message)}\n`);
  });
  return { project, skipped: skipped.filter((name) => !Object.hasOwn(project.clusters, name)) };
}

/** The paths that a verb was given, or else the policies of the project. Throws `InputError`. */
export async function policyPaths(args: Arguments<'project'>): Promise<readonly string[]> {
  if (args.paths.length > 0) return args.paths;
  const given = args.text('project');
  if (given === undefined && (await findProject(given)) === undefined)
    throw new InputError(`no file or folder is given, and this folder has no ${PROJECT_FILE} that names policies`);
  return (await readProject(args)).policies;
}
