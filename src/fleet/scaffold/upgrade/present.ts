/** Finds out how an existing project was made. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Io } from '#authoring/output';
import { defaultBranchOf, type Project, portablePath, remoteOf } from '#fleet/project';
import { stageFor } from '../ci/gitlab-root.ts';
import { workflowPath } from '../ci/systems.ts';
import { readTextIfPresent } from '../disk.ts';
import type { PlatformScaffold } from '../platforms/platform.ts';
import { type KeptValues, readTemplateRecord, type TemplateRecord } from '../record.ts';
import { type CiName, deploymentTargetOf, type ProjectValues, subfolderOf } from '../values.ts';
import { presentPlatform } from './present-platform.ts';
import { runningCentralChart, runningLambdaUnseals } from './running-names.ts';

export interface Present extends Pick<TemplateRecord, 'templates' | 'unmerged'> {
  readonly platform: PlatformScaffold;
  /** The values for the templates of this version. */
  readonly values: ProjectValues;
}

/** `newCi` moves the project to that CI system. Throws `InputError`. */
export async function readPresentProject(project: Project, newCi: CiName | undefined, io: Io): Promise<Present> {
  const { folder, name, branch, out } = project;
  const [record, remote] = await Promise.all([readTemplateRecord(folder), remoteOf(folder, io)]);
  const target = deploymentTargetOf(project.store, project.url);

  const hasPipeline = existsSync(join(folder, workflowPath({ ci: 'gitlab', name, subfolder: subfolderOf(folder) })));
  const ci = newCi ?? record?.values.ci ?? (hasPipeline ? 'gitlab' : 'github');
  const subfolder = branch !== undefined || ci === 'gitlab' ? subfolderOf(folder) : undefined;
  const workflow = (await readTextIfPresent(join(folder, workflowPath({ ci, name, subfolder })))) ?? '';

  const centralChart = await runningCentralChart(folder, record);
  const platform = presentPlatform(target, { folder, record, workflow, isCentralChart: centralChart !== undefined });

  const kept =
    record?.platform === platform.name ? record.values : await valuesInFiles(project, platform, workflow, io);
  const values: ProjectValues = {
    ...target,
    ...kept,
    domain: kept.domain,
    stage: hasPipeline ? kept.stage : await stageFor(folder, subfolder),
    ci,
    name,
    branch,
    subfolder,
    rollUps: project.rollUps,
    gitHost: remote.host,
    centralChart,
    unseals: (await runningLambdaUnseals(folder, record)) ?? project.sealingKey !== undefined,
    out: out && portablePath(folder, out),
  };

  // Only the remote can name a new default branch. A guess could be the branch on which somebody tries the upgrade.
  const defaultBranch = remote.defaultBranch ?? kept.defaultBranch;
  const { templates = {}, unmerged = [] } = record ?? {};
  return { platform, values: { ...values, defaultBranch }, templates, unmerged };
}

/** For a project without a record. */
async function valuesInFiles(
  project: Project,
  platform: PlatformScaffold,
  workflow: string,
  io: Io,
): Promise<Omit<KeptValues, 'ci'>> {
  const texts = await Promise.all(
    Object.keys(platform.files).map((file) => readTextIfPresent(join(project.folder, file))),
  );
  const settings = texts.join('');
  const manifest = (await readTextIfPresent(join(project.folder, 'package.json'))) ?? '';
  const target = deploymentTargetOf(project.store, project.url);

  const syncedBranch = /github\.ref == 'refs\/heads\/(\S+)' /.exec(workflow)?.[1]?.replaceAll("''", "'");
  const statusDigests = /POSTERN_STATUS_TOKENS.*/.exec(settings)?.[0].match(/sha256-\w+/g) ?? [];
  return {
    defaultBranch: syncedBranch ?? (await defaultBranchOf(project.folder, io)),
    publicKeys: project.publicKeys.join(','),
    statusDigests: statusDigests.join(','),
    hasPublicUrl: target.hasPublicUrl || /^ *(?:url: true|workers_dev = true|\S+ingress: all)/m.test(settings),
    domain: target.domain,
    region: /^ *(?:AWS_REGION|region):.*?([a-z]+(?:-[a-z]+)+-\d+)/m.exec(settings)?.[1],
    wranglerVersion: /"wrangler": "(.+?)"/.exec(manifest)?.[1],
  };
}
