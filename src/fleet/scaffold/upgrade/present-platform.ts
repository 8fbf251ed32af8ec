/**
 * Finds the platform on which an existing project runs. `url` says nothing about that: a team can put a load balancer in
 * front of a chart, or a Service in front of a function, and the same Pods keep running.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { copyOf } from '../files.ts';
import { CENTRAL_CHART, CHART_IN_EACH_CLUSTER } from '../platforms/node.ts';
import type { PlatformScaffold } from '../platforms/platform.ts';
import { PLATFORMS, platformOf } from '../platforms/platforms.ts';
import type { TemplateRecord } from '../record.ts';
import type { DeploymentTarget } from '../values.ts';

interface Evidence {
  readonly folder: string;
  readonly record: TemplateRecord | undefined;
  /** The text of the project's workflow. */
  readonly workflow: string;
  /** Whether the project's chart, if it has one, was made to serve all clusters. */
  readonly isCentralChart: boolean;
}

/**
 * Finds the platform that a project has. Only a store that its platform cannot use, such as a bucket in place of a
 * folder, gives a project another one.
 */
export function presentPlatform(
  target: DeploymentTarget,
  { folder, record, workflow, isCentralChart }: Evidence,
): PlatformScaffold {
  const otherChart = isCentralChart ? CHART_IN_EACH_CLUSTER : CENTRAL_CHART;
  const candidates = PLATFORMS.filter((platform) => platform !== otherChart && platform.canUse(target.address));

  const hasFiles = ({ files }: PlatformScaffold): boolean =>
    Object.keys(files).some((file) => existsSync(join(folder, file)));
  const isRecorded = ({ name, files }: PlatformScaffold): boolean =>
    name === record?.platform && Object.keys(files).some((file) => file in record.templates);
  const isDeployed = ({ deployment }: PlatformScaffold): boolean =>
    deployment?.commands.some((command) => workflow.includes(command)) ?? false;
  // A team can keep the chart's values elsewhere, such as in a HelmRelease.
  const hasCopies = ({ copies: [own] }: PlatformScaffold): boolean =>
    own !== undefined && existsSync(copyOf(folder, own));

  // From the strongest evidence to the weakest.
  const tests = [
    (platform: PlatformScaffold) => hasFiles(platform) && isRecorded(platform),
    (platform: PlatformScaffold) => hasFiles(platform) && isDeployed(platform),
    hasFiles,
    isRecorded,
    hasCopies,
  ];
  // Of two platforms with the same evidence, the one that adds no job which deploys.
  const ordered = candidates.toSorted((a, b) => Number('deployment' in a) - Number('deployment' in b));
  const [found] = tests.flatMap((test) => ordered.filter(test));

  return found ?? platformOf(target);
}
