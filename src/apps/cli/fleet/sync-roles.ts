/** `postern sync --roles`: prints the Kubernetes roles with which a job plans or syncs. */
import { compileSources, readManifests } from '#authoring/files';
import { type ExitCode, type Io, printDiagnostics } from '#authoring/output';
import { writeYaml } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { selectorMatches } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { planRoles, syncRoles, undeclaredClusters } from '#fleet/operations';
import { findProject, type Project } from '#fleet/project';
import type { Arguments, Flag } from '../arguments.ts';
import { type FLEET_FLAGS, fleetOf } from '../fleet-flags.ts';
import { readChosenProject } from '../project-flag.ts';

export const ROLES_FLAGS = {
  roles: {
    value: 'job',
    choices: ['plan', 'sync'],
    help: 'only print the Kubernetes roles of a job; `plan` is for --dry-run, --impact, `doctor` and `status`',
  },
  subject: {
    value: 'kind:name',
    many: true,
    help: 'who gets the --roles: user:<name>, group:<name> or serviceaccount:<namespace>/<name>; default group:postern-<job>',
  },
} satisfies Readonly<Record<string, Flag>>;

type RolesArguments = Arguments<keyof typeof ROLES_FLAGS | keyof typeof FLEET_FLAGS | 'exclude' | 'kubernetes'>;
type Selector = Parameters<typeof selectorMatches>[0];

const HEADER = `# Made by \`postern sync --roles\`. An administrator applies it, which also creates the namespaces of the Roles:
#   kubectl auth reconcile --remove-extra-permissions --remove-extra-subjects -f -
`;

/** Touches no cluster, and does not write to the store. Throws `InputError`. */
export async function printRoles(args: RolesArguments, selector: Selector | undefined, io: Io): Promise<ExitCode> {
  const job = args.text('roles');
  const subjects = (args.given('subject') ? args.texts('subject') : [`group:postern-${job}`]).map(subjectOf);
  const objects =
    job === 'plan' ? await rolesForPlan(args, subjects, io) : await rolesForSync(args, selector, subjects, io);
  if (!objects) return 1;
  io.out(`${HEADER}${writeYaml(objects.map((object) => ({ object, comments: [] })))}`);
  return 0;
}

/** `undefined` when the policies do not compile, after it has said why. */
async function compileProject(project: Project, args: RolesArguments, io: Io): Promise<CompiledPolicies | undefined> {
  const manifests = await readManifests(project.policies, io, args.texts('exclude'));
  const { compiled, diagnostics } = await compileSources(manifests, args.text('kubernetes'));
  if (!compiled) printDiagnostics(diagnostics, io);
  return compiled;
}

/** It needs no store. Outside of a project, the roles for --impact have only the workloads. */
async function rolesForPlan(
  args: RolesArguments,
  subjects: readonly JsonObject[],
  io: Io,
): Promise<readonly JsonObject[] | undefined> {
  if (!args.given('project') && !(await findProject(undefined))) return planRoles(subjects, []);
  const compiled = await compileProject(await readChosenProject(args), args, io);
  return compiled && planRoles(subjects, [compiled]);
}

async function rolesForSync(
  args: RolesArguments,
  selector: Selector | undefined,
  subjects: readonly JsonObject[],
  io: Io,
): Promise<readonly JsonObject[] | undefined> {
  const fleet = await fleetOf(args, io);
  const compiled = await compileProject(fleet.project, args, io);
  if (!compiled) return undefined;
  const all = Object.entries({ ...(await undeclaredClusters(fleet)), ...fleet.project.clusters });
  const selected = all.filter(([, { labels = {} }]) => !selector || selectorMatches(selector, labels));
  if (selected.length === 0)
    throw new InputError(
      `the roles depend on the clusters, and postern.yaml has none${selector ? ' that the selector matches' : ''}`,
    );
  return syncRoles(fleet, compiled, Object.fromEntries(selected), subjects);
}

function subjectOf(text: string): JsonObject {
  const [, namespace, account] = /^serviceaccount:([a-z0-9-]+)\/([a-z0-9.-]+)$/.exec(text) ?? [];
  if (namespace && account) return { kind: 'ServiceAccount', namespace, name: account };
  const [, kind, name] = /^(user|group):(.+)$/.exec(text) ?? [];
  if (name) return { apiGroup: 'rbac.authorization.k8s.io', kind: kind === 'user' ? 'User' : 'Group', name };
  throw new InputError(
    `--subject must be user:<name>, group:<name> or serviceaccount:<namespace>/<name>, not \`${text}\``,
  );
}
