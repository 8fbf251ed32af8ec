/**
 * Produces the files of a project that come from the package. `init` and `upgrade` both call this. There are two sorts:
 *
 * - Templates, such as `.gitignore` and the CI workflow. The user owns them afterwards, so this file only renders
 *   their text. The caller writes them, or merges them with the user's changes.
 * - Copies in `postern/`, such as the built command. They belong to postern, and an upgrade overwrites them.
 */

import { existsSync } from 'node:fs';
import { cp, readdir, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { readOptionalText } from '#authoring/files';
import { parseJson, stringAt } from '#engine/values';
import { IMAGE_FILE, namesOf, RESERVE_FILE, SECRETS } from '#fleet/project';
import { writeApplicationCheck } from './application-check.ts';
import { gitLabRolesText } from './ci/gitlab-roles.ts';
import { HOOK_TEXT, projectScript } from './ci/scripts.ts';
import { CI_SYSTEMS, workflowPath } from './ci/systems.ts';
import { HOOK, readPackaged } from './disk.ts';
import { APPLICATION_SET, type PlatformScaffold } from './platforms/platform.ts';
import { fillTemplate, type ProjectValues } from './values.ts';

/** The version of Wrangler for new projects. It needs a newer Node, so postern's own package.json has an older one. */
export const WRANGLER_VERSION = '4.173.1';
/** The oldest Node that this version runs on, by its `engines`. */
export const WRANGLER_NODE = '22.19';

/** The text of a project's `.gitignore`. */
const GITIGNORE = `${SECRETS}/*
!${SECRETS}/.gitignore
# The certificate is public, and each clone needs it.
!${SECRETS}/tls.crt
/store/
node_modules/
.serverless/
.wrangler/
# \`postern connect\` writes these. They hold tokens and keys: encrypt them before you add them.
/*-webhooks.yaml
/*-facts.yaml
`;

/**
 * Renders the templates of a project, and returns their texts by their paths in it. It writes nothing. `source` is the
 * folder of the package. Only a platform that is deployed by an npm package (`tool`) gets a `package.json`.
 */
export async function renderTemplates(
  source: string,
  { files, tool, deployment }: PlatformScaffold,
  values: ProjectValues,
): Promise<Readonly<Record<string, string>>> {
  const read = (name: string): Promise<string> => readPackaged(join(source, name));
  const texts: Record<string, string> = {
    // The project can be in a repository that has another .gitignore already.
    [`${SECRETS}/.gitignore`]: '*\n!.gitignore\n!tls.crt\n',
    '.gitignore': GITIGNORE,
    // A hook with Windows line ends does not run.
    '.gitattributes': '* text=auto eol=lf\n',
    [HOOK]: HOOK_TEXT,
    [workflowPath(values)]: CI_SYSTEMS[values.ci].text(values, deployment),
  };

  for (const [name, [template, fill]] of Object.entries(files)) texts[name] = fill(await read(template), values);
  if (tool === undefined) return texts;

  const versions = {
    osls: stringAt(parseJson(await read('package.json')), 'devDependencies', 'osls'),
    wrangler: values.wranglerVersion ?? WRANGLER_VERSION,
  };
  const devDependencies = { [tool]: versions[tool] };
  return { ...texts, 'package.json': `${JSON.stringify({ private: true, devDependencies }, null, 2)}\n` };
}

/** The modules that `postern.mjs` loads. */
const COMMAND_MODULES = 'dist/command';

/** The paths of the package that every project has in `postern/`. `PlatformScaffold.copies` adds to them. */
const COMMON_COPIES = [
  COMMAND_MODULES,
  'dist/postern.mjs',
  'dist/THIRD_PARTY_NOTICES.txt',
  'dist/sbom.cdx.json',
  'docs/schemas',
  'deploy/ci',
];

/**
 * The text of `postern/.gitattributes`. GitHub and GitLab collapse generated files in a diff, and a script with Windows
 * line ends does not run.
 */
const GENERATED_ATTRIBUTES = '* linguist-generated=true gitlab-generated text=auto eol=lf\n';

/** Returns where a project has its copy of a path of the package: `deploy/ci` is in `<folder>/postern/ci`. */
export function copyOf(folder: string, path: string): string {
  return join(folder, 'postern', basename(path));
}

/**
 * Fills `postern/` in the project's `folder` from the package in `source`. `copies` are the paths that the platform
 * needs besides `COMMON_COPIES`.
 *
 * Existing copies are overwritten only with `force`, as in an upgrade. Generated files are always written.
 */
export async function copyBuilt(
  source: string,
  folder: string,
  copies: readonly string[],
  values: ProjectValues,
  force: boolean,
): Promise<void> {
  const plainCopies = new Set([...COMMON_COPIES, ...copies.filter((copy) => copy !== APPLICATION_SET)]);
  // The package's own functions can have the reserve of another project, with the file that makes Git ignore it.
  const isBuilt = (path: string): boolean => ![RESERVE_FILE, '.gitignore'].includes(basename(path));
  for (const path of plainCopies) {
    await cp(join(source, path), copyOf(folder, path), { recursive: true, force, filter: isBuilt });
    if (SCRIPT_FOLDERS.includes(path)) await normalizeScriptLineEnds(copyOf(folder, path));
  }

  if (force) await removeFormerModules(source, folder);
  await writeGeneratedFiles(source, folder, values);
  if (copies.includes(APPLICATION_SET)) await writeApplicationSet(source, folder, values);
  await copyImageFile(source, folder, force);
}

/** Removes the modules of the command that only an earlier or later release has. */
async function removeFormerModules(source: string, folder: string): Promise<void> {
  const copy = copyOf(folder, COMMAND_MODULES);
  const present = await readdir(join(source, COMMAND_MODULES));

  for (const name of await readdir(copy))
    if (name.endsWith('.mjs') && !present.includes(name)) await rm(join(copy, name), { force: true });
}

/** Writes the files in `postern/` that are not plain copies, apart from the ApplicationSet. */
async function writeGeneratedFiles(source: string, folder: string, values: ProjectValues): Promise<void> {
  await writeFile(join(folder, 'postern/.gitattributes'), GENERATED_ATTRIBUTES);
  await writeFile(join(folder, 'postern/ci/project.sh'), projectScript(values));
  await writeApplicationCheck(source, folder, values);

  // The AWS roles for GitLab are derived from those for GitHub.
  if (values.ci === 'gitlab' && values.address.scheme === 's3') {
    const roles = await readPackaged(join(source, 'deploy/aws/github.yaml'));
    await writeFile(join(folder, 'postern/aws/gitlab.yaml'), gitLabRolesText(roles, values.gitHost ?? 'gitlab.com'));
  }
}

/** Writes Argo CD's ApplicationSet. The fields that the user sets keep their values from an existing file. */
async function writeApplicationSet(source: string, folder: string, values: ProjectValues): Promise<void> {
  const path = copyOf(folder, APPLICATION_SET);
  const template = await readPackaged(join(source, APPLICATION_SET));
  const existing = readOptionalText(path) ?? '';

  await writeFile(path, withUserFields(applicationSetText(template, values), existing, values));
}

/** Copies the file that names the container image of a release. A build from a clone has no such file. */
async function copyImageFile(source: string, folder: string, force: boolean): Promise<void> {
  const image = join('dist', IMAGE_FILE);

  // The image of an earlier release must not stay beside a build from a clone.
  if (force) await rm(copyOf(folder, image), { force: true });
  if (existsSync(join(source, image))) await cp(join(source, image), copyOf(folder, image), { force });
}

const SCRIPT_FOLDERS: readonly string[] = ['deploy/ci', 'deploy/setup'];

/**
 * Gives the shell scripts in a folder Unix line ends. Bash does not run a script with those of Windows, and the setup
 * runs before Git has converted them.
 */
async function normalizeScriptLineEnds(folder: string): Promise<void> {
  for (const name of (await readdir(folder)).filter((file) => file.endsWith('.sh')))
    await writeFile(join(folder, name), await readPackaged(join(folder, name)));
}

/**
 * Replaces lines of a rendered ApplicationSet with those of the `existing` file, for the fields that the user sets.
 * That is the repository, and in a project without `branch` also the revision and the path. Each gets the first line
 * that has its field in `existing`, and stays as it is if there is none.
 */
function withUserFields(rendered: string, existing: string, { branch }: ProjectValues): string {
  const userFields = branch === undefined ? 'repoURL|targetRevision|path' : 'repoURL';

  return rendered.replace(new RegExp(`(?<=^ +)(${userFields}): .+`, 'gm'), (line, field) => {
    const [userLine = line] = new RegExp(`(?<=^ +)${field}: .+`, 'm').exec(existing) ?? [];
    return userLine;
  });
}

/**
 * Fills the template of the ApplicationSet. Two projects can share one Argo CD, so the names of the ApplicationSet, its
 * Applications and its label get the project's id. If CI pushes the manifests to a `branch`, it also sets that branch
 * and their folder. Throws if a pattern no longer fits the template.
 */
function applicationSetText(template: string, { name, branch, out }: ProjectValues): string {
  const named = fillTemplate(template, [[/(?<=\{name: '?)postern|postern(?=\/cluster)/g, namesOf(name).id]]);
  if (branch === undefined || out === undefined) return named;
  return fillTemplate(named, [
    [/(?<=targetRevision: ).*/, JSON.stringify(branch)],
    [/(?<=path: ')[^/]+/, out],
  ]);
}
