/** What a move leaves to do in its clusters. */

import { type Io, someOf, wrap } from '#authoring/output';
import { type Fleet, type MovePlan, openDenials, outdatedFilters } from '#fleet/operations';
import { StoreError } from '#runtime/bundle';

/** The names of the clusters that need another step, by the reason. */
export interface Remaining extends Pick<MovePlan, 'pending' | 'unconfirmed' | 'nativeCopiesDue'> {
  /** Their webhooks get the revision, but were made for other rules, which an outage still follows. */
  readonly outdated: readonly string[];
  /** They gain a Deny binding, and fail open. No delivery changes that. */
  readonly open: readonly string[];
}

const OLD_RULES = 'an outage still follows the rules from before this change, until';

/** Finds what remains if no cluster is updated. The move has happened, so a store that fails now is only reported. */
export async function findRemaining(fleet: Fleet, plan: MovePlan, io: Io): Promise<Remaining> {
  const predicting = Promise.all([outdatedFilters(fleet, plan), openDenials(fleet, plan)]);
  const [outdated, open] = await predicting.catch((error: unknown): [string[], string[]] => {
    if (!(error instanceof StoreError)) throw error;
    io.err(`cannot tell what an outage would do now; see \`postern status\`: ${error.message}\n`);
    return [[], []];
  });

  const { pending, unconfirmed, nativeCopiesDue } = plan;
  return { pending, unconfirmed, nativeCopiesDue, outdated, open };
}

/** `withNativeCopies` are further clusters, of which only the native copies were updated. */
export function withoutUpdated(
  remaining: Remaining,
  updated: readonly string[],
  withNativeCopies: readonly string[] = [],
): Remaining {
  const left = (names: readonly string[]): readonly string[] => names.filter((name) => !updated.includes(name));
  return {
    pending: left(remaining.pending),
    unconfirmed: left(remaining.unconfirmed),
    nativeCopiesDue: left(remaining.nativeCopiesDue).filter((name) => !withNativeCopies.includes(name)),
    outdated: left(remaining.outdated),
    open: remaining.open,
  };
}

/** Whether a cluster needs new webhooks or native copies, or may need them. */
export function needsUpdate({ pending, unconfirmed, nativeCopiesDue, outdated }: Remaining, name: string): boolean {
  return [pending, unconfirmed, nativeCopiesDue, outdated].some((names) => names.includes(name));
}

/** Says that a rollback does not count in the `pending` clusters yet. Empty for another move. */
export function unfinishedRollback(
  { restored, sync, connectFixes }: MovePlan,
  pending: readonly string[],
  isDryRun: boolean,
): readonly string[] {
  if (!restored || pending.length === 0) return [];

  const fix = pending.some((name) => !connectFixes.has(name)) ? `run ${sync}` : 'follow the steps below';
  const state = isDryRun ? 'would stay pending' : 'is pending';
  return [`the rollback ${state} in ${someOf(pending, 'clusters')}, and does not count there until you ${fix}`];
}

/** Says that a native copy goes on making the old patch in the affected clusters. The function cannot undo that. */
export function outdatedPatchLines(
  { outdatedPatches, sync }: MovePlan,
  isAffected: (name: string) => boolean,
): readonly string[] {
  const names = outdatedPatches.filter(isAffected);
  if (names.length === 0) return [];
  return [`in ${someOf(names, 'clusters')}, a native copy goes on making the old patch until you run ${sync}`];
}

/** Names every cluster that does not follow within seconds, with its step. */
export function clusterLines(
  plan: MovePlan,
  { pending, unconfirmed, nativeCopiesDue }: Pick<Remaining, 'pending' | 'unconfirmed' | 'nativeCopiesDue'> = plan,
): readonly string[] {
  const { unreadable, sync, connectFixes } = plan;
  return [
    ...group(
      `pending until ${sync} gives them new webhooks`,
      pending.filter((name) => !connectFixes.has(name)),
    ),
    ...[...connectFixes].map(([name, fix]) => `${name} is pending for new webhooks: ${fix}`),
    ...group('pending unless their last webhook file has been applied; `postern status` tells', unconfirmed),
    ...group(`native policies stay as they are until ${sync}`, nativeCopiesDue),
    ...[...unreadable].map(([name, why]) => `${name} keeps what it runs: ${why}`),
  ];
}

/** Names the clusters in which an outage would not follow the revision, with their step. */
export function outageLines({ project }: Fleet, { sync }: MovePlan, { outdated, open }: Remaining): readonly string[] {
  const isDeclared = (name: string): boolean => Object.hasOwn(project.clusters, name);
  return [
    ...group(`${OLD_RULES} ${sync}`, outdated.filter(isDeclared)),
    ...group(
      `${OLD_RULES} you run \`postern connect <name>\` again, and apply its file`,
      outdated.filter((name) => !isDeclared(name)),
    ),
    ...group('gains a Deny binding, but fails open, so an outage of the function admits its violators', open),
  ];
}

/** Says what the step after a rollback does not do, if a declared cluster needs that step. */
export function limitOfStep({ project }: Fleet, { restored }: MovePlan, remaining: Remaining): readonly string[] {
  const { pending, nativeCopiesDue, outdated } = remaining;
  const needsStep = [...pending, ...nativeCopiesDue, ...outdated].some((name) => Object.hasOwn(project.clusters, name));
  if (!restored || !needsStep) return [];
  return [
    'that step leaves out a cluster that is suspended, or has edited webhooks or an unsynced change of postern.yaml (docs/operate/rollouts.md#a-cluster-is-not-updated)',
  ];
}

export function suspendedLines(names: readonly string[]): readonly string[] {
  return group('stays suspended, and gets the rollback with the sync that ends the suspension', names);
}

function group(title: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${title}:`, ...wrap(names.join(', ')).map((line) => `  ${line}`)];
}
