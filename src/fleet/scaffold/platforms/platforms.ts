/**
 * Where the function can run. A new platform is an entry point in `functions`, a product of the build, and a row
 * here.
 */
import { InputError } from '#engine/diagnostics';
import type { DeploymentTarget } from '../values.ts';
import { CLOUD_RUN_SCAFFOLD } from './cloud-run.ts';
import { LAMBDA } from './lambda.ts';
import { CENTRAL_CHART, CHART_IN_EACH_CLUSTER, LOCAL_SERVER } from './node.ts';
import type { PlatformName, PlatformScaffold } from './platform.ts';
import { WORKERS } from './workers.ts';

export const PLATFORMS: readonly PlatformScaffold[] = [
  LOCAL_SERVER,
  CHART_IN_EACH_CLUSTER,
  WORKERS,
  LAMBDA,
  CLOUD_RUN_SCAFFOLD,
  CENTRAL_CHART,
];

/** The first row that suits the target, and has the name if one is given. Throws `InputError`. */
export function platformOf(target: DeploymentTarget, name?: PlatformName): PlatformScaffold {
  const candidates = PLATFORMS.filter((platform) => name === undefined || platform.name === name);
  const suitable = candidates.find(({ canUse, suitsUrl }) => canUse(target.address) && (suitsUrl?.(target) ?? true));
  if (suitable) return suitable;

  const subject = name === undefined ? `the store ${target.store}` : `--platform ${name}`;
  throw new InputError(`${subject} needs ${candidates.at(-1)?.needs}`);
}
