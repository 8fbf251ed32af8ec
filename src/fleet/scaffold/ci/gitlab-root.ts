/** The `.gitlab-ci.yml` of the repository. It is the team's, so `init` never changes one that is there. */
import { join } from 'node:path';
import { listAt } from '#engine/values';
import { readTextIfPresent, writeNew } from '../disk.ts';
import { readConfiguration } from '../read-configuration.ts';
import { fromRoot, type ProjectValues, type SetupStep } from '../values.ts';
import { pipelinePath } from './gitlab.ts';

export const ROOT_PIPELINE = '.gitlab-ci.yml';

/** The first stage of a pipeline that lacks `test`. A job in an unknown stage would make the whole pipeline invalid. */
export async function stageFor(folder: string, subfolder: string | undefined): Promise<string | undefined> {
  const text = await readTextIfPresent(join(folder, fromRoot(subfolder, ROOT_PIPELINE)));
  const names = listAt(readConfiguration(text ?? ''), 'stages')
    .flat()
    .map(String);

  // GitLab starts no pipeline that has only the stages `.pre` and `.post`.
  return names.includes('test') ? undefined : names.find((name) => !name.startsWith('.'));
}

/** Writes the file if it is missing. Otherwise the result has a step for the user. Throws `InputError`. */
export async function includePipeline(
  folder: string,
  { name, subfolder }: ProjectValues,
): Promise<readonly SetupStep[]> {
  const [root, included] = [fromRoot(subfolder, ROOT_PIPELINE), pipelinePath(name)];
  const text = await writeNew(folder, root, `include:\n- local: ${included}\n`);
  if (text.includes(included)) return [];

  return [
    [undefined, `add \`- local: ${included}\` to \`include\` in ${root}: docs/deploy/gitlab.md#an-existing-pipeline`],
  ];
}
