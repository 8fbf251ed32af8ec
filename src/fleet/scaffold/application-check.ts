/** The files with which an application's repository runs `postern check` by this project's policies: in its CI, and before a commit. */

import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { readOptionalText, withLineEndsOf } from '#authoring/files';
import { readsBackAs } from '#authoring/files/edit-yaml.ts';
import { shellCommand } from '#authoring/output';
import { readYamlValues } from '#compiler/manifest';
import { type Json, listAt, valueAt } from '#engine/values';
import { namesOf } from '#fleet/project';
import { readPackaged, readTextIfPresent, replaceText } from './disk.ts';
import { fillTemplate, fromRoot, type ProjectValues, subfolderOf } from './values.ts';

const FOLDER = 'postern/check';

/** pre-commit looks for it only in the root of a repository, so all projects of one repository share it. */
export const HOOKS_FILE = '.pre-commit-hooks.yaml';

/** Nothing in the project's own repository runs these files. `source` is the folder of the package. Throws `InputError`. */
export async function writeApplicationCheck(source: string, folder: string, values: ProjectValues): Promise<void> {
  const subfolder = subfolderOf(folder);
  const fromRepository = (name: string): string => shellCommand([posix.join(subfolder ?? '', FOLDER, name)]);
  const copy = async (name: string, fill = (text: string): string => text): Promise<void> =>
    writeFile(join(folder, FOLDER, name), fill(await readPackaged(join(source, 'deploy/check', name))));

  await mkdir(join(folder, FOLDER), { recursive: true });
  await copy('job.sh');
  await copy('check.sh');
  await chmod(join(folder, FOLDER, 'check.sh'), 0o755);

  if (values.ci === 'github') await copy('action.yml');
  else
    await copy('gitlab.yml', (template) =>
      fillTemplate(template, [
        [/(?<=default: )main/, JSON.stringify(values.defaultBranch)],
        [/postern\/check\/job\.sh/, fromRepository('job.sh')],
      ]),
    );

  await addHook(
    join(folder, fromRoot(subfolder, HOOKS_FILE)),
    `${namesOf(values.name).id}-check`,
    fromRepository('check.sh'),
  );
}

/** The file can have the user's own hooks and edits. So a hook is only ever added, and only to a list that a new item can follow. */
async function addHook(path: string, id: string, entry: string): Promise<void> {
  const before = (await readTextIfPresent(path)) ?? '';
  const hook = `- id: ${id}
  name: postern check
  description: Checks manifests, kustomizations and Helm charts by the admission policies of a cluster.
  entry: ${JSON.stringify(entry)}
  language: script
  files: \\.(ya?ml|json|tpl)$
  # A chart is rendered as a whole, so its folder is one of the hook's args.
  pass_filenames: false
  # Shows warnings too.
  verbose: true
`;
  const hooks = readHooks(before);
  if (hooks.some((other) => valueAt(other, 'id') === id)) return;

  const after = `${before.trimEnd()}\n${hook}`.trimStart();
  if (!readsBackAs(after, [[...hooks, ...readHooks(hook)]])) return;

  await replaceText(path, before === '' ? after : withLineEndsOf(readOptionalText(path) ?? '', after));
}

/** None for a text that is not a list in YAML. */
function readHooks(text: string): readonly Json[] {
  return listAt(readYamlValues(text)[0]);
}
