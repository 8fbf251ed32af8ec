/** The CI systems for which `init` writes a workflow. A new one is a row here, and a file `deploy/ci/on-<name>.sh`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { objectAt, valueAt } from '#engine/values';
import { namesOf, repositoryOf } from '#fleet/project';
import type { Deployment } from '../platforms/platform.ts';
import { readConfiguration } from '../read-configuration.ts';
import { CI_NAMES, type CiName, fromRoot, type ProjectValues } from '../values.ts';
import { workflowText } from './github.ts';
import { pipelineText } from './gitlab.ts';
import { ROOT_PIPELINE } from './gitlab-root.ts';

interface CiSystem {
  /** Where its workflows are, from the root of the repository. */
  readonly folder: string;
  /** What it calls a proposed change. */
  readonly proposal: string;
  text(values: ProjectValues, deployment: Deployment | undefined): string;
  /** The folder in which a workflow's jobs run, from the root of the repository. `.` for the root itself. */
  projectOf(workflow: string): string;
}

export const CI_SYSTEMS: Readonly<Record<CiName, CiSystem>> = {
  github: {
    folder: '.github/workflows',
    proposal: 'pull request',
    text: workflowText,
    projectOf: (workflow) =>
      String(valueAt(readConfiguration(workflow), 'defaults', 'run', 'working-directory') ?? '.'),
  },
  gitlab: {
    folder: '.gitlab',
    proposal: 'merge request',
    text: pipelineText,
    projectOf(workflow) {
      const jobs = Object.values(objectAt(readConfiguration(workflow)) ?? {});
      const folders = jobs.map((job) => valueAt(job, 'variables', 'PROJECT_FOLDER'));
      return String(folders.find(Boolean) ?? '.');
    },
  },
};

/** Returns the path of the workflow's file, from the project. */
export function workflowPath({ ci, subfolder, name }: Pick<ProjectValues, 'ci' | 'subfolder' | 'name'>): string {
  return fromRoot(subfolder, `${CI_SYSTEMS[ci].folder}/${namesOf(name).workflow}.yml`);
}

/**
 * `host` is that of the Git remote. A self-managed GitLab can have any name, but its repository often has a
 * pipeline.
 */
export function detectCi(folder: string, host = ''): CiName {
  const named = CI_NAMES.find((name) => host.includes(name));
  if (named) return named;

  const has = (path: string): boolean => existsSync(join(repositoryOf(folder) ?? folder, path));
  return has(ROOT_PIPELINE) && !has(CI_SYSTEMS.github.folder) ? 'gitlab' : 'github';
}
