/** What `check` judges, and by which policies: the same for files, for `--context`, and for each cluster of `--all`. */

import {
  type ClusterToCheck,
  type ExceptionDraftOptions,
  type JudgePolicies,
  type OutageOptions,
  openTargets,
  type Targets,
  withRegistries,
} from '#authoring/check';
import type { Io } from '#authoring/output';
import { DEFAULT_OWNER_LABEL } from '#fleet/operations/documents/connection.ts';
import { findProject } from '#fleet/project';
import type { Arguments } from '../arguments.ts';
import { readChosenProject } from '../project-flag.ts';
import type { FileOptions } from './file-flags.ts';
import { withInstalled } from './installed-webhooks.ts';
import type { JudgingCluster } from './judging-cluster.ts';
import { isOutputPublic, type TARGET_FLAGS, targetOptions } from './targets.ts';

export type CheckFlag = keyof typeof TARGET_FLAGS | 'outage' | 'output' | 'owner' | 'project' | 'verify-images';

export interface OpenedCheck {
  readonly targets: Targets;
  /** The policies as the cluster enforces them. */
  readonly policies: JudgePolicies;
  /** Builds the options for `--draft-exceptions`. `expires` is the last day. */
  draftOptions(expires: string): Promise<ExceptionDraftOptions>;
  /** Builds the options for `--outage`, from the webhooks that the cluster has now. */
  outageOptions(): Promise<OutageOptions>;
}

/** Opens the objects to judge: those of `cluster`, or else the files of the command line. Throws `InputError`. */
export async function openCheck(
  args: Arguments<CheckFlag>,
  all: JudgePolicies,
  { view, webhooks, enforced, kubernetes }: JudgingCluster,
  cluster: ClusterToCheck | undefined,
  io: Io,
  ofFiles: FileOptions = {},
): Promise<OpenedCheck> {
  const policies = { ...all, compiled: enforced(all.compiled), withoutDetails: isOutputPublic(args, cluster) };
  const listed = cluster && { ...cluster, withUpkeep: args.given('outage') };
  const targets = await openTargets(
    { ...targetOptions(args, args.paths, io), ...ofFiles, cluster: listed, kubernetes, withCustomWorkloads: true },
    [policies.compiled],
    io,
  );
  return {
    targets: args.given('verify-images') ? withRegistries(targets, io) : targets,
    policies,
    draftOptions: async (expires) => ({
      expires,
      owner: args.text('owner'),
      ownerLabel: await ownerLabelOf(args),
      view,
      taken: (all.compiled.exceptions ?? []).map(({ name }) => name),
      // Loaded late, because it brings all operations of a fleet.
      recorded: cluster && (async () => (await import('./recorded-violations.ts')).recordedViolations(args, view, io)),
    }),
    outageOptions: async () => (cluster ? withInstalled(webhooks, cluster.context, io) : webhooks),
  };
}

async function ownerLabelOf(args: Arguments<'project'>): Promise<string> {
  const project = (await findProject(args.text('project'))) ? await readChosenProject(args) : undefined;
  return project?.ownerLabel ?? DEFAULT_OWNER_LABEL;
}
