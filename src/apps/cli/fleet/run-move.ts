/** What `publish`, `promote` and `rollback` share: plan, apply, and say what it means for the clusters. */

import { type ExitCode, type Io, printDiagnostics, shortDigest, someOf, wrap } from '#authoring/output';
import {
  candidateText,
  type Fleet,
  type Intent,
  type MovePlan,
  makeMove,
  openDenials,
  outdatedFilters,
} from '#fleet/operations';
import { StoreError } from '#runtime/bundle';
import type { Arguments, Flag } from '../arguments.ts';
import { FLEET_FLAGS } from '../fleet-flags.ts';
import { warnOfRollback } from '../migrate/move-warnings.ts';

const OLD_RULES = 'an outage still follows the rules from before this change, until';

export const MOVE_FLAGS = {
  ...FLEET_FLAGS,
  'dry-run': { help: 'show what would change, and change nothing' },
  output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
} satisfies Readonly<Record<string, Flag>>;

export async function runMove(
  fleet: Fleet,
  intent: Intent,
  args: Arguments<'dry-run' | 'output'>,
  io: Io,
  allowStale = false,
): Promise<ExitCode> {
  const isDryRun = args.given('dry-run');
  const plan = await makeMove(fleet, intent, { isDryRun, allowStale, warn: (text) => io.err(`warning: ${text}\n`) });
  printDiagnostics(plan.diagnostics, io);
  // The move has happened, so a store that fails now must not make the command fail.
  const predicting = Promise.all([outdatedFilters(fleet, plan), openDenials(fleet, plan)]);
  const [outdated, open] = await predicting.catch((error: unknown): [string[], string[]] => {
    if (!(error instanceof StoreError)) throw error;
    io.err(`cannot tell what an outage would do now; see \`postern status\`: ${error.message}\n`);
    return [[], []];
  });
  const isDeclared = (name: string): boolean => Object.hasOwn(fleet.project.clusters, name);
  const lines = [
    ...unfinishedRollback(plan, isDryRun),
    ...candidateLines(plan, isDryRun),
    ...moveLines(plan, isDryRun),
    ...clusterLines(plan),
    ...group(`${OLD_RULES} ${plan.sync}`, outdated.filter(isDeclared)),
    ...group(
      `${OLD_RULES} you run \`postern connect <name>\` again, and apply its file`,
      outdated.filter((name) => !isDeclared(name)),
    ),
    ...group('gains a Deny binding, but fails open, so an outage of the function admits its violators', open),
    ...(isDryRun ? ['dry run: nothing was published'] : []),
  ];
  const isJson = args.text('output') === 'json';
  (isJson ? io.err : io.out)(`${lines.join('\n')}\n`);
  if (intent.kind === 'rollback') await warnOfRollback(fleet, plan, io);
  if (!isJson) return 0;
  const { channel, content, changes, pending, unconfirmed, nativeCopiesDue } = plan;
  const { digest, clusters: canary }: { readonly digest: string; readonly clusters?: readonly string[] } =
    content.candidate ?? content;
  const report = {
    name: intent.channel,
    digest,
    changes,
    canary,
    pending,
    unconfirmed,
    backstopDue: nativeCopiesDue,
    channel: isDryRun && !plan.isUnchanged ? null : channel,
  };
  io.out(`${JSON.stringify(report, null, 2)}\n`);
  return 0;
}

/** It comes first, because whoever is on call takes a rollback for done after its first line. */
function unfinishedRollback({ restored, pending, sync, connectFixes }: MovePlan, isDryRun: boolean): readonly string[] {
  if (!restored || pending.length === 0) return [];

  const fix = pending.some((name) => !connectFixes.has(name)) ? `run ${sync}` : 'follow the steps below';
  const state = isDryRun ? 'would stay pending' : 'is pending';
  return [`the rollback ${state} in ${someOf(pending, 'clusters')}, and does not count there until you ${fix}`];
}

/** What happens to the canary or shadow that the channel had. It comes first: a plain sync can end a trial that somebody else runs. */
export function candidateLines(
  { intent, found, channel, isUnchanged }: MovePlan,
  isDryRun: boolean,
): readonly string[] {
  const old = found?.channel.candidate;
  if (!old || isUnchanged) return [];
  const [what, is] = [`the candidate ${candidateText(old)}`, isDryRun ? 'would be' : 'is'];
  const { digest, candidate } = channel;
  if (old.digest === digest && digest !== found.channel.digest)
    return [`${what} ${is} promoted: all clusters of ${intent.channel} enforce it`];
  if (old.digest !== candidate?.digest) return [`the candidate ${shortDigest(old.digest)} ${is} dropped`];
  return old.shadow && !candidate.shadow ? [`${what} ${is} enforced as a canary: ${candidateText(candidate)}`] : [];
}

/** What happens to the channel. */
export function moveLines(
  { intent, channel, isUnchanged, changesByPolicy: changes, restored }: MovePlan,
  isDryRun: boolean,
): readonly string[] {
  const { channel: name } = intent;
  const { revision, digest, candidate } = channel;
  if (isUnchanged) return [`${name} has these policies since revision ${revision}; nothing to do`];
  const is = isDryRun ? 'would be' : 'is';
  const lines = changes.length === 0 ? [] : [`changes in ${name}:`, ...changes.map((line) => `  ${line}`)];
  if (!restored)
    return [
      ...lines,
      `${name} ${is} at revision ${revision}: ${candidate ? `the candidate ${candidateText(candidate)}` : shortDigest(digest)}`,
    ];
  const again = `${name} ${isDryRun ? 'would have' : 'has'} the bundle of revision ${restored.revision} again`;
  return [...lines, `${again}: ${shortDigest(digest)}, from ${restored.createdAt}`, `this ${is} revision ${revision}`];
}

/** Names every cluster that does not follow within seconds. */
export function clusterLines(plan: MovePlan): readonly string[] {
  const { pending, unconfirmed, nativeCopiesDue, unreadable, sync, connectFixes } = plan;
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

function group(title: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${title}:`, ...wrap(names.join(', ')).map((line) => `  ${line}`)];
}
