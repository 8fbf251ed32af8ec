/** The flag `--kubernetes`: the version whose API server the policies are compiled for, and decide like. */

import type { Io } from '#authoring/output';
import { clusterInfo } from '#cluster-client';
import { SUPPORTED_VERSIONS } from '#engine/kubernetes';
import type { Arguments, Flag } from './arguments.ts';

export { decidingLike } from '#engine/policy';

export const KUBERNETES_FLAG: Flag = {
  value: 'version',
  choices: SUPPORTED_VERSIONS,
  help: 'the version of Kubernetes that decides; default 1.36',
};

/** The version of `--kubernetes`, or that of the cluster of `--context`. */
export async function versionFor(args: Arguments<'context' | 'kubernetes'>, io: Io): Promise<string | undefined> {
  return args.text('kubernetes') ?? versionOfContext(args.text('context'), io);
}

/** The version of the cluster of a kubeconfig context, if one is given. */
export async function versionOfContext(context: string | undefined, io: Io): Promise<string | undefined> {
  if (context === undefined) return undefined;
  const { kubernetes } = await clusterInfo(io, context);
  return kubernetes;
}
