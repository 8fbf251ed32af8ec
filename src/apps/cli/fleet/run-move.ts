/** What `publish`, `promote` and `rollback` share: move the channel, update its clusters, and say what remains. */

import { type ExitCode, type Io, printDiagnostics } from '#authoring/output';
import { plural } from '#engine/values';
import {
  type DirectCluster,
  type FinishedMove,
  type Fleet,
  finishMove,
  type Intent,
  listDirectClusters,
  listSuspendedExports,
  type MovePlan,
  makeMove,
  readClusters,
  suspensionLines,
} from '#fleet/operations';
import { StoreError } from '#runtime/bundle';
import type { Arguments, Flag } from '../arguments.ts';
import { FLEET_FLAGS } from '../fleet-flags.ts';
import { warnOfRollback } from '../migrate/move-warnings.ts';
import { candidateLines, moveLines } from './move-lines.ts';
import { patchesAfterRollback } from './patches-stay.ts';
import {
  clusterLines,
  findRemaining,
  limitOfStep,
  needsUpdate,
  outageLines,
  outdatedPatchLines,
  type Remaining,
  suspendedLines,
  unfinishedRollback,
  withoutUpdated,
} from './remaining-steps.ts';
import { clustersAsJson, textRows } from './sync-report.ts';
import { rowsOf, type SyncedCluster } from './sync-rows.ts';
import { listClusterWarnings } from './sync-warnings.ts';

export const MOVE_FLAGS = {
  ...FLEET_FLAGS,
  'dry-run': { help: 'show what would change, and change nothing' },
  output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
} satisfies Readonly<Record<string, Flag>>;

interface MoveOptions {
  readonly allowStale?: boolean;
  /** Whether the command goes on to the clusters that a direct sync has delivered. */
  readonly updatesClusters?: boolean;
}

/** Runs a move. Once the channel has moved, the exit code is 0, whatever happens in the clusters. */
export async function runMove(
  fleet: Fleet,
  intent: Intent,
  args: Arguments<'dry-run' | 'output'>,
  io: Io,
  { allowStale = false, updatesClusters = false }: MoveOptions,
): Promise<ExitCode> {
  const isDryRun = args.given('dry-run');
  const isJson = args.text('output') === 'json';
  const say = (lines: readonly string[]): void => (isJson ? io.err : io.out)(lines.map((line) => `${line}\n`).join(''));

  // Move the channel, and say so at once. Whoever is on call takes a rollback for done after its first line, so the
  // clusters that this command will not update come first.
  const plan = await makeMove(fleet, intent, { isDryRun, allowStale, warn: (text) => io.err(`warning: ${text}\n`) });
  printDiagnostics(plan.diagnostics, io);
  const direct = updatesClusters ? await findDirectClusters(fleet, intent) : [];
  const isDirect = (name: string): boolean => direct.some((cluster) => cluster.name === name);
  const suspendedExports = plan.restored ? await listSuspendedExports(fleet, Object.keys(fleet.project.clusters)) : [];
  const isElsewhere = (name: string): boolean => !isDirect(name) && !suspendedExports.includes(name);
  const pendingElsewhere = plan.pending.filter(isElsewhere);
  say([
    ...outdatedPatchLines(plan, isElsewhere),
    ...unfinishedRollback(plan, pendingElsewhere, isDryRun),
    ...candidateLines(plan, isDryRun),
    ...moveLines(plan, isDryRun),
  ]);
  if (intent.kind === 'rollback') await warnOfRollback(fleet, plan, io);

  // Update the clusters.
  const needed = await findRemaining(fleet, plan, io);
  if (direct.length > 0) io.progress(`updating ${plural(direct.length, 'cluster')}`);
  const finished = await finishMove(fleet, plan, direct, isDryRun);
  const clusters = listReported(finished, needed);
  say(textRows(rowsOf({ clusters, moves: [plan] }, isDryRun, failureLabel), io));
  for (const warning of listClusterWarnings(clusters, plan)) io.err(`warning: ${warning}\n`);

  if (updatesClusters) await warnOfSuspensions(fleet, intent, io);
  say(await patchesAfterRollback(fleet, plan));

  // Say what remains.
  const updated = clusters.filter(({ failure, delivered }) => failure === undefined || delivered);
  const remaining = withoutUpdated(
    needed,
    updated.map(({ name }) => name),
    finished.withNativeCopies,
  );
  // A suspended cluster follows no rules, and the step after a rollback leaves it alone.
  const suspended = plan.restored ? [...finished.suspended, ...suspendedExports] : [];
  const steps = withoutUpdated(remaining, suspended);
  say([
    ...outdatedPatchLines(plan, (name) => isDirect(name) && steps.nativeCopiesDue.includes(name)),
    ...unfinishedRollback(plan, steps.pending.filter(isDirect), isDryRun),
    ...clusterLines(plan, steps),
    ...outageLines(fleet, plan, steps),
    ...limitOfStep(fleet, plan, steps),
    ...suspendedLines(suspended.filter((name) => needsUpdate(remaining, name))),
    ...(isDryRun ? ['dry run: nothing was published'] : []),
  ]);
  if (isJson) io.out(`${JSON.stringify(moveAsJson(plan, remaining, clusters, isDryRun), null, 2)}\n`);
  return 0;
}

/** If the store fails after the move, the command updates no cluster, and prints the remaining steps. */
function findDirectClusters(fleet: Fleet, { channel }: Intent): Promise<readonly DirectCluster[]> {
  return listDirectClusters(fleet, channel).catch((error: unknown) => {
    if (!(error instanceof StoreError)) throw error;
    return [];
  });
}

/** A move ends no suspension of a policy, so whoever is on call must still do that. The move stands if the store fails. */
async function warnOfSuspensions(fleet: Fleet, { channel }: Intent, io: Io): Promise<void> {
  try {
    const { clusters } = await readClusters(fleet.store);
    const following = [...clusters].filter(([, cluster]) => cluster.channel === channel);
    for (const line of suspensionLines(following, fleet.now())) io.err(`warning: ${line}. This does not end that\n`);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
  }
}

/** Lists the rows of the report. A cluster that was left alone, or not even read, gets one only if it needs an update. */
function listReported({ results, unread }: FinishedMove, needed: Remaining): FinishedMove['results'] {
  const isLeftAlone = ({ failure, delivered, actions }: SyncedCluster): boolean =>
    failure !== undefined && !delivered && actions.length === 0;
  const left = [...unread].sort().map(([name, failure]) => ({ name, actions: [], diagnostics: [], failure }));
  return [...results, ...left].filter((result) => !isLeftAlone(result) || needsUpdate(needed, result.name));
}

/** Says how far a cluster has got in spite of its `failure`. */
function failureLabel({ actions, delivered }: SyncedCluster): string {
  if (delivered) return actions.length > 0 ? 'updated, not verified' : 'needs no change, not verified';
  return actions.length > 0 ? 'partly updated' : 'not updated';
}

function moveAsJson(
  plan: MovePlan,
  remaining: Remaining,
  clusters: FinishedMove['results'],
  isDryRun: boolean,
): object {
  const { intent, channel, content, changes, isUnchanged } = plan;
  return {
    name: intent.channel,
    digest: (content.candidate ?? content).digest,
    changes,
    canary: content.candidate?.clusters,
    pending: remaining.pending,
    unconfirmed: remaining.unconfirmed,
    backstopDue: remaining.nativeCopiesDue,
    channel: isDryRun && !isUnchanged ? null : channel,
    ...(clusters.length > 0 && { clusters: clustersAsJson(clusters) }),
  };
}
