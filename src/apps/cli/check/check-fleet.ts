/** `postern check --all` and `--selector`: the stored objects of the declared clusters. */

import {
  checkCluster,
  draftsFor,
  exceptionsOf,
  FLEET_FORMATS,
  failuresText,
  findRefusals,
  fleetExitCode,
  type InCluster,
  inClusters,
  type JudgePolicies,
  printFleetCheck,
  printFleetOutage,
  requireExpiry,
  requireTargetOptions,
  writeDrafts,
} from '#authoring/check';
import { createErrorNote } from '#authoring/check/reports/error-note.ts';
import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { selectorMatches } from '#engine/kubernetes';
import { type Project, refuseBroken } from '#fleet/project';
import type { Arguments, Flag } from '../arguments.ts';
import { versionOfContext } from '../kubernetes-version.ts';
import { selectorOf } from '../selector-flag.ts';
import { type DRAFT_FILE_FLAGS, draftFiles } from './draft-flags.ts';
import type { FoundCluster } from './inventory-cluster.ts';
import { judgingLike } from './judging-cluster.ts';
import { type CheckFlag, type OpenedCheck, openCheck } from './open-check.ts';
import { liveCluster, targetOptions } from './targets.ts';

export const FLEET_CHECK_FLAGS = {
  all: { help: 'judge the objects of all clusters of postern.yaml, each by its own bindings, exceptions and version' },
  selector: { short: 'l', value: 'labels', help: 'the same for the clusters with these labels, like `env=prod`' },
} satisfies Readonly<Record<string, Flag>>;

const OF_ONE_CLUSTER = ['context', 'cluster', 'explain', 'decision', 'old', 'render'] as const;

export type FleetFlag =
  | keyof typeof FLEET_CHECK_FLAGS
  | keyof typeof DRAFT_FILE_FLAGS
  | CheckFlag
  | (typeof OF_ONE_CLUSTER)[number]
  | 'draft-exceptions'
  | 'kubernetes'
  | 'outage';

type FleetArguments = Arguments<FleetFlag>;

/** The names of the clusters that the flags choose. Throws `InputError`, also for flags that do not go with them. */
export function clustersChosenByFlags(args: FleetArguments, { clusters, broken }: Project, io: Io): readonly string[] {
  const flag = args.given('all') ? '--all' : '--selector';
  const other = OF_ONE_CLUSTER.find((one) => args.given(one));
  if (args.given('all') && args.given('selector')) throw new InputError('give either --all or --selector');
  if (args.paths.length > 0) throw new InputError(`${flag} reads the objects of clusters: give either that or files`);
  if (other) throw new InputError(`${flag} judges the stored objects of many clusters: leave out --${other}`);
  const format = args.text('output') ?? 'text';
  if (!FLEET_FORMATS.includes(format))
    throw new InputError(`a report in the format ${format} is an object of one cluster: use --context`);
  const expires = args.text('draft-exceptions');
  if (expires !== undefined) requireExpiry(expires, io.now());
  requireTargetOptions(targetOptions(args, [], io));
  const selector = selectorOf(args);
  const names = Object.entries(clusters)
    .filter(([, { labels = {} }]) => !selector || selectorMatches(selector, labels))
    .map(([name]) => name);
  // Their labels are not known, so any selector may mean them.
  names.push(...(broken?.keys() ?? []));
  if (names.length > 0) return names;
  throw new InputError(
    selector
      ? 'no cluster of postern.yaml has labels that the selector matches'
      : 'postern.yaml declares no cluster: add `clusters: {prod: {context: prod}}`',
  );
}

export async function checkFleet(
  args: FleetArguments,
  project: Project,
  names: readonly string[],
  all: JudgePolicies,
  io: Io,
): Promise<ExitCode> {
  const [format, expires] = [args.text('output') ?? 'text', args.text('draft-exceptions')];
  const inEach = <Found>(
    work: (opened: OpenedCheck, own: Io) => Promise<Found>,
  ): Promise<readonly InCluster<Found>[]> =>
    inClusters(names, async (name, own) => work(await openCluster(args, project, name, all, own), own), io);
  if (expires !== undefined) {
    const drafted = await inEach(async ({ targets, policies, draftOptions }, own) =>
      draftsFor(targets, policies, await draftOptions(expires), own),
    );
    const drafts = drafted.flatMap((one) => ('found' in one ? one.found.drafts : []));
    const taken = (all.compiled.exceptions ?? []).map(({ name }) => name);
    await writeDrafts(exceptionsOf(drafts, { expires, taken }), draftFiles(args), io);
    io.err(failuresText(drafted));
    return fleetExitCode(drafted);
  }
  if (args.given('outage')) {
    const refused = await inEach(async ({ targets, policies, outageOptions }, own) =>
      findRefusals(targets, policies, await outageOptions(), own),
    );
    printFleetOutage(refused, format === 'json', io);
    return fleetExitCode(refused);
  }
  const checked = await inEach(({ targets, policies }, own) => checkCluster(targets, policies, format, own));
  printFleetCheck(checked, format, io);

  const errors = createErrorNote(all, io);
  for (const outcome of checked) if ('found' in outcome) outcome.found.results.forEach(errors.add);
  errors.end();
  return fleetExitCode(checked);
}

/** Opens a check of one declared cluster, or of its inventory. Throws `InputError` when the cluster does not answer. */
export async function openCluster(
  args: FleetArguments,
  project: Project,
  name: string,
  all: JudgePolicies,
  io: Io,
): Promise<OpenedCheck> {
  refuseBroken(project, name);
  const settings = project.clusters[name] ?? {};
  const { context = name } = settings;
  const { cluster: found, kubernetes: running } = await versionOfContext(context, io).then(
    (kubernetes): FoundCluster => ({ cluster: liveCluster(context, io), kubernetes }),
    (error: unknown) => {
      // An outage is rehearsed with the webhooks that the cluster has.
      if (!(error instanceof InputError) || !settings.inventory || args.given('outage')) throw error;
      return import('./inventory-cluster.ts').then(({ inventoryCluster }) =>
        inventoryCluster(project, name, error, io),
      );
    },
  );
  const view = { cluster: name, declared: project.clusters, now: io.now() };
  const judging = judgingLike(view, settings, args.text('kubernetes') ?? running ?? settings.kubernetes, project, io);
  // A draft tells the violators that are gone from those that exist, so it must see every object.
  const byTemplate = !args.given('draft-exceptions');
  const cluster = { ...found, withWorkloads: true, byTemplate };
  return openCheck(args, all, judging, cluster, io);
}
