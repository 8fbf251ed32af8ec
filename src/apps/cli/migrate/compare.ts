/** `postern check --compare`: the imported policies against the findings of Kyverno and Gatekeeper. */

import { inClusters, type JudgePolicies } from '#authoring/check';
import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { Project } from '#fleet/project';
import { compareEngines, importedPolicies, printComparisons, type RuleComparison } from '#importer';
import type { Arguments } from '../arguments.ts';
import { type FleetFlag, openCluster } from '../check/check-fleet.ts';
import type { JudgingCluster } from '../check/judging-cluster.ts';
import { type OpenedCheck, openCheck } from '../check/open-check.ts';
import { liveCluster } from '../check/targets.ts';

type CompareArguments = Arguments<FleetFlag | 'verbose'>;

/** Compares in the cluster of `--context`. Throws `InputError`. */
export async function compareCluster(
  args: CompareArguments,
  context: string,
  judging: JudgingCluster,
  policies: JudgePolicies,
  io: Io,
): Promise<ExitCode> {
  requireImported(policies);
  const opened = await openCheck(args, policies, judging, liveCluster(context, io), io);
  const found = await compareIn(context, opened, io);
  return printComparisons([{ cluster: judging.view.cluster ?? context, found }], reportOptions(args), io);
}

/** Compares in the clusters of `--all` or `--selector`. One that cannot be read counts as not compared. */
export async function compareFleet(
  args: CompareArguments,
  project: Project,
  names: readonly string[],
  policies: JudgePolicies,
  io: Io,
): Promise<ExitCode> {
  requireImported(policies);
  const compareOne = async (name: string, own: Io): Promise<readonly RuleComparison[]> =>
    compareIn(project.clusters[name]?.context ?? name, await openCluster(args, project, name, policies, own), own);
  return printComparisons(await inClusters(names, compareOne, io), reportOptions(args), io);
}

function requireImported({ objects = [] }: JudgePolicies): void {
  if (importedPolicies(objects).length === 0)
    throw new InputError('--compare found no policy that names its original: run `postern import` of this release');
}

function compareIn(context: string, { targets, policies }: OpenedCheck, io: Io): Promise<readonly RuleComparison[]> {
  return compareEngines(liveCluster(context, io), targets, policies, io);
}

function reportOptions(args: CompareArguments) {
  return { isJson: args.text('output') === 'json', isVerbose: args.given('verbose') };
}
