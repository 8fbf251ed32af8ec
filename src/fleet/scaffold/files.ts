/** The files of a project that come from the package: templates, which the user then owns, and copies in `postern/`. */
import { existsSync } from 'node:fs';
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { parseJson, stringAt } from '#engine/values';
import { IMAGE_FILE, namesOf, SECRETS } from '#fleet/project';
import { writeApplicationCheck } from './application-check.ts';
import { gitLabRolesText } from './ci/gitlab-roles.ts';
import { HOOK_TEXT, projectScript } from './ci/scripts.ts';
import { CI_SYSTEMS, workflowPath } from './ci/systems.ts';
import { HOOK, readPackaged } from './disk.ts';
import { APPLICATION_SET, type Platform } from './platforms/platform.ts';
import { filled, type ProjectValues } from './values.ts';

/** For new projects. It needs Node 22, so postern's own package.json has an older one. */
export const WRANGLER_VERSION = '4.173.1';

const IGNORED = `${SECRETS}/*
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

/** The filled templates, by their paths in the project. `source` is the folder of the package. */
export async function renderTemplates(
  source: string,
  { files, tool, deployment }: Platform,
  values: ProjectValues,
): Promise<Readonly<Record<string, string>>> {
  const read = (name: string): Promise<string> => readPackaged(join(source, name));
  const texts: Record<string, string> = {
    // The project can be in a repository that has another .gitignore already.
    [`${SECRETS}/.gitignore`]: '*\n!.gitignore\n!tls.crt\n',
    '.gitignore': IGNORED,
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

const COMMON_COPIES = [
  'dist/postern.mjs',
  'dist/THIRD_PARTY_NOTICES.txt',
  'dist/sbom.cdx.json',
  'docs/schemas',
  'deploy/ci',
];

/** GitHub and GitLab fold such files in a diff. A script with Windows line ends does not run. */
const GENERATED = '* linguist-generated=true gitlab-generated text=auto eol=lf\n';

/** Where a project has its copy of a path of the package. */
export function copyOf(folder: string, path: string): string {
  return join(folder, 'postern', basename(path));
}

/** Fills `postern/`. A reserve that is there always stays. */
export async function copyBuilt(
  source: string,
  folder: string,
  copies: readonly string[],
  values: ProjectValues,
  force: boolean,
): Promise<void> {
  const applicationSet = copyOf(folder, APPLICATION_SET);
  const filter = (_: string, to: string): boolean => !(basename(to) === 'reserve.mjs' && existsSync(to));
  for (const path of new Set([...COMMON_COPIES, ...copies.filter((copy) => copy !== APPLICATION_SET)])) {
    await cp(join(source, path), copyOf(folder, path), { recursive: true, force, filter });
    if (SCRIPT_FOLDERS.includes(path)) await makeScriptsRunnable(copyOf(folder, path));
  }

  await writeFile(join(folder, 'postern/.gitattributes'), GENERATED);
  await writeFile(join(folder, 'postern/ci/project.sh'), projectScript(values));
  await writeApplicationCheck(source, folder, values);
  if (values.ci === 'gitlab' && values.address.scheme === 's3') {
    const roles = await readPackaged(join(source, 'deploy/aws/github.yaml'));
    await writeFile(join(folder, 'postern/aws/gitlab.yaml'), gitLabRolesText(roles, values.gitHost ?? 'gitlab.com'));
  }
  if (copies.includes(APPLICATION_SET)) {
    const template = await readPackaged(join(source, APPLICATION_SET));
    const before = existsSync(applicationSet) ? await readFile(applicationSet, 'utf8') : '';
    await writeFile(applicationSet, withOwnSource(applicationSetText(template, values), before, values));
  }

  const image = join('dist', IMAGE_FILE);
  // The image of an earlier release must not stay beside a build from a clone.
  if (force) await rm(copyOf(folder, image), { force: true });
  if (existsSync(join(source, image))) await cp(join(source, image), copyOf(folder, image), { force });
}

const SCRIPT_FOLDERS: readonly string[] = ['deploy/ci', 'deploy/setup'];

/** Bash does not run a script with Windows line ends, and the setup runs before Git has converted them. */
async function makeScriptsRunnable(folder: string): Promise<void> {
  for (const name of (await readdir(folder)).filter((file) => file.endsWith('.sh')))
    await writeFile(join(folder, name), await readPackaged(join(folder, name)));
}

/** The user sets the repository in the ApplicationSet, and in a project without `branch` also the revision and the path. */
function withOwnSource(template: string, before: string, { branch }: ProjectValues): string {
  const ownFields = branch === undefined ? 'repoURL|targetRevision|path' : 'repoURL';

  return template.replace(new RegExp(`(?<=^ +)(${ownFields}): .+`, 'gm'), (line, field) => {
    const [ownLine = line] = new RegExp(`(?<=^ +)${field}: .+`, 'm').exec(before) ?? [];
    return ownLine;
  });
}

/** Two projects can share one Argo CD, so each has its own ApplicationSet, Applications and label. */
function applicationSetText(template: string, { name, branch, out }: ProjectValues): string {
  const named = filled(template, [[/(?<=\{name: '?)postern|postern(?=\/cluster)/g, namesOf(name).id]]);
  if (branch === undefined || out === undefined) return named;
  return filled(named, [
    [/(?<=targetRevision: ).*/, JSON.stringify(branch)],
    [/(?<=path: ')[^/]+/, out],
  ]);
}
